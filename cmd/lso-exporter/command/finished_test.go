package command

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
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

func (s *site) mustLack(output string, texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		if strings.Contains(output, text) {
			s.t.Fatalf("%q is in\n%s", text, output)
		}
	}
}

func TestSavedRecordsThatWereDeletedAreNotSettled(t *testing.T) {
	for name, lose := range map[string]func(*site, *kgo.Client){
		"by the producer": (*site).abortNext,
		"by hand":         func(s *site, _ *kgo.Client) { s.abortByHand("orders") },
		"by hand, before the producer's commit": func(s *site, writer *kgo.Client) {
			s.abortByHand("orders")
			s.transact(writer, kgo.TryCommit)
			time.Sleep(time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOrders(t, func(s *site) {
				writer := s.writer("app")
				s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
				s.command(0, "repair --all --save --backup saved.jsonl")
				lose(s, writer)
				s.purge()
				for _, line := range []string{repairHang, dryRunOf(repairHang), repairAll} {
					s.mustLack(s.command(1, line, inDoubt), "Nothing to repair")
				}
				s.mustShow("orders", 0)
				s.command(0, restoreAll+" --include deleted")
				s.mustShow("orders", 0, "1")
				s.purge()
				s.command(0, repairHang, "Nothing to repair")
				s.command(0, checkHang, "Nothing to repair")
			})
		})
	}
}

func TestSavedRecordsOfARecreatedTopicAreNotSettled(t *testing.T) {
	onOrders(t, func(s *site) {
		s.lose(keyed("a", "1"))
		_, err := s.admin.DeleteTopic(s.t.Context(), "orders")
		s.must(err)
		time.Sleep(time.Second)
		s.create("orders", fragile)
		s.command(1, repairAll, "restore --include recreated")
	})
}

func TestACommitMarkerDeliversNoRecordThatWasDeletedBeforeIt(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"), keyed("b", "2"))
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.deleteBefore("orders", 1)
		s.mustLack(s.command(1, repairHang, "Wrote the COMMIT marker", "restore --include deleted"), isComplete)
		s.command(1, checkHang, inDoubtUnsaved)
		s.command(1, repairAll, inDoubt)
		s.command(0, restoreAll+" --include deleted")
		s.mustShow("orders", 0, "2", "1")
		s.command(0, checkHang)
	})
}

func TestTheLedgerShowsARepairAfterItsRecordsAreDeleted(t *testing.T) {
	for name, hang := range map[string]func(*site){
		"commit":  func(s *site) { s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("roll", "1")) },
		"abort":   func(s *site) { s.leaveOpen(s.writer("app"), kgo.TryAbort, keyed("roll", "1")) },
		"rewrite": func(s *site) { s.merge("app", keyed("roll", "1")) },
		"copies":  func(s *site) { s.lose(keyed("roll", "1")) },
	} {
		t.Run(name, func(t *testing.T) {
			onOrders(t, func(s *site) {
				hang(s)
				s.command(0, repairHang, isComplete)
				s.abortNext(s.writer("app"))
				for _, remove := range []func(){s.compact, func() { s.configure("orders", "cleanup.policy", "delete"); time.Sleep(time.Second); s.purge() }} {
					remove()
					for _, line := range []string{checkHang, checkHang + " --proof saved.jsonl", repairHang} {
						s.mustLack(s.command(0, line, "Nothing to repair"), "restore")
					}
				}
				s.command(1, restoreAll+" --include deleted", "no record qualifies")
				s.forgetRestores()
				s.mustLack(s.command(1, checkHang+" --proof saved.jsonl", inDoubtUnsaved), "were aborted")
			})
		})
	}
}

func TestAnExporterShowsOnlyAMarkerThatItHasRead(t *testing.T) {
	for _, read := range []bool{true, false} {
		onOrders(t, func(s *site) {
			writer := s.writer("app")
			s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
			e := newSite(s.t, s.cluster)
			e.await(has(outcomeSeries("committed", "none")))
			if !read {
				s.abortByHand("orders")
				s.purge()
			}
			s.transact(writer, kgo.TryCommit)
			e.awaitEnding("marker_written")
			s.purge()
			s.command(1, checkHang, inDoubtUnsaved)
			if read {
				s.command(0, checkHang+" --proof "+e.base, "Nothing to repair")
			} else {
				s.command(1, checkHang+" --proof "+e.base, inDoubtUnsaved)
			}
		})
	}
}

func TestAPurgeJustAfterARepairRaisesNoAlert(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
		e := newSite(s.t, s.cluster)
		e.await(has(outcomeSeries("committed", "none")))
		s.command(0, repairHang)
		s.purge()
		s.abortNext(writer)
		e.mustReport()
	})
}

func TestARepairIsNotCompleteWhileAnotherPartitionLacksRecords(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders", "payments")
		n.write(1)
		n.during(time.Second, func() { n.finish(kgo.TryCommit) })
		n.abortOnlyIn("payments")
		n.mustLack(n.command(1, repairAll, "select only --range=payments:0:0"), isComplete)
		n.purge()
		n.command(0, n.executing(checkHang), "produced again: 1", isComplete)
		n.mustShow("payments", 0, "payments-2")
	})
}

// hangInDoubt leaves a transaction of unknown outcome in "orders" and __consumer_offsets, beside an exporter.
func hangInDoubt(t *testing.T, how kgo.TransactionEndTry) *numbered {
	n := newNumbered(t, 2, fragile, "orders")
	n.process(n.producer, 1)
	n.endOffline(n.producer, how)
	n.compactStateLog()
	n.replaceExporter()
	n.exporter.dueAlert("KafkaTransactionHanging", "critical")
	return n
}

