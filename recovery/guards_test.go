package recovery_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// Each test here covers a condition without which a command would lose, duplicate or expose a record,
// or report a false success.

// onOrders runs a test on a cluster with the fragile topic "orders".
func onOrders(t *testing.T, test func(*harness.Site)) {
	harness.InDirectory(t, func(t *testing.T) { test(harness.NewOrders(t)) })
}

// editBackup replaces text in saved.jsonl, in a version without checksums.
func editBackup(s *harness.Site, old, replacement string) {
	s.T.Helper()
	content := string(unchecked(s))
	if !strings.Contains(content, old) {
		s.T.Fatalf("%s is not in %s", old, content)
	}
	s.Must(os.WriteFile("saved.jsonl", []byte(strings.ReplaceAll(content, old, replacement)), 0o600))
}

func TestARangeRepairsOnlyItsOwnHang(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("first"), kgo.TryCommit, harness.Keyed("a", "1"))
		s.LeaveOpen(s.Writer("second"), kgo.TryCommit, harness.Keyed("b", "2"))
		s.Command(1, "repair --range=orders:0:0 --producer-id=77", "exclude its transaction")
		s.Command(1, "repair --range=orders:0:0 --topic=__consumer_offsets", "exclude its transaction")
		s.Command(0, "repair --range=orders:0:0 --execute --backup=saved.jsonl")
		mustShow(s, "orders", 0, "1")
	})
}

func TestANamedLiveTransactionIsNoSuccess(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("first"), kgo.TryCommit, harness.Keyed("a", "1"))
		liveWriter(s, harness.Keyed("b", "2"))
		s.Command(1, "repair --topic=orders --range=orders:0:1", "is still open")
	})
}

func TestAnExpiredIDSelectsOnlyItsOwnHang(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragileWith(t, "", map[string]string{"transactional.id.expiration.ms": "60000", "transaction.remove.expired.transaction.cleanup.interval.ms": "10000"})
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("first"), kgo.TryCommit, harness.Keyed("a", "1"))
		s.LeaveOpen(s.Writer("second"), kgo.TryCommit, harness.Keyed("b", "2"))
		time.Sleep(2 * time.Minute)
		s.Command(0, "repair --transactional-id=first --execute --backup=saved.jsonl")
		mustShow(s, "orders", 0, "1")
		abortByHand(s, "orders")
		compactStateLog(s) // nothing names the ID now, so the records can be its own
		s.Command(1, "repair --transactional-id=second --since=1h", "offsets 1 to 1 got the marker ABORT")
	})
}

func TestARangeLeadsToItsTransactionsOtherPartitions(t *testing.T) {
	for _, selection := range []string{"--range=orders:0:2-2", "--range=orders:0:2 --range=payments:0:3"} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, harness.Fragile, "orders", "payments")
			future := harness.Record("payments", 0, "from a producer with a wrong clock")
			future.Timestamp = time.Now().Add(30 * time.Minute)
			n.Must(n.Client.ProduceSync(t.Context(), future).FirstErr())
			n.committed[string(future.Value)] = true
			n.loseCommit(time.Second, 1)
			time.Sleep(time.Second)
			n.Command(0, "repair --topic=orders "+selection, "outside the selection were not checked")
			n.Command(0, n.executing("repair "+selection))
			n.mustBeWhole()
		})
	}
}

func TestAcceptLossGivesUpOnlyTheSelection(t *testing.T) {
	for _, selection := range []string{"--producer-id=0", "--topic=orders --partition=0 --start-offset=0", "--range=orders:0:0"} {
		onOrders(t, func(s *harness.Site) {
			s.LeaveOpen(s.Writer("first"), kgo.TryCommit, harness.Keyed("a", "1"))
			lose(s, harness.Keyed("b", "2"))
			s.Command(0, "repair --proof=saved.jsonl --accept-loss --execute --backup=lost.jsonl "+selection)
			s.Command(0, repairAll)
			mustShow(s, "orders", 0, "2")
		})
	}
}

