package recovery_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

const (
	checkHang  = "repair --transactional-id=app --range=orders:0:0"
	repairHang = checkHang + " --execute --backup saved.jsonl"
	isComplete = "The repair is complete"
	// inDoubt has the order of the advice on deleted records.
	inDoubt = "has delivered these records, or the application aborted them, do not restore them. Otherwise check whether consumers received them, because a restore would then duplicate them. " +
		"If they did not, run restore --include deleted"
	// inDoubtUnsaved is that advice from a command that has no backup of them.
	inDoubtUnsaved = "has delivered these records, or the application aborted them, nothing more is needed. Otherwise check whether consumers received them, because sending them again would then duplicate them. " +
		"If they did not, have the application produce them again. Only a backup that was saved before the deletion"
)

func TestSavedRecordsThatWereDeletedAreNotSettled(t *testing.T) {
	for name, lose := range map[string]func(*harness.Site, *kgo.Client){
		"by the producer": abortNext,
		"by hand":         func(s *harness.Site, _ *kgo.Client) { abortByHand(s, "orders") },
		"by hand, before the producer's commit": func(s *harness.Site, writer *kgo.Client) {
			abortByHand(s, "orders")
			transact(s, writer, kgo.TryCommit)
			time.Sleep(time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOrders(t, func(s *harness.Site) {
				writer := s.Writer("app")
				s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
				s.Command(0, "repair --all --save --backup saved.jsonl")
				lose(s, writer)
				purge(s)
				for _, line := range []string{repairHang, dryRunOf(repairHang), repairAll} {
					s.MustLack(s.Command(1, line, inDoubt), "Nothing to repair")
				}
				mustShow(s, "orders", 0)
				s.Command(0, restoreAll+" --include deleted")
				mustShow(s, "orders", 0, "1")
				purge(s)
				s.Command(0, repairHang, "Nothing to repair")
				s.Command(0, checkHang, "Nothing to repair")
			})
		})
	}
}

func TestSavedRecordsOfARecreatedTopicAreNotSettled(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		lose(s, harness.Keyed("a", "1"))
		_, err := s.Admin.DeleteTopic(s.T.Context(), "orders")
		s.Must(err)
		time.Sleep(time.Second)
		s.Create("orders", harness.Fragile)
		s.Command(1, repairAll, "restore --include recreated")
	})
}

func TestACommitMarkerDeliversNoRecordThatWasDeletedBeforeIt(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
		s.Command(0, "repair --all --save --backup saved.jsonl")
		deleteBefore(s, "orders", 1)
		s.MustLack(s.Command(1, repairHang, "Wrote the COMMIT marker", "restore --include deleted"), isComplete)
		s.Command(1, checkHang, inDoubtUnsaved)
		s.Command(1, repairAll, inDoubt)
		s.Command(0, restoreAll+" --include deleted")
		mustShow(s, "orders", 0, "2", "1")
		s.Command(0, checkHang)
	})
}

func TestTheLedgerShowsARepairAfterItsRecordsAreDeleted(t *testing.T) {
	for name, hang := range map[string]func(*harness.Site){
		"commit":  func(s *harness.Site) { s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("roll", "1")) },
		"abort":   func(s *harness.Site) { s.LeaveOpen(s.Writer("app"), kgo.TryAbort, harness.Keyed("roll", "1")) },
		"rewrite": func(s *harness.Site) { merge(s, "app", harness.Keyed("roll", "1")) },
		"copies":  func(s *harness.Site) { lose(s, harness.Keyed("roll", "1")) },
	} {
		t.Run(name, func(t *testing.T) {
			onOrders(t, func(s *harness.Site) {
				hang(s)
				s.Command(0, repairHang, isComplete)
				abortNext(s, s.Writer("app"))
				for _, remove := range []func(){func() { compact(s) }, func() { s.Configure("orders", "cleanup.policy", "delete"); time.Sleep(time.Second); purge(s) }} {
					remove()
					for _, line := range []string{checkHang, checkHang + " --proof saved.jsonl", repairHang} {
						s.MustLack(s.Command(0, line, "Nothing to repair"), "restore")
					}
				}
				s.Command(1, restoreAll+" --include deleted", "no record qualifies")
				forgetRestores(s)
				s.MustLack(s.Command(1, checkHang+" --proof saved.jsonl", inDoubtUnsaved), "were aborted")
			})
		})
	}
}

