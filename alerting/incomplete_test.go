package alerting

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// The ticket names the broker while requests to it fail, and stays one alert when they stop failing.
func TestTheTicketOnIncompleteDataNamesTheBroker(t *testing.T) {
	const name = "LSOExporterIncomplete"
	input := scrapedOnce(t, nil)
	requests := func(instance, broker, outcome string) string {
		return "lso_exporter_requests_total{" + labels(of("job", "lso-exporter", "instance", instance, "broker", broker, "error", outcome)) + "}"
	}
	input.Series = map[string]string{
		alive + "{" + labels(of("job", "lso-exporter", "instance", "a")) + "}": "0+0x40",
		alive + "{" + labels(of("job", "lso-exporter", "instance", "b")) + "}": "1+0x40",
		requests("a", "1", "none"):        "0+60x40",
		requests("a", "1", "api_missing"): "0+6x40",
		requests("a", "2", "timeout"):     "0+0x12 1+0x27",
		requests("a", "3", "timeout"):     "0+2x20 40+0x19",
		requests("b", "2", "timeout"):     "0+6x40",
	}
	ticket := func(at time.Duration, summary string) promtool.Firing {
		return promtool.Firing{At: model.Duration(at), Name: name, Alerts: []promtool.Alert{{
			Labels: of("severity", "warning", "job", "lso-exporter", "instance", "a"),
			Annotations: map[string]string{
				"summary":     summary,
				"description": "The affected partitions and groups cannot alert.",
				"next_step":   "Find the error in the exporter's log. lso_exporter_errors_total counts them by kind.",
				"runbook_url": "https://runbooks/exporter-incomplete.md",
			},
		}}}
	}
	if differences := input.Compare(t, []promtool.Firing{
		ticket(15*time.Minute, "Exporter a in blue has incomplete data: requests to broker 3 are too slow or fail"),
		ticket(32*time.Minute, "Exporter a in blue has incomplete data"),
	}); differences != "" {
		t.Error(differences)
	}
}
