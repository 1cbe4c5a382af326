package recovery_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// These tests cover an operator who has answered --abort, and later learns of the commit.

const (
	abortBoth = "repair --range=orders:0:0 --range=payments:0:0 --abort --execute --backup=saved.jsonl"
	bothFlags = "--include deleted --include unknown"
)

// onHangingCommit runs a test on a commit that hangs in some parts, with the record "hung" at offset 0.
func onHangingCommit(t *testing.T, version int, parts []string, test func(*numbered)) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, version, harness.Fragile, "orders", "payments")
		n.writeTo("hung", parts...)
		n.EndOffline(n.producer, kgo.TryCommit)
		n.restartProducer()
		test(n)
	})
}

func onUnknownCommit(t *testing.T, version int, test func(*numbered)) {
	onHangingCommit(t, version, []string{"orders", "payments"}, func(n *numbered) {
		compactStateLog(n.Site)
		test(n)
	})
}

func (n *numbered) mustShowBoth() {
	n.T.Helper()
	mustShow(n.Site, "orders", 0, "hung")
	mustShow(n.Site, "payments", 0, "hung")
	n.Command(0, checkHang, "Nothing to repair")
}

func TestTheSameSelectionCorrectsAllThatItAborted(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.MustLack(n.Command(0, repairHang+" --abort", isComplete), "Delivered")
		n.Command(0, checkHang, "Nothing to repair")
		n.Command(0, checkHang+" --commit", "Outcome: unknown", "Stated: The records in payments-0")
		correction := n.executing(checkHang + " --commit")
		n.Command(0, correction, isComplete)
		n.Command(0, correction, "Nothing to repair")
		n.mustShowBoth()
	})
}

func TestAPartialCorrectionNamesTheRest(t *testing.T) {
	for selection, status := range map[string]int{
		"--range=orders:0:0":                            1,
		"--range=orders:0:0-0":                          0,
		"--topic=orders --partition=0 --start-offset=0": 1,
	} {
		for _, version := range []int{1, 2} {
			onUnknownCommit(t, version, func(n *numbered) {
				n.Command(0, abortBoth)
				n.Command(0, "repair --commit "+selection)
				output := n.Command(status, n.executing("repair --commit "+selection), "Delivered: orders-0 at offset 0.", "--range=payments:0:0-0 --commit")
				n.MustLack(output, isComplete)
				mustShow(n.Site, "payments", 0)
				n.Command(0, n.executing(only(n.Site, n.Command(1, checkHang), "--commit")), isComplete)
				n.mustShowBoth()
			})
		}
	}
}

func TestACorrectionWithoutARangeAsksForOne(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.Command(0, abortBoth)
		n.Command(0, n.executing("repair --transactional-id=roll-0 --commit"), "Nothing to repair")
		n.Command(1, n.executing("repair --transactional-id=app --commit"), "--range=orders:0:0", "--range=payments:0:0")
		n.Command(0, n.executing(checkHang+" --commit"), isComplete)
		n.Command(0, n.executing("repair --transactional-id=app --commit"), "Nothing to repair")
	})
}

func TestAnAnswerOnEndedRecordsCanBeCorrected(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.writeTo("next", n.topics...)
		n.End(n.producer, kgo.TryAbort)
		time.Sleep(time.Second)
		n.Command(0, n.executing(only(n.Site, n.Command(1, checkHang), "--abort")), isComplete)
		n.Command(1, n.executing("repair --range=orders:0:0 --commit"), "--range=payments:0:0-0 --commit")
		n.Command(0, n.executing(only(n.Site, n.Command(1, checkHang), "--commit")), isComplete)
		n.mustShowBoth()
	})
}

func TestARestoreOfOneTopicLeavesTheOtherInDoubt(t *testing.T) {
	for _, version := range []int{1, 2} {
		onUnknownCommit(t, version, func(n *numbered) {
			n.Command(0, abortBoth)
			n.Command(0, restoreAll+" --include=unknown --source-topic=orders", "Delivered: orders-0", "Not checked: payments-0")
			n.Command(0, n.executing(only(n.Site, n.Command(1, checkHang), "--accept-loss")), isComplete)
			n.Command(0, checkHang, "Nothing to repair")
			n.Command(0, n.executing(checkHang+" --commit"), "Nothing to repair")
			mustShow(n.Site, "payments", 0)
		})
	}
}

func TestOppositeAnswersOnOneTransactionAreNotComplete(t *testing.T) {
	commit, abort := "repair --range=orders:0:0 --commit", "repair --range=payments:0:0 --abort"
	for _, lines := range [][2]string{{commit, abort}, {abort, commit}} {
		onUnknownCommit(t, 2, func(n *numbered) {
			n.Command(1, n.executing(lines[0]), "Wrote the")
			n.MustLack(n.Command(1, n.executing(lines[1]), "--range=payments:0:0-0 --commit"), isComplete)
			n.Command(0, n.executing(only(n.Site, n.Command(1, checkHang), "--commit")), isComplete)
			n.mustShowBoth()
		})
	}
}

