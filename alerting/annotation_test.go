package alerting

import (
	"maps"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// Prometheus gives the exporter's text to the annotations, and to no label.
func TestAnnotations(t *testing.T) {
	promtool.Require(t)
	s := story{minutes: 6, exporters: []*exporter{
		watched(having(hang(0, forever), stop(0, forever))),
		sidecarOf("walled", "walled-0", &cluster{}).with(func(e *exporter) { e.up = never }),
		{of: empty(green), instance: "g:10308", incomplete: from(0), kind: "authentication"},
	}}
	expect := func(name string, severity Severity, labels map[string]string, annotations map[string]string) promtool.Firing {
		labels = maps.Clone(labels)
		labels["severity"] = string(severity)
		return promtool.Firing{At: model.Duration(6 * time.Minute), Name: name, Alerts: []promtool.Alert{{Labels: labels, Annotations: annotations}}}
	}
	expected := []promtool.Firing{
		expect("KafkaGroupStopped", Critical, billing(), map[string]string{
			"summary": "The title in blue", "next_step": "The step. Run: the command", "detail": "The detail.",
			"description": "It does not commit in time, although records are readable.", "runbook_url": "https://runbooks/group-stopped.md",
		}),
		expect("KafkaTransactionHanging", Critical, stalledPartitionLabels(), map[string]string{
			"summary": "The title in blue", "next_step": "The step. Run: the command",
			"description":      "The detail. read_committed consumers and log compaction cannot get past the last stable offset.",
			"impact":           "Its coordinator no longer tracks it here, so it will never time out. The producer's next transaction on this partition would end it with its own outcome.",
			"transactional_id": "billing-7", "verdict": "hanging", "last_stable_offset": "1200", "blocked_groups": "none known",
			"runbook_url": "https://runbooks/hanging-transaction.md",
		}),
		expect("LSOExporterBlind", Critical, in(green, of()), map[string]string{
			"summary":     "No exporter reads any offsets of cluster green: authentication or the TLS handshake fails",
			"description": "The brokers may be unreachable, they may reject the exporter's authentication, or its filter or scope may select nothing.",
			"next_step":   "Run lso-exporter diagnose with the exporter's configuration, which names the cause. If the brokers are down, restore them first.",
			"runbook_url": "https://runbooks/exporter-incomplete.md", "impact": "", "deadline": "", "detail": "",
		}),
		expect("LSOExporterTargetDown", Warning, ofUnscraped("walled", "walled-0"), map[string]string{
			"summary": "Exporter walled-0 cannot be scraped (pod shop/walled-0)", "description": "Its metrics are missing, unless another exporter has them.",
			"next_step": "Check the target's error in Prometheus, then network policies and the exporter's log.", "runbook_url": "https://runbooks/exporter-down.md",
		}),
	}
	groups := All("", s.config(t).Alerts)
	for name, rules := range map[string][]Group{"from labels": groups, "from queries": WithQueries(groups)} {
		if differences := s.input(t, PrometheusRules(rules)).Compare(t, expected); differences != "" {
			t.Errorf("%s: %s", name, differences)
		}
	}
}

// A producer's sidecar watches no group. Its report is the oldest here, and the only due report.
func TestThePageHasTheBlockedGroupsOfAnyExporter(t *testing.T) {
	promtool.Require(t)
	for wantedInstance, other := range map[string]report{"a:10308": stall(1, forever), "billing-0": unknownStall(1, forever)} {
		other.blocked = []string{"fraud"}
		s := story{minutes: 10, exporters: []*exporter{
			watched(having(other)), sidecarOf("billing", "billing-0", having(stall(0, forever).with(func(r *report) { r.writes = true }))),
		}}
		query := chosen + `{blocked_groups="fraud",transactional_id="billing-7",namespace="shop"}`
		got := s.input(t, PrometheusRules(All("", defaults(t)))).Query(t, query, 10*time.Minute)
		if len(got) != 1 || got[0].Labels["instance"] != wantedInstance {
			t.Errorf("got %v, want the report of %s with the group, the ID and the producer's namespace", got, wantedInstance)
		}
	}
}