func TestNoStatementCopiesRecordsWithACommitMarker(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		quickHang(s, writerOf(s, "app", 1), time.Second, kgo.TryAbort, kgo.TryCommit, func() {})
		time.Sleep(time.Second)
		if plan := s.Command(1, "repair --range=orders:0:2", "got the marker COMMIT, and their outcome is unknown"); strings.Contains(plan, "--commit") {
			s.T.Errorf("the plan offers a delivery:\n%s", plan)
		}
		s.Command(1, "repair --range=orders:0:2-2 --abort", "are aborted, but got a COMMIT marker")
		s.Command(0, "repair --range=orders:0:2-2 --commit --execute --backup=saved.jsonl")
		mustShow(s, "orders", 0, "next", "hung", "next")
	})
}

func TestNoMarkerIsWrittenWithABackupOfOtherRecords(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		for old, replacement := range map[string]string{
			`"MQ=="`: `"Mg=="`, `"committed"`: `"unknown"`, `"cluster_id":"`: `"cluster_id":"x`, `"topic_id":"`: `"topic_id":"x`, `"version":3`: `"version":1`,
		} {
			s.Command(0, "repair --all --save --backup saved.jsonl")
			editBackup(s, old, replacement)
			s.Command(1, repairAll, "no marker was written")
			s.Must(os.Remove("saved.jsonl"))
		}
		mustShow(s, "orders", 0)
	})
}

func TestABackupThatChangesDuringARestoreIsNotDelivered(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		lose(s, harness.Keyed("a", "1"))
		s.Must(os.WriteFile("saved.jsonl", unchecked(s), 0o600))
		status, output, _ := interrupt(s, restoreAll, func(key kmsg.Key) bool { return key == kmsg.InitProducerID }, func(func()) { editBackup(s, `"MQ=="`, `"Mg=="`) })
		if status != 1 {
			s.T.Errorf("status %d\n%s", status, output)
		}
		mustShow(s, "orders", 0)
	})
}

func TestProofThatContradictsABackupStopsItsRestore(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryAbort, harness.Keyed("a", "withdrawn"))
		s.Command(0, "repair --all --save --backup proof.jsonl")
		s.Command(0, repairAll)
		editBackup(s, `"aborted"`, `"committed"`)
		s.Command(1, restoreAll+" --proof proof.jsonl", "contradicts the backup")
		mustShow(s, "orders", 0)
	})
}

func TestARewriteYieldsToTheProducersCommit(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
		s.LeaveOpen(writer, kgo.TryAbort, harness.Keyed("a", "withdrawn"))
		status, output, _ := interrupt(s, repairAll, func(key kmsg.Key) bool { return key == kmsg.WriteTxnMarkers }, func(func()) {
			transact(s, writer, kgo.TryCommit)
			time.Sleep(time.Second)
		})
		if status != 1 {
			s.T.Errorf("status %d\n%s", status, output)
		}
		mustShow(s, "orders", 0, "1", "withdrawn", "next")
	})
}

func TestARestoreWaitsForANewerValueThatAppearsMeanwhile(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		lose(s, harness.Keyed("a", "1"))
		interrupt(s, restoreAll, func(key kmsg.Key) bool { return key == kmsg.InitProducerID }, func(func()) {
			writer := liveWriter(s, harness.Keyed("a", "withdrawn"))
			time.AfterFunc(5*time.Second, func() { s.End(writer, kgo.TryAbort) })
		})
		time.Sleep(10 * time.Second)
		mustShow(s, "orders", 0, "1")
	})
}

func TestACopyInAnotherTopicDeliversNoOriginal(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.Create("mirror", harness.Fragile)
		s.CommitAs("other", harness.Keyed("c", "0")) // the topics' offsets differ
		mirrored := harness.Keyed("a", "1")
		lose(s, mirrored, harness.Keyed("b", "2"))
		s.Must(s.Client.ProduceSync(s.T.Context(), &kgo.Record{Topic: "mirror", Key: mirrored.Key, Value: mirrored.Value, Timestamp: mirrored.Timestamp}).FirstErr())
		s.Command(1, restoreAll+" --topic=mirror", "skipped as unverified")
		mustShow(s, "mirror", 0, "1", "2")
		s.Command(0, repairAll)
		mustShow(s, "orders", 0, "0", "1", "2")
	})
}

