package monitor_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

const declaresBilling = "--groups.commit-intervals=billing 10s"

// billingService is the group billing on the topic orders, which has one partition.
type billingService struct {
	*harness.Site // has no exporter
	member        *kgo.Client
	end           int64 // of the log
}

func newBillingService(t *testing.T) *billingService {
	b := &billingService{Site: harness.SiteOf(t, harness.NewCluster(t))}
	b.Create("orders", harness.Everywhere(1))
	return b
}

// billingExporters start the exporters that must agree on the group.
var billingExporters = map[string]func(b *billingService, arguments ...string) *harness.Site{
	"standalone": func(b *billingService, arguments ...string) *harness.Site {
		return harness.NewSite(b.T, b.Cluster, arguments...)
	},
	"sidecar of a named group": func(b *billingService, arguments ...string) *harness.Site {
		return harness.NewSidecar(b.T, b.Cluster, "billing-0", append(arguments, "--groups.include=billing")...)
	},
}

func (b *billingService) start() { b.member = b.JoinBilling(kgo.ClientID("billing-0")) }

func (b *billingService) stop() {
	b.member.Close()
	b.member = nil
}

func (b *billingService) write(records int) {
	b.Produce("orders", 0, records)
	b.end += int64(records)
}

// run writes a few records every five seconds. A member reads and commits them.
func (b *billingService) run(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(5 * time.Second) {
		b.write(3)
		if b.member != nil {
			ctx, cancel := context.WithTimeout(b.T.Context(), time.Second)
			b.Must(b.member.CommitRecords(b.T.Context(), b.member.PollFetches(ctx).Records()...))
			cancel()
		}
	}
}

func (b *billingService) deleteBefore(offset int64) {
	_, err := b.Admin.DeleteRecords(b.T.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: offset}}})
	b.Must(err)
}

// dueAlert returns an exporter's due alert of a name, or nil.
func dueAlert(exporter *harness.Site, name string) *diagnose.Alert {
	alerts := exporter.Alerts("")
	if i := slices.IndexFunc(alerts, func(a diagnose.Alert) bool { return a.Name == name && a.Due() }); i >= 0 {
		return &alerts[i]
	}
	return nil
}

// A service is down, and has lost records before the exporter starts.
func TestANewExporterReportsTheSkipOfAReturningService(t *testing.T) {
	for name, start := range billingExporters {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				b := newBillingService(t)
				b.start()
				b.run(20 * time.Second)
				b.stop()
				b.write(5000)
				b.run(70 * time.Second)
				b.deleteBefore(4000)
				exporter := start(b)
				b.run(30 * time.Second)
				b.start()
				b.run(time.Minute)
				if dueAlert(exporter, "KafkaGroupSkippedRecords") == nil {
					t.Errorf("alerts: %+v", exporter.Alerts(""))
				}
			})
		})
	}
}

// The manual allows 150 seconds for the delivery of a page.
func TestAStopOnAShortRetentionPagesInTime(t *testing.T) {
	const delivery = 150 * time.Second
	for name, start := range billingExporters {
		for _, retention := range []time.Duration{4 * time.Minute, 6 * time.Minute} {
			t.Run(name+"/"+retention.String(), func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					b := newBillingService(t)
					b.Configure("orders", "retention.ms", strconv.FormatInt(retention.Milliseconds(), 10))
					b.start()
					exporter := start(b, declaresBilling)
					b.run(time.Minute)
					b.stop()
					b.run(45 * time.Second)
					if page := dueAlert(exporter, "KafkaGroupRetentionImminent"); page != nil {
						t.Errorf("a restart pages: %+v", page)
					}
					b.run(retention - delivery - 45*time.Second)
					if dueAlert(exporter, "KafkaGroupRetentionImminent") == nil {
						t.Errorf("alerts: %+v", exporter.Alerts(""))
					}
				})
			})
		}
	}
}

