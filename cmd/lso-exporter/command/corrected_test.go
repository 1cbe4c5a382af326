package command

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These tests cover an operator who has answered --abort, and later learns of the commit.

const (
	abortBoth = "repair --range=orders:0:0 --range=payments:0:0 --abort --execute --backup=saved.jsonl"
	bothFlags = "--include deleted --include unknown"
)

// onHangingCommit runs a test on a commit that hangs in some parts, with the record "hung" at offset 0.
func onHangingCommit(t *testing.T, version int, parts []string, test func(*numbered)) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, version, fragile, "orders", "payments")
		n.writeTo("hung", parts...)
		n.endOffline(n.producer, kgo.TryCommit)
		n.restartProducer()
		test(n)
	})
}

func onUnknownCommit(t *testing.T, version int, test func(*numbered)) {
	onHangingCommit(t, version, []string{"orders", "payments"}, func(n *numbered) {
		n.compactStateLog()
		test(n)
	})
}

func (n *numbered) mustShowBoth() {
	n.t.Helper()
	n.mustShow("orders", 0, "hung")
	n.mustShow("payments", 0, "hung")
	n.command(0, checkHang, "Nothing to repair")
}

func TestTheSameSelectionCorrectsAllThatItAborted(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.mustLack(n.command(0, repairHang+" --abort", isComplete), "Delivered")
		n.command(0, checkHang, "Nothing to repair")
		n.command(0, checkHang+" --commit", "Outcome: unknown", "Stated: The records in payments-0")
		correction := n.executing(checkHang + " --commit")
		n.command(0, correction, isComplete)
		n.command(0, correction, "Nothing to repair")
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
				n.command(0, abortBoth)
				n.command(0, "repair --commit "+selection)
				output := n.command(status, n.executing("repair --commit "+selection), "Delivered: orders-0 at offset 0.", "--range=payments:0:0-0 --commit")
				n.mustLack(output, isComplete)
				n.mustShow("payments", 0)
				n.command(0, n.executing(n.only(n.command(1, checkHang), "--commit")), isComplete)
				n.mustShowBoth()
			})
		}
	}
}

func TestACorrectionWithoutARangeAsksForOne(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.command(0, abortBoth)
		n.command(0, n.executing("repair --transactional-id=roll-0 --commit"), "Nothing to repair")
		n.command(1, n.executing("repair --transactional-id=app --commit"), "--range=orders:0:0", "--range=payments:0:0")
		n.command(0, n.executing(checkHang+" --commit"), isComplete)
		n.command(0, n.executing("repair --transactional-id=app --commit"), "Nothing to repair")
	})
}

func TestAnAnswerOnEndedRecordsCanBeCorrected(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.writeTo("next", n.topics...)
		n.end(n.producer, kgo.TryAbort)
		time.Sleep(time.Second)
		n.command(0, n.executing(n.only(n.command(1, checkHang), "--abort")), isComplete)
		n.command(1, n.executing("repair --range=orders:0:0 --commit"), "--range=payments:0:0-0 --commit")
		n.command(0, n.executing(n.only(n.command(1, checkHang), "--commit")), isComplete)
		n.mustShowBoth()
	})
}

func TestARestoreOfOneTopicLeavesTheOtherInDoubt(t *testing.T) {
	for _, version := range []int{1, 2} {
		onUnknownCommit(t, version, func(n *numbered) {
			n.command(0, abortBoth)
			n.command(0, restoreAll+" --include=unknown --source-topic=orders", "Delivered: orders-0", "Not checked: payments-0")
			n.command(0, n.executing(n.only(n.command(1, checkHang), "--accept-loss")), isComplete)
			n.command(0, checkHang, "Nothing to repair")
			n.command(0, n.executing(checkHang+" --commit"), "Nothing to repair")
			n.mustShow("payments", 0)
		})
	}
}

func TestOppositeAnswersOnOneTransactionAreNotComplete(t *testing.T) {
	commit, abort := "repair --range=orders:0:0 --commit", "repair --range=payments:0:0 --abort"
	for _, lines := range [][2]string{{commit, abort}, {abort, commit}} {
		onUnknownCommit(t, 2, func(n *numbered) {
			n.command(1, n.executing(lines[0]), "Wrote the")
			n.mustLack(n.command(1, n.executing(lines[1]), "--range=payments:0:0-0 --commit"), isComplete)
			n.command(0, n.executing(n.only(n.command(1, checkHang), "--commit")), isComplete)
			n.mustShowBoth()
		})
	}
}