func TestAnExporterShowsOnlyAMarkerThatItHasRead(t *testing.T) {
	for _, read := range []bool{true, false} {
		onOrders(t, func(s *harness.Site) {
			writer := s.Writer("app")
			s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
			e := harness.NewSite(s.T, s.Cluster)
			e.Await(harness.Has(outcomeSeries("committed", "none")))
			if !read {
				abortByHand(s, "orders")
				purge(s)
			}
			transact(s, writer, kgo.TryCommit)
			awaitEnding(e, "marker_written")
			purge(s)
			s.Command(1, checkHang, inDoubtUnsaved)
			if read {
				s.Command(0, checkHang+" --proof "+e.URL, "Nothing to repair")
			} else {
				s.Command(1, checkHang+" --proof "+e.URL, inDoubtUnsaved)
			}
		})
	}
}

func TestAPurgeJustAfterARepairRaisesNoAlert(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
		e := harness.NewSite(s.T, s.Cluster)
		e.Await(harness.Has(outcomeSeries("committed", "none")))
		s.Command(0, repairHang)
		purge(s)
		abortNext(s, writer)
		mustReport(e)
	})
}

func TestARepairIsNotCompleteWhileAnotherPartitionLacksRecords(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders", "payments")
		n.write(1)
		during(n.Site, time.Second, func() { n.finish(kgo.TryCommit) })
		n.abortOnlyIn("payments")
		n.MustLack(n.Command(1, repairAll, "select only --range=payments:0:0"), isComplete)
		purge(n.Site)
		n.Command(0, n.executing(checkHang), "produced again: 1", isComplete)
		mustShow(n.Site, "payments", 0, "payments-2")
	})
}

// hangInDoubt leaves a transaction of unknown outcome in "orders" and __consumer_offsets, beside an exporter.
func hangInDoubt(t *testing.T, how kgo.TransactionEndTry) *numbered {
	n := newNumbered(t, 2, harness.Fragile, "orders")
	processInput(n.Site, n.producer, 1)
	n.EndOffline(n.producer, how)
	compactStateLog(n.Site)
	n.replaceExporter()
	n.exporter.DueAlert("KafkaTransactionHanging", "critical")
	return n
}

func TestAnAnswerOnAnOpenHangIsRemembered(t *testing.T) {
	for flag, how := range map[string]kgo.TransactionEndTry{"--commit": kgo.TryCommit, "--abort": kgo.TryAbort} {
		t.Run(flag, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := hangInDoubt(t, how)
				answer := n.executing("repair --range=orders:0:0 --range=__consumer_offsets:0:0 " + flag)
				// A sweep sees the first marker before its receipt.
				status, output, _ := interrupt(n.Site, answer, func(key kmsg.Key) bool { return key == kmsg.InitProducerID }, func(func()) { time.Sleep(11 * time.Second) })
				if status != 0 || !strings.Contains(output, isComplete) {
					t.Fatalf("status %d\n%s", status, output)
				}
				mustReport(n.exporter)
				n.Command(0, checkHang, "Nothing to repair")
				n.Command(0, "repair --all --since=1h", "Nothing to repair")
				purge(n.Site)
				n.Command(0, checkHang, "Nothing to repair")
				n.Command(0, answer, "Nothing to repair")
			})
		})
	}
}

func TestAMissingACLForTheLedgerBlocksNoMarker(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := hangInDoubt(t, kgo.TryCommit)
		_, err := n.Admin.CreateACLs(t.Context(), kadm.NewACLs().TransactionalIDs("lso-exporter-restore-").
			Operations(kadm.OpDescribe).Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternPrefixed))
		n.Must(err)
		time.Sleep(time.Second)
		n.Command(0, repairHang+" --commit", "not recorded in Kafka", "--credentials of a principal with the Write ACL", isComplete)
		mustShow(n.Site, "orders", 0, "output-1")
		n.Command(1, checkHang, "your own repair, nothing more is needed")
	})
}

