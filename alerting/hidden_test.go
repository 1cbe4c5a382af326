package alerting

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

func TestTheTicketOnAnACLNamesAHiddenTopic(t *testing.T) {
	const description = "Some incidents may page later, or not at all. Alerts that do not need this ACL still work. " +
		"If an ACL hides topics that the exporter was watching, their alerts stay open. " +
		"A topic that was deleted with its ACL looks the same, so this lasts for at most a day, or until topics.exclude names it."
	input := scrapedOnce(t, nil)
	series := func(metric string, further ...string) string {
		return metric + "{" + labels(of(append(further, "job", "lso-exporter", "instance", "a")...)) + "}"
	}
	input.Series = map[string]string{
		series(alive): "0+0x40",
		series(errorsTotal, "kind", "unauthorized"): "0+6x40",
		series(hiddenTopic, "topic", "payments"):    "1+0x15 stale",
	}
	ticket := func(at time.Duration, summary string) promtool.Firing {
		return promtool.Firing{At: model.Duration(at), Name: "LSOExporterUnauthorized", Alerts: []promtool.Alert{{
			Labels: of("severity", "warning", "job", "lso-exporter", "instance", "a"),
			Annotations: map[string]string{
				"summary":     summary,
				"description": description,
				"next_step":   "Run lso-exporter diagnose with the exporter's configuration, which names the ACL. With --setup, it says which pages are lost.",
				"runbook_url": "https://runbooks/exporter-unauthorized.md",
			},
		}}}
	}
	if differences := input.Compare(t, []promtool.Firing{
		ticket(10*time.Minute, "Exporter a in blue is missing a Kafka ACL: topic payments is hidden from it"),
		ticket(20*time.Minute, "Exporter a in blue is missing a Kafka ACL"),
	}); differences != "" {
		t.Error(differences)
	}
}
