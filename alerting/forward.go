package alerting

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// subjects are the labels of each level, without the cluster's.
var subjects = map[condition.Level]string{
	condition.Partition: "topic, partition", condition.GroupTopic: "group, topic", condition.GroupPartition: "group, topic, partition",
	condition.Application: "application", condition.Broker: "broker",
}

// byTopic are the kinds whose subject also has a topic if unrelated producers share their application.
var byTopic = []*condition.Kind{condition.NotCommitting, condition.TimedOut, condition.Aborting}

// producerAlerts matches the names of their alerts.
func producerAlerts() string {
	var names []string
	for _, k := range byTopic {
		names = append(names, k.Alert)
	}
	return strings.Join(names, "|")
}

// inhibited are the tickets that Alertmanager inhibits during a page (docs/alertmanager.yml). They end
// before that page, or they would be sent as it resolves.
var inhibited = []*condition.Kind{
	condition.MayBeStopped, condition.LagSeconds, condition.LagOffsets, condition.FallingBehind,
	condition.TimedOut, condition.Aborting, condition.PendingCommit,
	condition.Blocked, // not inhibited, but the page on its stall names the group
}

// The evaluation intervals. One transaction can raise a thousand alerts, and a ruler expands the annotations of
// each one in every evaluation, so the rules do not use the ruler's own interval, which is often 15s.
const (
	// alertInterval is Prometheus' default. It is the most that the rules add to an urgent page, however short
	// its threshold is.
	alertInterval = time.Minute
	// lagInterval is longer, because lag tickets are the most numerous alerts of a large cluster, and the least urgent.
	lagInterval = 2 * alertInterval
)

// urgent are the pages that share the group of the recording rules. Mimir accepts 20 rules in a group,
// so the other pages have a second group, and can fire one evaluation later.
var urgent = []*condition.Kind{condition.Unavailable, condition.Stalled, condition.NearTimeout, condition.Hanging, condition.Stopped}

func isUrgent(k *condition.Kind) bool {
	return slices.ContainsFunc(urgent, func(u *condition.Kind) bool { return u.Alert == k.Alert })
}

// isOtherPage includes a blocked group's ticket, whose threshold can be lowered with that of a stall.
func isOtherPage(k *condition.Kind) bool {
	return (k.Critical && !isUrgent(k)) || k == condition.Blocked
}

func isOtherTicket(k *condition.Kind) bool { return !k.Critical && k != condition.Blocked && !isLag(k) }

func isLag(k *condition.Kind) bool { return k == condition.LagOffsets || k == condition.LagSeconds }

// objectives returns the entries of alerts.group_lag, for the reference.
func (s scope) objectives() string {
	var all []string
	for _, o := range s.GroupLag.Entries() {
		all = append(all, o.String())
	}
	return strings.Join(all, ", ")
}

// forwarded returns a rule for each alert that exporters decide, if its kind passes a test.
func (s scope) forwarded(test func(*condition.Kind) bool) (alerts []Alert) {
	for _, k := range condition.Kinds() {
		listed := slices.ContainsFunc(alerts, func(a Alert) bool { return a.Name == k.Alert })
		if test(k) && !listed {
			alerts = append(alerts, s.forward(k))
		}
	}
	return alerts
}

// forward returns the rule of a kind's alert. Its text arrives in labels. A rule label with an empty
// value removes such a label from the alert, so that a new text is no new alert, and annotations can
// still read it.
func (s scope) forward(k *condition.Kind) Alert {
	a := Alert{
		Name: k.Alert, Severity: Warning, Subject: s.subject(subjects[k.Level]), Routing: s.routingOf(k),
		Labels: make(map[string]string), KeepFiring: s.KeepFiring, Runbook: k.Runbook, Meaning: k.Meaning,
	}
	if k.Critical {
		a.Severity = Critical
	}
	if slices.Contains(inhibited, k) {
		a.KeepFiring = s.KeepFiring * 3 / 5
	}
	if isLag(k) {
		a.KeepFiring = s.KeepFiring * 2 / 5 // its longer interval adds the rest
		a.Thresholds = []Threshold{{"alerts.group_lag", s.objectives()}}
	}
	if k.Setting != "" {
		a.Thresholds = append(a.Thresholds, Threshold{k.Setting, duration(s.Thresholds()[k.Setting])})
	}
	texts := s.annotate(&a, k)
	if k == condition.Unavailable {
		s.describeFault(&a)
	}
	for _, label := range texts {
		a.Labels[label] = ""
	}
	// Without staleness markers, an earlier text stays visible beside the present one.
	identity := a.Subject
	if isLag(k) {
		identity = append(slices.Clone(identity), "objective")
	}
	if k == condition.Unavailable {
		identity = append(slices.Clone(identity), "affects")
	}
	if slices.Contains(byTopic, k) {
		identity = append(slices.Clone(identity), "topic")
	}
	a.Expr = fmt.Sprintf("topk by(%s) (1, max by(%s) (%s))", strings.Join(identity, ","),
		strings.Join(slices.Concat(a.Subject, a.Routing, texts), ","), s.series(chosen, "alertname="+quote(k.Alert)))
	if k == condition.Stalled {
		a.Expr += "\n" + s.unlessPagedElsewhere()
	}
	return a
}

