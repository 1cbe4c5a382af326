package command

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
)

// The operator stops the producer, runs the page's command and starts the producer again.
func TestAnIncidentEndsWithItsRepair(t *testing.T) {
	const aftermath, step = 30 * time.Minute, 20 * time.Second
	added := map[string]string{ // to the command of each page
		"KafkaTransactionHanging":     " --execute --backup saved.jsonl --producer-stopped",
		"KafkaTransactionOwnerless":   " --execute --backup saved.jsonl --producer-stopped --abort",
		"KafkaTransactionUndelivered": " --execute --backup saved.jsonl",
	}
	for _, c := range causes {
		if _, needsRepair := added[c.alert]; !needsRepair {
			continue
		}
		for comeback, id := range map[string]string{"its old ID": shopID, "a new ID": "shop.billing-1"} {
			t.Run(c.name+", and it returns with "+comeback, func(t *testing.T) {
				inDirectory(t, func(t *testing.T) {
					shop := installation{settings: withoutLog + " " + atFixedPort}.start(t)
					if !shop.pages(c) {
						t.Fatalf("no %s came", c.alert)
					}
					shop.command(0, shop.pageCommand(c.alert)+added[c.alert])
					producer := shop.producer(id, time.Minute)
					for passed := time.Duration(0); passed < aftermath; passed += step {
						shop.begin(producer, shopOutput, 0, 1)
						shop.end(producer, kgo.TryCommit)
						time.Sleep(step)
						alerts := shop.alerts("")
						if slices.ContainsFunc(alerts, func(a diagnose.Alert) bool { return a.Due() && a.Severity == "critical" }) {
							t.Fatalf("%v after the repair, a page is due: %+v", passed+step, alerts)
						}
					}
				})
			})
		}
	}
}
