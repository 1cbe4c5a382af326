package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each test here covers a condition without which a command would lose, duplicate or expose a record,
// or report a false success.

// onOrders runs a test on a cluster with the fragile topic "orders".
func onOrders(t *testing.T, test func(*site)) {
	inDirectory(t, func(t *testing.T) { test(newOrders(t)) })
}

// editBackup replaces text in saved.jsonl, in a version without checksums.
func (s *site) editBackup(old, replacement string) {
	s.t.Helper()
	content := string(s.unchecked())
	if !strings.Contains(content, old) {
		s.t.Fatalf("%s is not in %s", old, content)
	}
	s.must(os.WriteFile("saved.jsonl", []byte(strings.ReplaceAll(content, old, replacement)), 0o600))
}

func TestARangeRepairsOnlyItsOwnHang(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("first"), kgo.TryCommit, keyed("a", "1"))
		s.leaveOpen(s.writer("second"), kgo.TryCommit, keyed("b", "2"))
		s.command(1, "repair --range=orders:0:0 --producer-id=77", "exclude its transaction")
		s.command(1, "repair --range=orders:0:0 --topic=__consumer_offsets", "exclude its transaction")
		s.command(0, "repair --range=orders:0:0 --execute --backup=saved.jsonl")
		s.mustShow("orders", 0, "1")
	})
}

func TestANamedLiveTransactionIsNoSuccess(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("first"), kgo.TryCommit, keyed("a", "1"))
		s.live(keyed("b", "2"))
		s.command(1, "repair --topic=orders --range=orders:0:1", "is still open")
	})
}

func TestAnExpiredIDSelectsOnlyItsOwnHang(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragileWith(t, "", map[string]string{"transactional.id.expiration.ms": "60000", "transaction.remove.expired.transaction.cleanup.interval.ms": "10000"})
		s.create("orders", fragile)
		s.leaveOpen(s.writer("first"), kgo.TryCommit, keyed("a", "1"))
		s.leaveOpen(s.writer("second"), kgo.TryCommit, keyed("b", "2"))
		time.Sleep(2 * time.Minute)
		s.command(0, "repair --transactional-id=first --execute --backup=saved.jsonl")
		s.mustShow("orders", 0, "1")
		s.abortByHand("orders")
		s.compactStateLog() // nothing names the ID now, so the records can be its own
		s.command(1, "repair --transactional-id=second --since=1h", "offsets 1 to 1 got the marker ABORT")
	})
}

func TestARangeLeadsToItsTransactionsOtherPartitions(t *testing.T) {
	for _, selection := range []string{"--range=orders:0:2-2", "--range=orders:0:2 --range=payments:0:3"} {
		inDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, fragile, "orders", "payments")
			future := record("payments", 0, "from a producer with a wrong clock")
			future.Timestamp = time.Now().Add(30 * time.Minute)
			n.must(n.client.ProduceSync(t.Context(), future).FirstErr())
			n.committed[string(future.Value)] = true
			n.loseCommit(time.Second, 1)
			time.Sleep(time.Second)
			n.command(0, "repair --topic=orders "+selection, "outside the selection were not checked")
			n.command(0, n.executing("repair "+selection))
			n.mustBeWhole()
		})
	}
}

func TestAcceptLossGivesUpOnlyTheSelection(t *testing.T) {
	for _, selection := range []string{"--producer-id=0", "--topic=orders --partition=0 --start-offset=0", "--range=orders:0:0"} {
		onOrders(t, func(s *site) {
			s.leaveOpen(s.writer("first"), kgo.TryCommit, keyed("a", "1"))
			s.lose(keyed("b", "2"))
			s.command(0, "repair --proof=saved.jsonl --accept-loss --execute --backup=lost.jsonl "+selection)
			s.command(0, repairAll)
			s.mustShow("orders", 0, "2")
		})
	}
}