// unlessPagedElsewhere continues the rule of a stall. An exporter withholds a stall for which another
// of its pages stands, but that page may come from another exporter.
//
// Every stop of a declared application has the label application, even if its producers work. So a stall that
// began after the stop is a new problem, as it is for an exporter. Two exporters can differ by a minute in
// when they find a problem to begin.
func (s scope) unlessPagedElsewhere() string {
	return s.expand(fmt.Sprintf(`
# A stall does not begin while another exporter pages for its transaction or its application's group.
unless on($cluster,topic,partition) ((
  lso_exporter:alert{alertname=~%[1]q}
  or ALERTS{alertname=~%[1]q}
  or lso_exporter:alert{alertname="KafkaLSOStalled"} and on($cluster,application) ALERTS{alertname="KafkaGroupStopped",application!=""}
    unless on($cluster,id) %[2]s - 60
      > on($cluster,application) group_left() max by($cluster,application) (%[3]s)
) unless on($cluster,topic,partition) ALERTS{alertname="KafkaLSOStalled"})`, strings.Join(alert.SupersededBy(condition.Stalled), "|"), began(condition.Stalled), began(condition.Stopped)))
}

// began returns when the problem behind each alert of a kind began, also before the present exporter started.
func began(k *condition.Kind) string {
	return fmt.Sprintf(`0 * lso_exporter:alert{alertname=%q} + on($cluster,id) group_left() min by($cluster,id) (lso_exporter:began{})`, k.Alert)
}

// routingOf returns the labels that a kind's alert can have beyond its subject.
func (s scope) routingOf(k *condition.Kind) (labels []string) {
	if k.OfTransaction || k.OfEndedHangs() || k.Level == condition.GroupTopic || k.Level == condition.GroupPartition {
		labels = append(labels, "application")
	}
	if k.Level != condition.Broker && k.Level != condition.Cluster {
		labels = append(labels, "team")
		if s.ClusterLabel != namespaceLabel {
			labels = append(labels, namespaceLabel)
		}
	}
	if k == condition.Unavailable {
		labels = append(labels, "affects")
	}
	if slices.Contains(byTopic, k) {
		labels = append(labels, "topic")
	}
	if k == condition.TimedOut {
		labels = append(labels, "missed_deadline")
	}
	if k.Alert == condition.MayBeStopped.Alert {
		labels = append(labels, "never_seen")
	}
	if isLag(k) {
		labels = append(labels, "objective")
	}
	if k.Alert == condition.Stopped.Alert {
		labels = append(labels, massLabel)
	}
	return labels
}

// annotate sets the annotations of a kind's alert, and returns the labels that they read. A ruler
// expands each label and annotation in every evaluation, so an alert has only those that it needs.
func (s scope) annotate(a *Alert, k *condition.Kind) (texts []string) {
	text := func(label string) string {
		texts = append(texts, label)
		return "{{$labels." + label + "}}"
	}
	textOr := func(label, otherwise string) string {
		texts = append(texts, label)
		return "{{with $labels." + label + "}}{{.}}{{else}}" + otherwise + "{{end}}"
	}
	a.Summary, a.NextStep = text("summary")+s.ofCluster(), text("next_step")
	a.Description, a.Extra = k.Impact, make(map[string]string)
	if k.OfTransaction {
		a.Extra["transactional_id"], a.Extra["verdict"] = textOr("transactional_id", "unknown"), text("verdict")
	}
	if !k.OfTransaction || k.Level != condition.Partition {
		a.Extra["detail"] = text("detail")
		return texts
	}
	a.Extra["last_stable_offset"], a.Extra["blocked_groups"] = textOr("last_stable_offset", "unknown"), textOr("blocked_groups", "none known")
	if k.Critical && k != condition.Stalled {
		a.Description, a.Extra["impact"] = condition.Stalled.Impact, k.Impact
	}
	a.Description = text("detail") + " " + a.Description
	if k == condition.NearTimeout {
		a.Extra["deadline"] = text("deadline")
	}
	return texts
}