func TestOppositeAnswersOnTwoTransactionsAreRight(t *testing.T) {
	for _, version := range []int{1, 2} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, version, harness.Fragile, "orders", "payments")
			n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("orders", 0, "paid"))
			n.LeaveOpen(n.producer, kgo.TryAbort, harness.Record("payments", 0, "withdrawn"))
			n.restartProducer()
			compactStateLog(n.Site)
			n.Command(0, n.executing("repair --topic=payments --abort"))
			output := n.Command(0, n.executing("repair --topic=orders --commit"))
			if version == 1 { // one transaction would look the same, so the plan asks once more
				output = n.Command(0, n.executing(only(n.Site, n.Command(0, checkHang), "--abort")))
			}
			if !strings.Contains(output, isComplete) {
				t.Errorf("version %d:\n%s", version, output)
			}
			n.Command(0, checkHang, "Nothing to repair")
		})
	}
}

func TestAnAbortAfterSomeCopiesNamesTheOthers(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
		compactStateLog(s)
		s.Command(0, "repair --all --save --backup=saved.jsonl")
		s.Command(0, restoreAll+" --include=open --include=unknown --to=0")
		s.Command(0, checkHang+" --commit", "already delivered copies")
		s.MustLack(s.Command(1, repairHang+" --abort", "--range=orders:0:1-1 --commit"), isComplete)
		s.Command(0, only(s, s.Command(1, checkHang), "--commit")+" --execute --backup=rest.jsonl", isComplete)
		mustShow(s, "orders", 0, "1", "2")
	})
}

func TestSupersededRecordsDoNotLookLikeAWrongAbort(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.Configure("orders", "cleanup.policy", "compact")
		n.Command(0, abortBoth)
		n.Must(n.Client.ProduceSync(n.T.Context(), harness.Keyed("hung", "newer")).FirstErr())
		n.Command(0, n.executing(checkHang+" --commit"), isComplete)
		n.Command(0, checkHang, "Nothing to repair")
		n.Command(0, n.executing("repair --all --commit"), "Nothing to repair")
		mustShow(n.Site, "orders", 0, "newer")
		compact(n.Site)
		n.MustLack(n.Command(0, checkHang)+n.Command(0, "repair --range=payments:0:0"), "restore")
	})
}

func TestACorrectionAfterAPurgeLeadsToTheBackup(t *testing.T) {
	for _, purged := range []string{"orders", "payments"} {
		onUnknownCommit(t, 2, func(n *numbered) {
			n.Command(0, abortBoth)
			deleteBefore(n.Site, purged, -1)
			n.Command(0, checkHang, "Nothing to repair")
			output := n.Command(1, n.executing(checkHang+" --commit"), purged+"-0 at offset 0 cannot be judged", bothFlags)
			n.MustLack(n.Command(1, n.executing(checkHang+" --commit"), bothFlags), "Nothing to repair")
			output += n.Command(0, "restore --backup=saved.jsonl --include=unknown", "need both --include deleted and --include unknown")
			n.MustLack(output, "nothing more is needed")
			n.Command(0, restoreAll+" "+bothFlags)
			n.mustShowBoth()
		})
	}
}

func TestACorrectionNamesRecordsThatCompactionHasRemoved(t *testing.T) {
	for _, version := range []int{1, 2} {
		onUnknownCommit(t, version, func(n *numbered) {
			n.Command(0, abortBoth)
			compact(n.Site)
			const check = "repair --range=payments:0:0"
			n.Command(0, check+" --commit", bothFlags)
			n.MustLack(n.Command(1, n.executing(check+" --commit"), "orders-0 at offset 0", bothFlags), isComplete)
			n.Command(0, check, "orders-0 at offset 0", bothFlags)
		})
	}
}

func TestACommitWithoutARangeIgnoresAProvenAbort(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryAbort, harness.Keyed("a", "1"))
		s.Command(0, repairAll)
		s.Command(0, "repair --all --commit --execute --backup=second.jsonl", "Nothing to repair")
	})
}

func TestHalfOfAVersion2TransactionStaysInDoubt(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
		abortNext(s, writer)
		compactStateLog(s)
		s.Command(0, "repair --range=orders:0:0-1 --abort --execute --backup=first.jsonl")
		s.Command(0, "repair --range=orders:0:0-0 --commit --execute --backup=second.jsonl")
		s.Command(1, checkHang, "--range=orders:0:1-1 --commit")
	})
}

func TestACorrectionSparesALaterTransactionUnderTheSameMarker(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
		n.LeaveOpen(n.producer, kgo.TryAbort, harness.Record("payments", 0, "withdrawn"))
		n.restartProducer()
		compactStateLog(n.Site)
		n.Command(0, abortBoth)
		n.Command(0, n.executing(checkHang+" --commit"), isComplete)
		n.mustShowBoth()
	})
}

func TestAnAcceptedLossOutlastsAPurge(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.Command(0, abortBoth)
		n.Command(0, n.executing("repair --range=payments:0:0-0 --accept-loss"))
		deleteBefore(n.Site, "payments", -1)
		n.Command(0, n.executing(checkHang+" --commit"), isComplete)
	})
}