func TestNoStatementCopiesRecordsWithACommitMarker(t *testing.T) {
	onOrders(t, func(s *site) {
		s.quickHang(s.writerOf("app", 1), time.Second, kgo.TryAbort, kgo.TryCommit, func() {})
		time.Sleep(time.Second)
		if plan := s.command(1, "repair --range=orders:0:2", "got the marker COMMIT, and their outcome is unknown"); strings.Contains(plan, "--commit") {
			s.t.Errorf("the plan offers a delivery:\n%s", plan)
		}
		s.command(1, "repair --range=orders:0:2-2 --abort", "are aborted, but got a COMMIT marker")
		s.command(0, "repair --range=orders:0:2-2 --commit --execute --backup=saved.jsonl")
		s.mustShow("orders", 0, "next", "hung", "next")
	})
}

func TestNoMarkerIsWrittenWithABackupOfOtherRecords(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"))
		for old, replacement := range map[string]string{
			`"MQ=="`: `"Mg=="`, `"committed"`: `"unknown"`, `"cluster_id":"`: `"cluster_id":"x`, `"topic_id":"`: `"topic_id":"x`, `"version":3`: `"version":1`,
		} {
			s.command(0, "repair --all --save --backup saved.jsonl")
			s.editBackup(old, replacement)
			s.command(1, repairAll, "no marker was written")
			s.must(os.Remove("saved.jsonl"))
		}
		s.mustShow("orders", 0)
	})
}

func TestABackupThatChangesDuringARestoreIsNotDelivered(t *testing.T) {
	onOrders(t, func(s *site) {
		s.lose(keyed("a", "1"))
		s.must(os.WriteFile("saved.jsonl", s.unchecked(), 0o600))
		status, output, _ := s.interrupt(restoreAll, func(key kmsg.Key) bool { return key == kmsg.InitProducerID }, func(func()) { s.editBackup(`"MQ=="`, `"Mg=="`) })
		if status != 1 {
			s.t.Errorf("status %d\n%s", status, output)
		}
		s.mustShow("orders", 0)
	})
}

func TestProofThatContradictsABackupStopsItsRestore(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryAbort, keyed("a", "withdrawn"))
		s.command(0, "repair --all --save --backup proof.jsonl")
		s.command(0, repairAll)
		s.editBackup(`"aborted"`, `"committed"`)
		s.command(1, restoreAll+" --proof proof.jsonl", "contradicts the backup")
		s.mustShow("orders", 0)
	})
}

func TestARewriteYieldsToTheProducersCommit(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
		s.leaveOpen(writer, kgo.TryAbort, keyed("a", "withdrawn"))
		status, output, _ := s.interrupt(repairAll, func(key kmsg.Key) bool { return key == kmsg.WriteTxnMarkers }, func(func()) {
			s.transact(writer, kgo.TryCommit)
			time.Sleep(time.Second)
		})
		if status != 1 {
			s.t.Errorf("status %d\n%s", status, output)
		}
		s.mustShow("orders", 0, "1", "withdrawn", "next")
	})
}

func TestARestoreWaitsForANewerValueThatAppearsMeanwhile(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		s.lose(keyed("a", "1"))
		s.interrupt(restoreAll, func(key kmsg.Key) bool { return key == kmsg.InitProducerID }, func(func()) {
			writer := s.live(keyed("a", "withdrawn"))
			time.AfterFunc(5*time.Second, func() { s.end(writer, kgo.TryAbort) })
		})
		time.Sleep(10 * time.Second)
		s.mustShow("orders", 0, "1")
	})
}

func TestACopyInAnotherTopicDeliversNoOriginal(t *testing.T) {
	onOrders(t, func(s *site) {
		s.create("mirror", fragile)
		s.commitAs("other", keyed("c", "0")) // the topics' offsets differ
		mirrored := keyed("a", "1")
		s.lose(mirrored, keyed("b", "2"))
		s.must(s.client.ProduceSync(s.t.Context(), &kgo.Record{Topic: "mirror", Key: mirrored.Key, Value: mirrored.Value, Timestamp: mirrored.Timestamp}).FirstErr())
		s.command(1, restoreAll+" --topic=mirror", "skipped as unverified")
		s.mustShow("mirror", 0, "1", "2")
		s.command(0, repairAll)
		s.mustShow("orders", 0, "0", "1", "2")
	})
}