// The marker that follows the saved offsets is then another transaction's.
func TestARestoreNoticesThatItsOriginalsWereTruncated(t *testing.T) {
	for name, later := range map[string]int{"an empty log": 0, "a marker at the last offset": 1, "a later epoch at the last offset": 2} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, []int32{2, 3}, "orders")
				n.Must(n.Cluster.Stop(3))
				n.write(2)
				during(n.Site, time.Second, func() { n.finish(kgo.TryCommit) })
				n.Command(0, "repair --all --save --backup saved.jsonl")
				n.Must(n.Cluster.Stop(2))
				n.electUncleanly()
				n.Must(n.Cluster.Start(2))
				n.write(later)
				n.finish(kgo.TryCommit)
				time.Sleep(5 * time.Second)
				n.Command(1, restoreAll, "re-created or truncated")
				n.Command(0, restoreAll+" --include=recreated")
				n.mustBeWhole()
			})
		})
	}
}

// The next marker after the compacted ones is an ABORT marker, but consumers have received the record.
func TestACompactedMarkerIsNotTakenForALaterOne(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("roll", "1"))
		s.Command(0, repairAll)
		transact(s, writer, kgo.TryAbort)
		s.Configure("orders", "delete.retention.ms", "1")
		compact(s)
		compact(s)
		s.Command(1, restoreAll+" --include=superseded", "already visible")
		forgetRestores(s)
		s.Command(1, restoreAll+" --include=superseded", "their marker are deleted")
	})
}

func TestDeletingATopicLosesItsUndeliveredRecords(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		e := loseAfterPage(s, 2)
		awaitUndelivered(e)
		_, err := s.Admin.DeleteTopics(s.T.Context(), "orders")
		s.Must(err)
		time.Sleep(2 * time.Minute)
		e.AwaitText("/api/v1/incidents", `"result":"records_deleted"`)
	})
}

func TestAStatementIsNotRecordedWithoutItsCopies(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "orders", "payments")
		n.loseCommit(time.Second, 1)
		n.Configure("payments", "cleanup.policy", "compact") // it rejects the copy, which has no key
		time.Sleep(time.Second)
		n.Command(1, n.executing(only(n.Site, n.Command(1, "repair --range=orders:0:2-2", "payments-0"), "--commit")), "would reject")
		n.Command(1, "repair --range=payments:0:2-2", "outcome is unknown")
	})
}

func TestAChoiceForAHangStatesNothingAboutEndedRecords(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "orders")
		n.loseCommit(time.Second, 1)
		n.LeaveOpen(n.producer, kgo.TryCommit, harness.Keyed("a", "hung"))
		n.Command(1, n.executing("repair --transactional-id=app --range=orders:0:2 --commit --producer-stopped"), "offsets 2 to 2")
		mustShow(n.Site, "orders", 0, "orders-1", "hung")
	})
}

func TestABackupHasEveryOffsetCommit(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := writerOf(s, "app", 1)
		for offset := range int64(2) { // both have the sequence number 0
			processInput(s, writer, offset)
			s.EndOffline(writer, kgo.TryCommit)
		}
		s.Command(0, "repair --topic=__consumer_offsets --save --backup=saved.jsonl", "saved.jsonl: 2")
	})
}

func TestRecordsThatAreDeletedDuringASaveFailIt(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := liveWriter(s, harness.Keyed("a", "1"))
		s.Must(writer.ProduceSync(s.T.Context(), harness.Keyed("b", "2")).FirstErr())
		s.EndOffline(writer, kgo.TryCommit)
		saving := func(key kmsg.Key) bool {
			partial, _ := filepath.Glob("saved.jsonl.partial*")
			return key == kmsg.Fetch && len(partial) > 0
		}
		status, output, _ := interrupt(s, repairAll, saving, func(func()) { deleteBefore(s, "orders", 1) })
		if status != 1 || !strings.Contains(output, "retention deleted records during the read") {
			s.T.Errorf("status %d\n%s", status, output)
		}
	})
}

