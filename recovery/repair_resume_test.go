package recovery_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

const (
	canStart       = "can now start"
	appCanStart    = `ou can now start the producer "app", if stopped.`
	unblocked      = "Unblocked:"
	otherProducers = "If the application has other producers, check with repair --all"
)

// hangIn leaves a transaction of the producer "app" hanging in some topics.
func (n *numbered) hangIn(end kgo.TransactionEndTry, topics ...string) {
	n.writeTo("hung", topics...)
	n.EndOffline(n.producer, end)
}

func TestARepairEndsWithWhatCanResume(t *testing.T) {
	for name, c := range map[string]struct {
		prepare    func(*numbered)
		partitions string
	}{
		"commit":         {func(n *numbered) { n.hangIn(kgo.TryCommit, "orders") }, "orders-0."},
		"abort":          {func(n *numbered) { n.hangIn(kgo.TryAbort, "orders") }, "orders-0."},
		"rewrite":        {func(n *numbered) { n.hangIn(kgo.TryCommit, "orders"); n.hangIn(kgo.TryAbort, "orders") }, "orders-0."},
		"two topics":     {func(n *numbered) { n.hangIn(kgo.TryCommit, "orders", "payments") }, "orders-0, payments-0."},
		"offset commits": {func(n *numbered) { n.hangIn(kgo.TryCommit, withOffsets...) }, offsetsTopic + "-0, orders-0."},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := onVendor(t, "", 2, "orders", "payments")
				c.prepare(n)
				n.MustLack(n.Command(0, checkHang)+n.Command(0, checkHang+" --save --backup=early.jsonl"), unblocked, canStart)
				if output := n.Command(0, repairHang, isComplete); !strings.HasSuffix(output, "Unblocked: "+c.partitions+"\nY"+appCanStart+"\n") {
					t.Error(output)
				}
			})
		})
	}
}

// Kafka 3.5 does not verify partitions, so nothing proves that the transaction did not write to a hidden topic.
func TestARepairBesideAHiddenTopicSaysWhatCanResume(t *testing.T) {
	for format, hidden := range map[string][]string{"text": {"audit", offsetsTopic, "__transaction_state"}, "json": {"audit"}} {
		harness.InDirectory(t, func(t *testing.T) {
			n := onVendor(t, "kafka-3.5", 1, "orders", "audit")
			n.hangIn(kgo.TryCommit, "orders")
			n.Command(0, "repair --all --save --backup=proof.jsonl")
			describeOnly(n.Site, hidden...)
			status, stdout, stderr := n.Run(t.Context(), repairHang+" --proof=proof.jsonl --producer-stopped --output="+format)
			for _, want := range []string{"Unblocked: orders-0.", "in a topic that was not searched", "Otherwise y" + appCanStart} {
				if status != 1 || !strings.Contains(stdout+stderr, want) || json.Valid([]byte(stdout)) != (format == "json") {
					t.Fatalf("status %d, want 1 and %q in\n%s%s", status, want, stdout, stderr)
				}
			}
			n.MustLack(stdout, isComplete, `"complete"`)
			const nothing = "Nothing to repair in the topics that this principal may read."
			n.Command(0, checkHang+" --proof=proof.jsonl", nothing)
			n.Command(0, "repair --all", nothing, coversPastHour)
			_, saved, _ := n.Run(t.Context(), "repair --transactional-id=app --save --backup=late.jsonl")
			n.MustLack(saved, "Nothing to save")
			n.MustLack(n.Command(1, "repair --range=orders:0:0 --range=audit:0:0"), "Nothing to repair")
		})
	}
}

func TestAProducerWithSomethingUnsettledIsNotStarted(t *testing.T) {
	for name, prepare := range map[string]func(*numbered) (command string){
		"a hang outside the selection": func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "orders", "payments")
			return "repair --topic=orders"
		},
		"a hidden partition of the transaction": func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "orders", "payments")
			describeOnly(n.Site, "payments")
			return checkHang
		},
		"a hidden partition of two producers": func(n *numbered) string {
			n.LeaveOpen(n.Writer("other"), kgo.TryCommit, harness.Record("orders", 0, "a"), harness.Record("payments", 0, "b"))
			n.hangIn(kgo.TryCommit, "orders", "payments")
			describeOnly(n.Site, "payments")
			return "repair --all"
		},
		"hidden offset commits": func(n *numbered) string {
			n.hangIn(kgo.TryCommit, withOffsets...)
			describeOnly(n.Site, offsetsTopic)
			return checkHang
		},
		"proof of hidden offset commits": func(n *numbered) string {
			n.hangIn(kgo.TryCommit, withOffsets...)
			n.Command(0, "repair --topic=orders --save --backup=orders.jsonl")
			describeOnly(n.Site, offsetsTopic, "__transaction_state")
			return checkHang + " --proof=orders.jsonl"
		},
		"proof of an earlier hang in a hidden topic": func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "payments")
			n.hangIn(kgo.TryCommit, "orders")
			n.Command(0, "repair --all --save --backup=all.jsonl")
			describeOnly(n.Site, "payments")
			return "repair --topic=orders --proof=all.jsonl"
		},
		"undelivered records": func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "orders", "payments")
			n.endIn("payments", kgo.TryAbort)
			return "repair --topic=orders"
		},
		"a partition of the transaction without a leader": func(n *numbered) string {
			n.Create("offline", []int32{3})
			n.hangIn(kgo.TryCommit, "orders", "offline")
			n.Must(n.Cluster.Stop(3))
			time.Sleep(10 * time.Second)
			return checkHang
		},
		"a live transaction": func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "orders")
			n.writeTo("live", "payments")
			return checkHang
		},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := onVendor(t, "", 2, "orders", "payments")
				_, stdout, stderr := n.Run(t.Context(), n.executing(prepare(n)))
				if !strings.Contains(stdout, "Wrote the COMMIT marker") || strings.Contains(stdout, canStart) {
					t.Errorf("want a marker, and no start:\n%s%s", stdout, stderr)
				}
			})
		})
	}
}

func TestARefusedTransactionKeepsItsProducerAndItsPartitions(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "", 2, "orders", "payments")
		n.LeaveOpen(n.Writer("other"), kgo.TryCommit, harness.Record("payments", 0, "unknown"))
		compactStateLog(n.Site)
		n.hangIn(kgo.TryCommit, "orders", "payments")
		n.Command(1, repairAll, "Refused: payments-0", "Unblocked: orders-0. Another transaction is still open in payments-0.",
			otherProducers, appCanStart)
	})
}

func TestTheLastDeliveryLetsTheProducerStart(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "", 2, "orders")
		n.hangIn(kgo.TryCommit, "orders")
		n.endIn("orders", kgo.TryAbort)
		n.MustLack(n.Command(0, repairHang, canStart), unblocked)
	})
}

func TestARepairBesideAnOfflinePartitionSaysWhatCanResume(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "", 2, "orders")
		n.hangIn(kgo.TryCommit, "orders")
		n.Create("offline", []int32{3})
		n.Must(n.Cluster.Stop(3))
		time.Sleep(10 * time.Second)
		n.Command(1, n.executing(checkHang), "Unblocked: orders-0.", "in a topic that was not searched", "Otherwise y"+appCanStart)
	})
}

func TestTheRepairOfOneIDWarnsOfTheOthers(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "", 2, "orders", "payments")
		n.LeaveOpen(n.Writer("app-1"), kgo.TryCommit, harness.Record("payments", 0, "of the same application"))
		n.hangIn(kgo.TryCommit, "orders")
		n.Command(0, repairHang, "Unblocked: orders-0. "+otherProducers, appCanStart)
	})
}