// The marker that follows the saved offsets is then another transaction's.
func TestARestoreNoticesThatItsOriginalsWereTruncated(t *testing.T) {
	for name, later := range map[string]int{"an empty log": 0, "a marker at the last offset": 1, "a later epoch at the last offset": 2} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, []int32{2, 3}, "orders")
				n.must(n.cluster.Stop(3))
				n.write(2)
				n.during(time.Second, func() { n.finish(kgo.TryCommit) })
				n.command(0, "repair --all --save --backup saved.jsonl")
				n.must(n.cluster.Stop(2))
				n.electUncleanly()
				n.must(n.cluster.Start(2))
				n.write(later)
				n.finish(kgo.TryCommit)
				time.Sleep(5 * time.Second)
				n.command(1, restoreAll, "re-created or truncated")
				n.command(0, restoreAll+" --include=recreated")
				n.mustBeWhole()
			})
		})
	}
}

// The next marker after the compacted ones is an ABORT marker, but consumers have received the record.
func TestACompactedMarkerIsNotTakenForALaterOne(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("roll", "1"))
		s.command(0, repairAll)
		s.transact(writer, kgo.TryAbort)
		s.configure("orders", "delete.retention.ms", "1")
		s.compact()
		s.compact()
		s.command(1, restoreAll+" --include=superseded", "already visible")
		s.forgetRestores()
		s.command(1, restoreAll+" --include=superseded", "their marker are deleted")
	})
}

func TestDeletingATopicLosesItsUndeliveredRecords(t *testing.T) {
	onOrders(t, func(s *site) {
		e := s.loseAfterPage(2)
		e.awaitUndelivered()
		_, err := s.admin.DeleteTopics(s.t.Context(), "orders")
		s.must(err)
		time.Sleep(2 * time.Minute)
		e.awaitText("/api/v1/incidents", `"result":"records_deleted"`)
	})
}

func TestAStatementIsNotRecordedWithoutItsCopies(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, fragile, "orders", "payments")
		n.loseCommit(time.Second, 1)
		n.configure("payments", "cleanup.policy", "compact") // it rejects the copy, which has no key
		time.Sleep(time.Second)
		n.command(1, n.executing(n.only(n.command(1, "repair --range=orders:0:2-2", "payments-0"), "--commit")), "would reject")
		n.command(1, "repair --range=payments:0:2-2", "outcome is unknown")
	})
}

func TestAChoiceForAHangStatesNothingAboutEndedRecords(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, fragile, "orders")
		n.loseCommit(time.Second, 1)
		n.leaveOpen(n.producer, kgo.TryCommit, keyed("a", "hung"))
		n.command(1, n.executing("repair --transactional-id=app --range=orders:0:2 --commit --producer-stopped"), "offsets 2 to 2")
		n.mustShow("orders", 0, "orders-1", "hung")
	})
}

func TestABackupHasEveryOffsetCommit(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writerOf("app", 1)
		for offset := range int64(2) { // both have the sequence number 0
			s.process(writer, offset)
			s.endOffline(writer, kgo.TryCommit)
		}
		s.command(0, "repair --topic=__consumer_offsets --save --backup=saved.jsonl", "saved.jsonl: 2")
	})
}

func TestRecordsThatAreDeletedDuringASaveFailIt(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.live(keyed("a", "1"))
		s.must(writer.ProduceSync(s.t.Context(), keyed("b", "2")).FirstErr())
		s.endOffline(writer, kgo.TryCommit)
		saving := func(key kmsg.Key) bool {
			partial, _ := filepath.Glob("saved.jsonl.partial*")
			return key == kmsg.Fetch && len(partial) > 0
		}
		status, output, _ := s.interrupt(repairAll, saving, func(func()) { s.deleteBefore("orders", 1) })
		if status != 1 || !strings.Contains(output, "retention deleted records during the read") {
			s.t.Errorf("status %d\n%s", status, output)
		}
	})
}

func TestUnreplicatedRecordsFailASave(t *testing.T) {
	for _, file := range []string{"saved.jsonl", "-"} {
		inDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, []int32{2, 3}, "orders")
			n.write(1)
			n.must(n.cluster.Kill(3)) // it stays in the ISR for some seconds
			n.producer.Produce(t.Context(), keyed("a", "above the high watermark"), nil)
			time.Sleep(100 * time.Millisecond)
			n.command(1, "repair --topic=orders --save --backup="+file, "not replicated yet")
		})
	}
}

