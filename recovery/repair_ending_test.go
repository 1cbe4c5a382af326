package recovery_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// The operator stops the producer, runs the page's command and starts the producer again.
func TestAnIncidentEndsWithItsRepair(t *testing.T) {
	const aftermath, step = 30 * time.Minute, 20 * time.Second
	added := map[string]string{ // to the command of each page
		"KafkaTransactionHanging":     " --execute --backup saved.jsonl --producer-stopped",
		"KafkaTransactionOwnerless":   " --execute --backup saved.jsonl --producer-stopped --abort",
		"KafkaTransactionUndelivered": " --execute --backup saved.jsonl",
	}
	for _, c := range harness.Causes {
		if _, needsRepair := added[c.Alert]; !needsRepair {
			continue
		}
		for comeback, id := range map[string]string{"its old ID": harness.ShopID, "a new ID": "shop.billing-1"} {
			t.Run(c.Name+", and it returns with "+comeback, func(t *testing.T) {
				harness.InDirectory(t, func(t *testing.T) {
					shop := harness.Installation{Settings: harness.WithoutLog + " " + harness.AtFixedPort}.Start(t)
					if !shop.Pages(c) {
						t.Fatalf("no %s came", c.Alert)
					}
					shop.Command(0, pageCommand(shop.Site, c.Alert)+added[c.Alert])
					producer := shop.Producer(id, time.Minute)
					for passed := time.Duration(0); passed < aftermath; passed += step {
						shop.Begin(producer, harness.ShopOutput, 0, 1)
						shop.End(producer, kgo.TryCommit)
						time.Sleep(step)
						alerts := shop.Alerts("")
						if slices.ContainsFunc(alerts, func(a diagnose.Alert) bool { return a.Due() && a.Severity == "critical" }) {
							t.Fatalf("%v after the repair, a page is due: %+v", passed+step, alerts)
						}
					}
				})
			})
		}
	}
}
