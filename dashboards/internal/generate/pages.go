package generate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The rules keep a page firing while its exporter is gone or has just started. The queries in this
// file read such pages from ALERTS. They are empty without the rules.

// kafkaAlerts has the names of the rules' alerts on Kafka. Other rule files use the same prefix.
var kafkaAlerts = func() (names []string) {
	for _, g := range alerting.All("", defaults.Alerts) {
		for _, a := range g.Alerts {
			if strings.HasPrefix(a.Name, "Kafka") {
				names = append(names, a.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}()

// alertNamed matches some alerts on Kafka. It panics if the rules lack one.
func alertNamed(names ...string) string {
	for _, name := range names {
		if !slices.Contains(kafkaAlerts, name) {
			panic("generate: no alert is named " + name)
		}
	}
	return oneOf("alertname", names...)
}

// firing selects the firing alerts by the variables of a label set.
func firing(by string, matchers ...string) string {
	all := []string{`alertstate="firing"`}
	for label := range strings.SplitSeq(by, ", ") {
		all = append(all, fmt.Sprintf(`%[1]s=~"$%[1]s"`, label))
	}
	return "ALERTS{" + strings.Join(append(all, matchers...), ", ") + "}"
}

// firingByID returns the firing alerts with the id that they have in alertSeconds. The application
// is part of it only if there is no topic.
func firingByID() string {
	identified := func(topic string, parts ...string) string {
		parts = append([]string{"alertname", "group", "topic", "partition", "broker", "objective"}, parts...)
		alerts := maxBy("cluster, severity, affects, "+strings.Join(parts, ", "), firing(byCluster, `alertname=~"Kafka.*"`, topic))
		return joinLabels(alerts, "id", "/", parts...)
	}
	return joinLabels(identified(`topic!=""`)+" or "+identified(`topic=""`, "application"), "id", "", "id", "affects")
}

// pageRows returns the pages on Kafka. ALERTS has no annotations, so the summary is the name and the subject.
//
// A row shows only if no exporter reports its page. That is so during alerts.keep_firing, but also while the problem
// lasts, for KafkaGroupMassStop and for the page of a sidecar whose pod is gone.
func pageRows() string {
	pages := among("alertname, severity", firingByID(), firing(byCluster, `severity="critical"`, alertNamed(kafkaAlerts...)))
	// The plain rules omit the partition of a stall and the extent of a fault, so their id differs.
	reported := maxBy("cluster, alertname, topic", alertsOf(`due="true"`, alertNamed("KafkaLSOStalled", "KafkaCoordinatorOrPartitionDown")))
	pages += "\nunless on (cluster, alertname, topic, partition, affects) " + reported

	parts := []string{"alertname", "group", "topic", "partition", "broker", "application", "affects"}
	for _, label := range parts[1:] {
		pages = fmt.Sprintf(`label_replace(%s, %[2]q, ", %[2]s $1", %[2]q, "(.+)")`, pages, label)
	}
	// The query cannot tell these cases apart, so the text must not advise waiting.
	const step = "The problem may have ended, because a page lasts a few minutes longer. A mass stop or a page whose pod is gone also shows this text. See the notification."
	return labelled(joinLabels(pages, "summary", "", parts...), "next_step", step)
}

var (
	pagedLost    = pagedAs(lag.StateLost, "KafkaGroupCommitsLost")
	pagedStopped = pagedAs(lag.StateStopped, "KafkaGroupStopped")
)

// pagedAs gives a state to each group and topic for which an alert fires.
func pagedAs(state lag.GroupState, alert string) measure {
	pages := firing(byGroupTopic, alertNamed(alert))
	return func(read reading) string { return labelled(maxBy(byGroupTopic, read(pages)), "state", state.String()) }
}

// pagedStates has both states for a group with both pages.
func pagedStates(read reading) string { return pagedLost(read) + " or " + pagedStopped(read) }

// pagedHangs returns the verdict of each partition that pages for a hang, unless an exporter has a verdict.
func pagedHangs() string {
	paged := func(alert string, verdict lag.Verdict) string {
		return labelled(maxBy(byPartition, firing(byPartition, alertNamed(alert))), "verdict", string(verdict))
	}
	hangs := firstOf(byPartition, paged("KafkaTransactionHanging", lag.Hanging), paged("KafkaTransactionOwnerless", lag.Ownerless))
	return fmt.Sprintf("(%s unless on (%s) %s)", hangs, byPartition, stalls(knownVerdict))
}