func TestOppositeAnswersOnTwoTransactionsAreRight(t *testing.T) {
	for _, version := range []int{1, 2} {
		inDirectory(t, func(t *testing.T) {
			n := newNumbered(t, version, fragile, "orders", "payments")
			n.leaveOpen(n.producer, kgo.TryCommit, record("orders", 0, "paid"))
			n.leaveOpen(n.producer, kgo.TryAbort, record("payments", 0, "withdrawn"))
			n.restartProducer()
			n.compactStateLog()
			n.command(0, n.executing("repair --topic=payments --abort"))
			output := n.command(0, n.executing("repair --topic=orders --commit"))
			if version == 1 { // one transaction would look the same, so the plan asks once more
				output = n.command(0, n.executing(n.only(n.command(0, checkHang), "--abort")))
			}
			if !strings.Contains(output, isComplete) {
				t.Errorf("version %d:\n%s", version, output)
			}
			n.command(0, checkHang, "Nothing to repair")
		})
	}
}

func TestAnAbortAfterSomeCopiesNamesTheOthers(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"), keyed("b", "2"))
		s.compactStateLog()
		s.command(0, "repair --all --save --backup=saved.jsonl")
		s.command(0, restoreAll+" --include=open --include=unknown --to=0")
		s.command(0, checkHang+" --commit", "already delivered copies")
		s.mustLack(s.command(1, repairHang+" --abort", "--range=orders:0:1-1 --commit"), isComplete)
		s.command(0, s.only(s.command(1, checkHang), "--commit")+" --execute --backup=rest.jsonl", isComplete)
		s.mustShow("orders", 0, "1", "2")
	})
}

func TestSupersededRecordsDoNotLookLikeAWrongAbort(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.configure("orders", "cleanup.policy", "compact")
		n.command(0, abortBoth)
		n.must(n.client.ProduceSync(n.t.Context(), keyed("hung", "newer")).FirstErr())
		n.command(0, n.executing(checkHang+" --commit"), isComplete)
		n.command(0, checkHang, "Nothing to repair")
		n.command(0, n.executing("repair --all --commit"), "Nothing to repair")
		n.mustShow("orders", 0, "newer")
		n.compact()
		n.mustLack(n.command(0, checkHang)+n.command(0, "repair --range=payments:0:0"), "restore")
	})
}

func TestACorrectionAfterAPurgeLeadsToTheBackup(t *testing.T) {
	for _, purged := range []string{"orders", "payments"} {
		onUnknownCommit(t, 2, func(n *numbered) {
			n.command(0, abortBoth)
			n.deleteBefore(purged, -1)
			n.command(0, checkHang, "Nothing to repair")
			output := n.command(1, n.executing(checkHang+" --commit"), purged+"-0 at offset 0 cannot be judged", bothFlags)
			n.mustLack(n.command(1, n.executing(checkHang+" --commit"), bothFlags), "Nothing to repair")
			output += n.command(0, "restore --backup=saved.jsonl --include=unknown", "need both --include deleted and --include unknown")
			n.mustLack(output, "nothing more is needed")
			n.command(0, restoreAll+" "+bothFlags)
			n.mustShowBoth()
		})
	}
}

func TestACorrectionNamesRecordsThatCompactionHasRemoved(t *testing.T) {
	for _, version := range []int{1, 2} {
		onUnknownCommit(t, version, func(n *numbered) {
			n.command(0, abortBoth)
			n.compact()
			const check = "repair --range=payments:0:0"
			n.command(0, check+" --commit", bothFlags)
			n.mustLack(n.command(1, n.executing(check+" --commit"), "orders-0 at offset 0", bothFlags), isComplete)
			n.command(0, check, "orders-0 at offset 0", bothFlags)
		})
	}
}

func TestACommitWithoutARangeIgnoresAProvenAbort(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryAbort, keyed("a", "1"))
		s.command(0, repairAll)
		s.command(0, "repair --all --commit --execute --backup=second.jsonl", "Nothing to repair")
	})
}

func TestHalfOfAVersion2TransactionStaysInDoubt(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"), keyed("b", "2"))
		s.abortNext(writer)
		s.compactStateLog()
		s.command(0, "repair --range=orders:0:0-1 --abort --execute --backup=first.jsonl")
		s.command(0, "repair --range=orders:0:0-0 --commit --execute --backup=second.jsonl")
		s.command(1, checkHang, "--range=orders:0:1-1 --commit")
	})
}

func TestACorrectionSparesALaterTransactionUnderTheSameMarker(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
		n.leaveOpen(n.producer, kgo.TryAbort, record("payments", 0, "withdrawn"))
		n.restartProducer()
		n.compactStateLog()
		n.command(0, abortBoth)
		n.command(0, n.executing(checkHang+" --commit"), isComplete)
		n.mustShowBoth()
	})
}

func TestAnAcceptedLossOutlastsAPurge(t *testing.T) {
	onUnknownCommit(t, 2, func(n *numbered) {
		n.command(0, abortBoth)
		n.command(0, n.executing("repair --range=payments:0:0-0 --accept-loss"))
		n.deleteBefore("payments", -1)
		n.command(0, n.executing(checkHang+" --commit"), isComplete)
	})
}
