package recovery_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// This file is about a transaction that covers committed records in a partition which it does not block.

const namesCovered = "also covers records that appear to be committed, but have no marker: orders-0 from offset "

// coverBehind leaves the application's transaction open in "orders" above a committed record, and behind the
// transactions of some other producers. It also blocks "invoices".
func (n *numbered) coverBehind(others int) (writers []*kgo.Client) {
	n.Create("invoices", []int32{1})
	for i := range others {
		writers = append(writers, writerOf(n.Site, fmt.Sprint("other-", i), n.version))
		n.Begin(writers[i], "orders", 0, 1)
	}
	n.write(1)
	during(n.Site, 25*time.Second, func() { n.finish(kgo.TryCommit) })
	n.write(1)
	n.Must(n.producer.ProduceSync(n.T.Context(), harness.Record("invoices", 0, "next")).FirstErr())
	return writers
}

// mustProtectApp requires that a report warns of the covered records, and does not offer to end the application's transaction.
func (n *numbered) mustProtectApp(flags string) {
	n.T.Helper()
	report := reportText(n.Site, flags)
	if !strings.Contains(report, warnsOfCommitted) || !strings.Contains(report, namesCovered) {
		n.T.Fatalf("diagnose %s does not name the committed records: %s", flags, report)
	}
	n.MustLack(report, offersRestart, offersAbort)
}

func TestReportsNameCommittedRecordsBehindOtherTransactions(t *testing.T) {
	const app = " --transactional-id=app"
	for _, startsFirst := range []bool{true, false} {
		t.Run(fmt.Sprint("the exporter starts first: ", startsFirst), func(t *testing.T) {
			inBothVersions(t, harness.Fragile, onlyOrders, func(n *numbered) {
				if startsFirst {
					n.replaceExporter()
				}
				others := n.coverBehind(2)
				if !startsFirst {
					n.replaceExporter()
				}
				remote := "--exporter " + n.exporter.URL
				mustNeverOffer := func() {
					for range 30 {
						n.MustLack(reportText(n.Site, remote+app), offersRestart, offersAbort)
						time.Sleep(3 * time.Second)
					}
					n.mustProtectApp(remote + app)
				}
				mustNeverOffer()
				for _, flags := range []string{app, "--topic=invoices", remote + " --topic=invoices"} {
					n.mustProtectApp(flags)
				}
				n.Command(1, "diagnose "+remote+" --transactional-id=other-0", offersAbort)
				n.exporter.AwaitText("/?transaction=app", "Save the records now")
				for _, other := range others {
					n.End(other, kgo.TryCommit)
					mustNeverOffer()
				}
				n.restartProducer()
				mustReport(n.exporter, "Undelivered: Undelivered records of transactional ID app: 1, at offsets 2 to 2.")
			})
		})
	}
}

func TestAnAlertWarnsOfCommittedRecordsInAnotherPartition(t *testing.T) {
	for name, flags := range map[string][]string{"watched": nil, "unwatched": {"--topics.include=invoices"}} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, harness.Fragile, "orders")
				n.coverBehind(1)
				n.replaceExporter(flags...)
				time.Sleep(10 * time.Minute)
				n.mustProtectApp("--exporter " + n.exporter.URL + " --topic=invoices")
				var steps []string
				for _, a := range reportOf(n.exporter).Alerts {
					if a.Topic == "invoices" {
						steps = append(steps, a.NextStep)
					}
				}
				if all := strings.Join(steps, "\n"); !strings.Contains(all, warnsOfCommitted) || strings.Contains(all, "restore it from its checkpoint") {
					t.Errorf("the alerts say %q", steps)
				}
			})
		})
	}
}

func TestReportsNameCommittedRecordsBehindAHang(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.LeaveOpen(n.Writer("hung"), kgo.TryAbort, harness.Record("orders", 0, "hung"))
		n.replaceExporter()
		time.Sleep(time.Minute)
		n.coverBehind(0)
		time.Sleep(3 * time.Minute)
		n.mustProtectApp("--transactional-id=app")
		n.MustLack(n.Command(1, "diagnose --transactional-id=app --exporter "+n.exporter.URL, "committed"), offersAbort)
	})
}

// The transaction blocks nothing, so only its name connects it with the group.
func TestAStoppedGroupIsNotRestartedOverCommittedRecords(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.Create("input", []int32{1})
		n.Must(n.Client.ProduceSync(t.Context(), harness.Record("input", 0, "a"), harness.Record("input", 0, "b"), harness.Record("input", 0, "c")).FirstErr())
		n.Commit("app", "input", 0, 0)
		n.Begin(n.Writer("other"), "orders", 0, 1)
		n.write(1)
		during(n.Site, 25*time.Second, func() { n.finish(kgo.TryCommit) })
		n.write(1)
		const declared = "--groups.commit-intervals=app 30s"
		n.replaceExporter(declared)
		time.Sleep(12 * time.Minute)
		for _, r := range []harness.Result{n.exporter.DiagnoseExporter("--group=app"), n.Diagnose("--group=app", "--wait=10m", declared)} {
			r.MustSay(t, 1, `First deal with the transaction .*app.* on orders-0`)
			n.MustLack(r.Stdout, "start it again")
		}
	})
}