func TestAStoppedServiceThatIsMovedForwardGetsATicket(t *testing.T) {
	for name, start := range billingExporters {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				b := newBillingService(t)
				b.start()
				exporter := start(b, declaresBilling)
				b.run(time.Minute)
				b.stop()
				committed, err := b.Admin.FetchOffsets(t.Context(), "billing")
				b.Must(err)
				from := committed["orders"][0].At
				b.write(5000)
				b.run(90 * time.Second)
				b.Commit("billing", "orders", 0, b.end)
				skipped := fmt.Sprintf("%d to %d on partition 0", from, b.end-1)
				b.run(35 * time.Second)
				b.start()
				b.run(45 * time.Second)
				ticket := dueAlert(exporter, "KafkaGroupOffsetsMoved")
				if ticket == nil || ticket.Severity != "warning" || !strings.Contains(ticket.Detail, skipped) || dueAlert(exporter, "KafkaGroupSkippedRecords") != nil {
					t.Fatalf("want a ticket on %s, got %+v", skipped, exporter.Alerts(""))
				}
				exporter.DiagnoseExporter("--group=billing").MustSay(t, 1, skipped, fmt.Sprintf(`--topic orders:0 --to-offset %d --execute$`, from))
				exporter.MustServe("/api/v1/incidents?group=billing", fmt.Sprintf(`"reason":"moved","from":%d`, from), "KafkaGroupOffsetsMoved")
				exporter.MustServe("/metrics", `kafka_group_skipped_offsets_total{group="billing",reason="moved",topic="orders"} 50`)
			})
		})
	}
}

// moveToEnd commits the end of the log without a member, and returns the range as a ticket names it.
func (b *billingService) moveToEnd() string {
	committed, err := b.Admin.FetchOffsets(b.T.Context(), "billing")
	b.Must(err)
	b.Commit("billing", "orders", 0, b.end)
	return fmt.Sprintf("%d to %d on partition 0", committed["orders"][0].At, b.end-1)
}

func mustReportMove(t *testing.T, exporter *harness.Site, skipped string) {
	t.Helper()
	if ticket := dueAlert(exporter, "KafkaGroupOffsetsMoved"); ticket == nil || !strings.Contains(ticket.Detail, skipped) {
		t.Fatalf("want a ticket on %s, got %+v", skipped, exporter.Alerts(""))
	}
}

func TestAMoveOutlastsACrashOfTheReturningService(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBillingService(t)
		b.start()
		exporter := harness.NewSite(t, b.Cluster, declaresBilling)
		b.run(time.Minute)
		b.stop()
		b.run(2 * time.Minute)
		skipped := b.moveToEnd()
		b.run(30 * time.Second)
		b.start()
		b.run(15 * time.Second)
		b.stop()
		b.run(30 * time.Second)
		b.start()
		b.run(time.Minute)
		mustReportMove(t, exporter, skipped)
	})
}

func TestASecondMoveOfAStoppedServiceIsReported(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBillingService(t)
		b.start()
		exporter := harness.NewSite(t, b.Cluster, declaresBilling)
		b.run(time.Minute)
		b.stop()
		b.run(2 * time.Minute)
		for range 2 {
			skipped := b.moveToEnd()
			b.run(4 * time.Minute)
			mustReportMove(t, exporter, skipped)
		}
	})
}

// The group's first run is as long as a service's. No sweep sees who commits after it.
func TestCommitsAfterOneLongRunAreNoMoves(t *testing.T) {
	for name, commit := range map[string]func(b *billingService){
		"a brief job": func(b *billingService) {
			b.start()
			b.Must(b.member.CommitRecords(b.T.Context(), b.member.PollFetches(b.T.Context()).Records()...))
			b.stop()
		},
		"Flink or a mirror": func(b *billingService) { b.moveToEnd() },
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				b := newBillingService(t)
				b.start()
				exporter := harness.NewSite(t, b.Cluster)
				b.run(5 * time.Minute)
				b.stop()
				for range 4 {
					b.run(5 * time.Minute)
					if ticket := dueAlert(exporter, "KafkaGroupOffsetsMoved"); ticket != nil {
						t.Fatalf("got %+v", ticket)
					}
					commit(b)
				}
			})
		})
	}
}

// A Flink job or a mirrored group is late, and then commits once.
func TestAGroupThatNeverHadMembersIsNotMoved(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBillingService(t)
		b.Commit("billing", "orders", 0, 0)
		exporter := harness.NewSite(t, b.Cluster, declaresBilling)
		b.run(3 * time.Minute)
		b.Commit("billing", "orders", 0, b.end)
		b.run(5 * time.Minute)
		if ticket := dueAlert(exporter, "KafkaGroupOffsetsMoved"); ticket != nil {
			t.Errorf("got %+v", ticket)
		}
	})
}
