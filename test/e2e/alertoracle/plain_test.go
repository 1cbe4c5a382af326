package alertoracle

import (
	"os"
	"slices"
	"testing"
)

// firesOnce wants exactly one alert of a name.
func firesOnce(name string) wanted {
	return wanted{"one " + name, func(s seen) bool {
		return len(slices.DeleteFunc(slices.Clone(s.alerts), func(a *alert) bool { return a.labels["alertname"] != name })) == 1
	}}
}

func TestPlainRules(t *testing.T) {
	rules, err := os.ReadFile("../../../deploy/prometheus/plain.rules.yml")
	if err != nil {
		t.Fatal(err)
	}
	t.Run("a Kafka fault", func(t *testing.T) {
		(&story{cluster: threeReplicas, length: 30 * minute, setup: twoBrokersDown, rules: rules, wanted: map[string]wanted{"cluster": pages(1, 1), "ok-.*": nothing}}).check(t)
	})
	stopped := allOf(firesBetween("KafkaGroupStopped", podsFail+6*minute, podsFail+8*minute), firesOnce("KafkaGroupStopped"))
	lags := allOf(noPage, firesOnce("KafkaGroupLSOLagSeconds"))
	t.Run("only sidecars", (&story{
		length: podsFail + 20*minute, scrape: minute, rules: rules, exporters: sidecarsOfPods, setup: incidentsInPods, sameWith: []string{compact},
		wanted: map[string]wanted{
			"healthy.*|waiting|checkpoints.*|cluster": nothing,

			"frozen": stopped, "gone": stopped, "dead-job": stopped, "slow": lags, "slow-job": lags,
			"ledger": firesOnce("KafkaLSOStalled"), "imports": pages(1, 2),
		},
	}).check)
	const outage = 45 * minute
	for _, granularity := range []string{"partition", "compact"} {
		s := &story{
			length: 55 * minute, scrape: minute, rules: rules, settings: []string{"GRANULARITY=" + granularity},
			setup: func(w *world) {
				lastingIncidents(w)
				w.sink("checkpoints", 3*minute, 15*minute, func() int { return 1 })
				w.busy("clicks", 1).consumer("slow", w.unless(at(plenty), at(3), fault, never))
				imports := w.topic("imports", partitions)
				w.once(fault, func() { imports.hang("zombie") })
				w.blind = w.except(0, outage)
			},
			wanted: map[string]wanted{
				"healthy|deployed|checkpoints.*": nothing,

				"ledger":  firesBetween("KafkaLSOStalled", fault+10*minute, fault+12*minute),
				"imports": firesBetween("KafkaTransactionHanging", fault+minute, fault+3*minute),
				"gone":    firesBetween("KafkaGroupStopped", fault+6*minute, fault+8*minute),
				"frozen":  firesBetween("KafkaGroupStopped", fault+6*minute, fault+8*minute),
				"slow":    allOf(noPage, notifiedBy("LagSeconds", outage)),
				"cluster": firesBetween("LSOExporterBlind", outage+5*minute, outage+7*minute),
			},
		}
		t.Run(granularity, s.check)
	}
}
