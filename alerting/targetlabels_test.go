package alerting

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

const conflict = "LSOExporterClusterConflict"

// scrapedOnce returns the rules for some settings, with series that have one sample at the time 0.
func scrapedOnce(t *testing.T, series []string, settings ...string) promtool.Input {
	promtool.Require(t)
	c := (&story{settings: settings}).config(t)
	input := promtool.Input{
		Rules: [][]byte{PrometheusRules(All(c.Cluster, c.Alerts))}, Scrape: time.Minute, Evaluation: time.Minute, Series: map[string]string{},
	}
	for _, s := range series {
		input.Series[s] = "1 stale"
	}
	return input
}

// reportedLabels returns the label that each ticket names.
func reportedLabels(t *testing.T, input promtool.Input) (names []string) {
	for _, sample := range input.Query(t, `ALERTS{alertstate="firing",alertname="`+conflict+`"}`, defaults(t).ExporterDown) {
		names = append(names, sample.Labels["target_label"])
	}
	slices.Sort(names)
	return names
}

// Every label of every metric is replaced here. A new label of an alert must get a ticket, or be listed as a text.
func TestEveryReplacedLabelOfAnAlertGetsOneTicket(t *testing.T) {
	texts := []string{"summary", "next_step", "detail", "transactional_id", "verdict", "deadline", "last_stable_offset", "blocked_groups", "configured"}
	wanted := map[string]bool{"shards": true, "cluster_id": true, "selection": true, "kind": true}
	var series []string
	for _, m := range metrics.Catalogue() {
		ofAlerts := strings.HasPrefix(m.Name, "kafka_alert_")
		if !ofAlerts && slices.Contains(m.Labels, "partition") {
			continue // sample_limit can omit it
		}
		for _, label := range m.Labels {
			for _, job := range []string{"a", "b"} {
				series = append(series, m.Name+"{"+labels(of("job", job, label, "theirs", "exported_"+label, "ours"))+"}")
			}
			if ofAlerts && !slices.Contains(texts, label) {
				wanted[label] = true
			}
		}
	}
	if got, want := reportedLabels(t, scrapedOnce(t, series)), slices.Sorted(maps.Keys(wanted)); !slices.Equal(got, want) {
		t.Errorf("got tickets on %v, want %v", got, want)
	}
}

func TestHarmlessTargetLabelsGetNoTicket(t *testing.T) {
	for name, c := range map[string]struct {
		series   string
		settings []string
	}{
		"namespace":       {series: `kafka_alert_seconds{namespace="a",exported_namespace="b"}`},
		"cluster":         {series: `kafka_alert_seconds{cluster="a",exported_cluster="b"}`},
		"cluster_label":   {`kafka_alert_seconds{kafka="a",exported_kafka="b"}`, []string{"CLUSTER_LABEL=kafka"}},
		"federation":      {series: `kafka_alert_seconds{job="a",exported_job="b",exported_instance="c",exported_pod="d"}`},
		"honor_labels":    {series: `kafka_alert_due_after_seconds{id="a",application="theirs",group="theirs",shard="theirs"}`},
		"another program": {series: `kafka_topic_partitions{topic="a",exported_topic="b"}`},
		"another cluster": {`kafka_alert_seconds{cluster="green",group="a",exported_group="b"}`, []string{"CLUSTER=blue"}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := reportedLabels(t, scrapedOnce(t, []string{c.series}, c.settings...)); got != nil {
				t.Errorf("got tickets on %q", got)
			}
		})
	}
}

// The ticket ends by itself, and does not hide the one on the cluster's name.
func TestTheTicketOnAReplacedLabelNamesTheSetting(t *testing.T) {
	input := scrapedOnce(t, []string{`kafka_alert_seconds{cluster="blue",application="theirs",exported_application="billing"}`})
	for _, id := range []string{"A", "B"} {
		input.Series[clusterInfo+"{"+labels(of("cluster_id", id))+"}"] = "1+0x20"
	}
	const runbook = "https://runbooks/exporter-cluster-conflict.md"
	replaced := promtool.Alert{Labels: of("severity", "warning", "target_label", "application"), Annotations: map[string]string{
		"summary":     "A target label replaces the exporter's label application in blue: set honor_labels",
		"description": "The rules need this label, so alerts can be lost.",
		"next_step":   "Set honor_labels: true in the scrape job, or remove that target label. Until then, read the alerts on the exporter's status page.",
		"runbook_url": runbook,
	}}
	named := promtool.Alert{Labels: of("severity", "warning"), Annotations: map[string]string{
		"summary":     "Several Kafka clusters have the name blue",
		"description": "Their topics and groups are confused, and one's alert can hide another's.",
		"next_step":   "Query lso_exporter_cluster_info. Give all exporters of one Kafka cluster the same cluster setting, and no other exporter.",
		"runbook_url": runbook,
	}}
	if differences := input.Compare(t, []promtool.Firing{
		{At: model.Duration(defaults(t).ExporterDown), Name: conflict, Alerts: []promtool.Alert{replaced, named}},
		{At: model.Duration(replacedFor + time.Minute), Name: conflict, Alerts: []promtool.Alert{named}},
	}); differences != "" {
		t.Error(differences)
	}
}
