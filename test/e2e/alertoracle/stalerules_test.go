package alertoracle

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/alerting"
)

// An operator changes an objective in the exporter, and leaves the rule file as it is.
func TestAnObjectiveNeedsNoNewRules(t *testing.T) {
	const strict, relaxed = "ALERTS_GROUP_LAG=audit - 10s", "ALERTS_GROUP_LAG=audit - 2h"
	for name, c := range map[string]struct {
		before, after string
		want          wanted
	}{
		"relaxed":   {strict, relaxed, nothing},
		"tightened": {relaxed, strict, notifiedBy("KafkaGroupLSOLagSeconds", 11*minute)},
	} {
		s := &story{
			length: 12 * minute, scrape: minute, settings: []string{c.after},
			rules:  alerting.PrometheusRules(alerting.All("", settings(t, c.before).Alerts)),
			setup:  func(w *world) { w.busy("clicks", 1).consumer("audit", at(3)) },
			wanted: map[string]wanted{"audit": c.want},
		}
		t.Run(name, s.check)
	}
}