func TestAStatementWaitsForEvidenceThatFailedToBeRead(t *testing.T) {
	onOrders(t, func(s *site) {
		s.quickHang(s.writer("app"), time.Second, kgo.TryAbort, kgo.TryAbort, func() {})
		time.Sleep(time.Second)
		s.must(s.cluster.Stop(1)) // it has the coordinators' log
		s.command(1, "repair --range=orders:0:2-2 --commit", "the evidence could not be read")
	})
}

func TestAnotherProducersRecordDoesNotStandInForDeletedOnes(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.live(keyed("a", "1"))
		s.commitAs("other", keyed("b", "2"))
		s.must(writer.ProduceSync(s.t.Context(), keyed("c", "3")).FirstErr())
		s.endOffline(writer, kgo.TryCommit)
		s.command(0, "repair --all --save --backup=proof.jsonl")
		s.abortByHand("orders")
		s.command(0, "restore --backup=proof.jsonl --to=0 --execute") // its intent spans all three offsets
		s.compact()
		s.command(1, repairAll, "Kafka has deleted them since")
	})
}

func TestCopiesFromAnotherTopicDeliverNoOriginal(t *testing.T) {
	onOrders(t, func(s *site) {
		s.create("payments", fragile)
		s.lose(keyed("a", "1"), record("payments", 0, "at the same offset"))
		s.abortByHand("payments")
		s.command(0, restoreAll+" --source-topic=payments --topic=orders")
		s.command(0, repairAll)
		s.mustShow("orders", 0, "at the same offset", "1")
	})
}

func TestCopiesThatHangAreNotDelivered(t *testing.T) {
	onOrders(t, func(s *site) {
		s.lose(keyed("a", "1"))
		s.interrupt(restoreAll, atCommit(), func(func()) { s.must(s.cluster.Stop(2)) })
		s.must(s.cluster.Start(2))
		time.Sleep(10 * time.Second)
		s.command(0, "restore --backup=saved.jsonl", "a copy is in an open transaction")
	})
}

func TestContradictoryFlagsWriteNothing(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"))
		for line, text := range map[string]string{
			"repair --all --execute":                "--execute needs --backup",
			"repair --execute --backup=saved.jsonl": "select the transactions",
			repairAll + " --topic=payments":         "select the transactions",
			repairAll + " --commit --abort":         "mutually exclusive",
			repairAll + " --commit --rewrite":       "mutually exclusive",
			repairAll + " --commit --accept-loss":   "--accept-loss ends no transaction",
			repairAll + " --commit --since=1h":      "need exact records",
			repairAll + " --save":                   "--save writes no marker",
			repairAll + " --start-offset=0":         "--start-offset needs --topic and --partition",
		} {
			s.command(2, line, text)
		}
		s.mustShow("orders", 0)
	})
}

func TestABackupForOneMarkerDoesNotServeTheOther(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writerOf("app", 1), kgo.TryCommit, keyed("a", "1"))
		s.compactStateLog()
		s.interrupt(repairAll+" --producer-stopped --abort", afterBackup, func(kill func()) { kill() })
		s.mustRefuse(repairAll+" --producer-stopped --commit", "", "never overwritten")
	})
}

func TestOffsetCommitsThatEndDuringASaveFailIt(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.process(writer, 1)
		saving := func(kmsg.Key) bool {
			partial, _ := filepath.Glob("saved.jsonl.partial*")
			return len(partial) > 0
		}
		s.commandWith(1, "repair --topic=__consumer_offsets --save --backup=saved.jsonl", saving, func() {
			s.end(writer, kgo.TryCommit)
			time.Sleep(time.Second)
		}, "the transaction changed")
	})
}

// The proof could contradict the backup.
func TestARestoreWaitsForProofThatCannotBeRead(t *testing.T) {
	onOrders(t, func(s *site) {
		s.lose(keyed("a", "1"))
		s.mustRefuse(restoreAll+" --proof=http://127.0.0.1:1", "", "127.0.0.1:1")
	})
}
