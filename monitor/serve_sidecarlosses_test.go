package monitor_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// everyScope adds to billingExporters the sidecars that find the group in other ways.
func everyScope() map[string]func(*billingService, ...string) *harness.Site {
	all := maps.Clone(billingExporters)
	for name, names := range map[string][]string{
		"sidecar of a pattern":         {"--groups.include=bill.*"},
		"sidecar of a group and topic": {"--groups.include=billing", "--topics.include=orders"},
		"sidecar without names":        nil,
	} {
		all[name] = func(b *billingService, arguments ...string) *harness.Site {
			return harness.NewSidecar(b.T, b.Cluster, "billing-0", append(arguments, names...)...)
		}
	}
	return all
}

func TestEveryScopeReportsRemovedOffsets(t *testing.T) {
	for event, c := range map[string]struct {
		happens func(*billingService) error
		removed bool
	}{
		"the group is deleted": {removed: true, happens: func(b *billingService) error {
			_, err := b.Admin.DeleteGroup(b.T.Context(), "billing")
			return err
		}},
		"its offset is deleted": {removed: true, happens: func(b *billingService) error {
			_, err := b.Admin.DeleteOffsets(b.T.Context(), "billing", kadm.TopicsSet{"orders": {0: {}}})
			return err
		}},
		"its topic is deleted": {happens: func(b *billingService) error {
			_, err := b.Admin.DeleteTopic(b.T.Context(), "orders")
			return err
		}},
		"another pod takes over": {happens: func(b *billingService) error {
			b.JoinBilling(kgo.ClientID("billing-1"))
			return nil
		}},
	} {
		for name, start := range everyScope() {
			t.Run(event+"/"+name, func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					b := newBillingService(t)
					b.start()
					exporter := start(b, declaresBilling)
					b.run(time.Minute)
					b.stop()
					b.run(2 * time.Minute)
					b.Must(c.happens(b))
					time.Sleep(90 * time.Second)
					if ticket := dueAlert(exporter, "KafkaGroupOffsetsRemoved"); (ticket != nil) != c.removed {
						t.Fatalf("alerts: %+v", exporter.Alerts(""))
					}
					if c.removed {
						exporter.DiagnoseExporter("--group=billing").MustSay(t, 1, `--topic orders:0 --to-offset \d+ --execute$`)
					}
				})
			})
		}
	}
}

// The consumer fails on its first record, so the group never commits.
func TestEveryScopeReportsTheCrashLoopOfANewGroup(t *testing.T) {
	for name, start := range everyScope() {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				b := newBillingService(t)
				exporter := start(b, declaresBilling)
				for range 6 {
					member := b.JoinBilling(kgo.ClientID("billing-0"))
					b.run(30 * time.Second)
					member.Close()
					b.run(90 * time.Second)
				}
				if dueAlert(exporter, "KafkaGroupStopped") == nil {
					t.Errorf("alerts: %+v", exporter.Alerts(""))
				}
			})
		})
	}
}

// A stopped group's lag begins with more aborted records than one Fetch returns. Only those are deleted.
func TestNoScopeReportsAbortedRecordsAsLost(t *testing.T) {
	for name, start := range billingExporters {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				const aborted = 300
				b := newBillingService(t)
				b.write(3)
				b.Commit("billing", "orders", 0, b.end)
				b.JoinBilling(kgo.ClientID("billing-0"))
				exporter := start(b, declaresBilling)
				loader := harness.Connect(t, b.Cluster, kgo.TransactionalID("loader"), kgo.ProducerBatchCompression(kgo.NoCompression()))
				b.Must(loader.BeginTransaction())
				for range aborted {
					b.Must(loader.ProduceSync(t.Context(), harness.Record("orders", 0, strings.Repeat("v", 1000))).FirstErr())
				}
				b.End(loader, kgo.TryAbort)
				lastAborted := b.end + aborted
				b.run(3 * time.Minute)
				b.deleteBefore(lastAborted)
				b.run(7 * time.Minute)
				if dueAlert(exporter, "KafkaGroupCommitsLost") != nil || dueAlert(exporter, "KafkaGroupStopped") == nil {
					t.Errorf("alerts: %+v", exporter.Alerts(""))
				}
			})
		})
	}
}