func TestAWrongAnswerSilencesNoProof(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		s.Command(0, "repair --all --save --backup saved.jsonl")
		e := harness.NewSite(s.T, s.Cluster)
		e.Await(harness.Has(outcomeSeries("committed", "none")))
		compactStateLog(s)
		s.Command(0, checkHang+" --abort --execute --backup wrong.jsonl")
		awaitUndelivered(e)
		purge(s)
		for flags, advice := range map[string]string{" --proof " + e.URL: "saved before the deletion", " --backup saved.jsonl": "--include deleted", " --commit": "--include deleted"} {
			s.Command(1, checkHang+flags, advice)
		}
		s.Command(0, restoreAll+" --include deleted")
		mustShow(s, "orders", 0, "1")
	})
}

func TestAMarkerThatComesSecondGetsNoReceipt(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		compactStateLog(s)
		status, output, _ := interrupt(s, repairHang+" --commit", func(key kmsg.Key) bool { return key == kmsg.WriteTxnMarkers }, func(func()) { abortByHand(s, "orders") })
		if status != 1 {
			t.Errorf("status %d\n%s", status, output)
		}
		purge(s)
		s.Command(1, checkHang, inDoubtUnsaved)
	})
}

func TestABatchThatIsCutInTheMiddleIsDelivered(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
		abortNext(s, writer)
		deleteBefore(s, "orders", 1)
		if _, stdout, _ := s.Run(s.T.Context(), "repair --all --since=1h"); !strings.Contains(stdout, "to produce again: 2") {
			t.Errorf("the search prints\n%s", stdout)
		}
		s.Command(0, repairHang)
		mustShow(s, "orders", 0, "1", "2")
	})
}

func TestOneAnswerDoesNotCoverSeparateDecisions(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "topic0", "topic1")
		for at, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
			n.LeaveOpen(n.producer, how, harness.Record(fmt.Sprint("topic", at), 0, "1"))
		}
		n.restartProducer()
		compactStateLog(n.Site)
		n.Command(0, "repair --transactional-id=app", "2 separate decisions")
		n.Command(1, "repair --transactional-id=app --commit", "one transaction only")
	})
}

func TestAnAnswerOnDeletedRecordsDoesNotPassToTheNextTransaction(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
		abortNext(s, writer)
		compactStateLog(s)
		deleteBefore(s, "orders", 1)
		s.Command(1, repairHang+" --commit", inDoubtUnsaved)
		mustShow(s, "orders", 0)
	})
}

func TestARepairIsNotCompleteWhileAnACLHidesAHang(t *testing.T) {
	const offsets = "__consumer_offsets"
	for name, c := range map[string]struct {
		line string
		hide func(*numbered)
	}{
		"no Read": {"repair --topic=orders", func(n *numbered) { n.denyRead(offsets) }},
		"no Read, and no evidence": {"repair --range=orders:0:0 --commit", func(n *numbered) {
			compactStateLog(n.Site)
			n.denyRead(offsets)
		}},
		"no Describe": {checkHang, func(n *numbered) {
			_, err := n.Admin.CreateACLs(n.T.Context(), kadm.NewACLs().Topics(offsets).
				Operations(kadm.OpRead).Allow("User:other").ResourcePatternType(kadm.ACLPatternLiteral))
			n.Must(err)
			time.Sleep(time.Second)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, harness.Fragile, "orders")
				processInput(n.Site, n.producer, 1)
				n.EndOffline(n.producer, kgo.TryCommit)
				c.hide(n)
				n.MustLack(n.Command(0, n.executing(c.line), "Wrote the COMMIT marker", "may also hang"), isComplete)
			})
		})
	}
}

func TestTheAdviceOnDeletedRecordsSparesADeliveredPartition(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.Create("output", harness.Fragile)
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Record("output", 0, "lost"), harness.Keyed("a", "delivered"))
		s.Command(0, "repair --all --save --backup saved.jsonl")
		abortByHand(s, "output")
		deleteBefore(s, "output", 2)
		transact(s, writer, kgo.TryCommit)
		time.Sleep(time.Second)
		purge(s)
		s.Command(1, repairAll, inDoubt, "--source-topic and --source-partition")
		s.Command(0, restoreAll+" --include deleted --source-topic=output --source-partition=0")
		mustShow(s, "output", 0, "lost")
		mustShow(s, "orders", 0)
	})
}