func TestAnAnswerOnAnOpenHangIsRemembered(t *testing.T) {
	for flag, how := range map[string]kgo.TransactionEndTry{"--commit": kgo.TryCommit, "--abort": kgo.TryAbort} {
		t.Run(flag, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				n := hangInDoubt(t, how)
				answer := n.executing("repair --range=orders:0:0 --range=__consumer_offsets:0:0 " + flag)
				// A sweep sees the first marker before its receipt.
				status, output, _ := n.interrupt(answer, func(key kmsg.Key) bool { return key == kmsg.InitProducerID }, func(func()) { time.Sleep(11 * time.Second) })
				if status != 0 || !strings.Contains(output, isComplete) {
					t.Fatalf("status %d\n%s", status, output)
				}
				n.exporter.mustReport()
				n.command(0, checkHang, "Nothing to repair")
				n.command(0, "repair --all --since=1h", "Nothing to repair")
				n.purge()
				n.command(0, checkHang, "Nothing to repair")
				n.command(0, answer, "Nothing to repair")
			})
		})
	}
}

func TestAMissingACLForTheLedgerBlocksNoMarker(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := hangInDoubt(t, kgo.TryCommit)
		_, err := n.admin.CreateACLs(t.Context(), kadm.NewACLs().TransactionalIDs("lso-exporter-restore-").
			Operations(kadm.OpDescribe).Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternPrefixed))
		n.must(err)
		time.Sleep(time.Second)
		n.command(0, repairHang+" --commit", "not recorded in Kafka", "--credentials of a principal with the Write ACL", isComplete)
		n.mustShow("orders", 0, "output-1")
		n.command(1, checkHang, "your own repair, nothing more is needed")
	})
}

func TestAWrongAnswerSilencesNoProof(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"))
		s.command(0, "repair --all --save --backup saved.jsonl")
		e := newSite(s.t, s.cluster)
		e.await(has(outcomeSeries("committed", "none")))
		s.compactStateLog()
		s.command(0, checkHang+" --abort --execute --backup wrong.jsonl")
		e.awaitUndelivered()
		s.purge()
		for flags, advice := range map[string]string{" --proof " + e.base: "saved before the deletion", " --backup saved.jsonl": "--include deleted", " --commit": "--include deleted"} {
			s.command(1, checkHang+flags, advice)
		}
		s.command(0, restoreAll+" --include deleted")
		s.mustShow("orders", 0, "1")
	})
}

func TestAMarkerThatComesSecondGetsNoReceipt(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"))
		s.compactStateLog()
		status, output, _ := s.interrupt(repairHang+" --commit", func(key kmsg.Key) bool { return key == kmsg.WriteTxnMarkers }, func(func()) { s.abortByHand("orders") })
		if status != 1 {
			t.Errorf("status %d\n%s", status, output)
		}
		s.purge()
		s.command(1, checkHang, inDoubtUnsaved)
	})
}

func TestABatchThatIsCutInTheMiddleIsDelivered(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"), keyed("b", "2"))
		s.abortNext(writer)
		s.deleteBefore("orders", 1)
		if _, stdout, _ := s.start(s.t.Context(), "repair --all --since=1h"); !strings.Contains(stdout, "to produce again: 2") {
			t.Errorf("the search prints\n%s", stdout)
		}
		s.command(0, repairHang)
		s.mustShow("orders", 0, "1", "2")
	})
}

func TestOneAnswerDoesNotCoverSeparateDecisions(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, fragile, "topic0", "topic1")
		for at, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
			n.leaveOpen(n.producer, how, record(fmt.Sprint("topic", at), 0, "1"))
		}
		n.restartProducer()
		n.compactStateLog()
		n.command(0, "repair --transactional-id=app", "2 separate decisions")
		n.command(1, "repair --transactional-id=app --commit", "one transaction only")
	})
}

func TestAnAnswerOnDeletedRecordsDoesNotPassToTheNextTransaction(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
		s.abortNext(writer)
		s.compactStateLog()
		s.deleteBefore("orders", 1)
		s.command(1, repairHang+" --commit", inDoubtUnsaved)
		s.mustShow("orders", 0)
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
			n.compactStateLog()
			n.denyRead(offsets)
		}},
		"no Describe": {checkHang, func(n *numbered) {
			_, err := n.admin.CreateACLs(n.t.Context(), kadm.NewACLs().Topics(offsets).
				Operations(kadm.OpRead).Allow("User:other").ResourcePatternType(kadm.ACLPatternLiteral))
			n.must(err)
			time.Sleep(time.Second)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, fragile, "orders")
				n.process(n.producer, 1)
				n.endOffline(n.producer, kgo.TryCommit)
				c.hide(n)
				n.mustLack(n.command(0, n.executing(c.line), "Wrote the COMMIT marker", "may also hang"), isComplete)
			})
		})
	}
}

func TestTheAdviceOnDeletedRecordsSparesADeliveredPartition(t *testing.T) {
	onOrders(t, func(s *site) {
		s.create("output", fragile)
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, record("output", 0, "lost"), keyed("a", "delivered"))
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.abortByHand("output")
		s.deleteBefore("output", 2)
		s.transact(writer, kgo.TryCommit)
		time.Sleep(time.Second)
		s.purge()
		s.command(1, repairAll, inDoubt, "--source-topic and --source-partition")
		s.command(0, restoreAll+" --include deleted --source-topic=output --source-partition=0")
		s.mustShow("output", 0, "lost")
		s.mustShow("orders", 0)
	})
}