func TestUnreplicatedRecordsFailASave(t *testing.T) {
	for _, file := range []string{"saved.jsonl", "-"} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, []int32{2, 3}, "orders")
			n.write(1)
			n.Must(n.Cluster.Kill(3)) // it stays in the ISR for some seconds
			n.producer.Produce(t.Context(), harness.Keyed("a", "above the high watermark"), nil)
			time.Sleep(100 * time.Millisecond)
			n.Command(1, "repair --topic=orders --save --backup="+file, "not replicated yet")
		})
	}
}

func TestAStatementWaitsForEvidenceThatFailedToBeRead(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		quickHang(s, s.Writer("app"), time.Second, kgo.TryAbort, kgo.TryAbort, func() {})
		time.Sleep(time.Second)
		s.Must(s.Cluster.Stop(1)) // it has the coordinators' log
		s.Command(1, "repair --range=orders:0:2-2 --commit", "the evidence could not be read")
	})
}

func TestAnotherProducersRecordDoesNotStandInForDeletedOnes(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := liveWriter(s, harness.Keyed("a", "1"))
		s.CommitAs("other", harness.Keyed("b", "2"))
		s.Must(writer.ProduceSync(s.T.Context(), harness.Keyed("c", "3")).FirstErr())
		s.EndOffline(writer, kgo.TryCommit)
		s.Command(0, "repair --all --save --backup=proof.jsonl")
		abortByHand(s, "orders")
		s.Command(0, "restore --backup=proof.jsonl --to=0 --execute") // its intent spans all three offsets
		compact(s)
		s.Command(1, repairAll, "Kafka has deleted them since")
	})
}

func TestCopiesFromAnotherTopicDeliverNoOriginal(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.Create("payments", harness.Fragile)
		lose(s, harness.Keyed("a", "1"), harness.Record("payments", 0, "at the same offset"))
		abortByHand(s, "payments")
		s.Command(0, restoreAll+" --source-topic=payments --topic=orders")
		s.Command(0, repairAll)
		mustShow(s, "orders", 0, "at the same offset", "1")
	})
}

func TestCopiesThatHangAreNotDelivered(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		lose(s, harness.Keyed("a", "1"))
		interrupt(s, restoreAll, atCommit(), func(func()) { s.Must(s.Cluster.Stop(2)) })
		s.Must(s.Cluster.Start(2))
		time.Sleep(10 * time.Second)
		s.Command(0, "restore --backup=saved.jsonl", "a copy is in an open transaction")
	})
}

func TestContradictoryFlagsWriteNothing(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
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
			s.Command(2, line, text)
		}
		mustShow(s, "orders", 0)
	})
}

func TestABackupForOneMarkerDoesNotServeTheOther(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(writerOf(s, "app", 1), kgo.TryCommit, harness.Keyed("a", "1"))
		compactStateLog(s)
		interrupt(s, repairAll+" --producer-stopped --abort", afterBackup, func(kill func()) { kill() })
		mustRefuse(s, repairAll+" --producer-stopped --commit", "", "never overwritten")
	})
}

func TestOffsetCommitsThatEndDuringASaveFailIt(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		processInput(s, writer, 1)
		saving := func(kmsg.Key) bool {
			partial, _ := filepath.Glob("saved.jsonl.partial*")
			return len(partial) > 0
		}
		commandWith(s, 1, "repair --topic=__consumer_offsets --save --backup=saved.jsonl", saving, func() {
			s.End(writer, kgo.TryCommit)
			time.Sleep(time.Second)
		}, "the transaction changed")
	})
}

// The proof could contradict the backup.
func TestARestoreWaitsForProofThatCannotBeRead(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		lose(s, harness.Keyed("a", "1"))
		mustRefuse(s, restoreAll+" --proof=http://127.0.0.1:1", "", "127.0.0.1:1")
	})
}
