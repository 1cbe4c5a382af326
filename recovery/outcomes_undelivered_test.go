package recovery_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// abortNext aborts a transaction in "orders", which also ends the producer's hanging one.
func abortNext(s *harness.Site, cl *kgo.Client) {
	s.T.Helper()
	s.Must(cl.BeginTransaction())
	s.Must(cl.ProduceSync(s.T.Context(), harness.Keyed("a", "withdrawn")).FirstErr())
	s.End(cl, kgo.TryAbort)
	time.Sleep(time.Second)
}

// reportOf returns what a running exporter reports.
func reportOf(s *harness.Site) (r diagnose.Report) {
	s.T.Helper()
	_, stdout, _ := s.Run(s.T.Context(), "diagnose --output json --exporter "+s.URL)
	if stdout != "" { // there is none before the first sweep
		s.Must(json.Unmarshal([]byte(stdout), &r))
	}
	return r
}

// awaitUndelivered returns a running exporter's finding on undelivered records.
func awaitUndelivered(s *harness.Site, texts ...string) (found diagnose.Condition) {
	s.T.Helper()
	kit.Until(s.T, 3*time.Minute, 5*time.Second, "undelivered records", func() bool {
		for _, c := range reportOf(s).Conditions {
			if c.Condition == "undelivered" {
				found = c
			}
		}
		return found.Condition != ""
	})
	for _, text := range texts {
		if !strings.Contains(strings.Join(found.Meaning, " "), text) {
			s.T.Fatalf("%q is not in %+v", text, found)
		}
	}
	return found
}

// awaitEnding waits until the incident has an ending, and requires that nothing is undelivered.
func awaitEnding(s *harness.Site, ending string) {
	s.T.Helper()
	time.Sleep(time.Minute)
	s.AwaitText("/api/v1/incidents", `"ending":"`+ending+`"`)
	if r := reportOf(s); r.Status != diagnose.Healthy {
		s.T.Fatalf("after %s: %s", ending, r.Summary)
	}
}

// loseAfterPage lets an exporter prove that two records are committed. Their producer then aborts them.
func loseAfterPage(s *harness.Site, version int, flags ...string) (exporter *harness.Site) {
	s.T.Helper()
	writer := writerOf(s, "app", version)
	s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
	exporter = harness.NewSite(s.T, s.Cluster, flags...)
	exporter.Await(harness.Has(outcomeSeries("committed", "none")))
	abortNext(s, writer)
	return exporter
}

func TestThePrintedCommandDeliversAbortedRecords(t *testing.T) {
	for _, version := range matrix.Choose([]int{2}, []int{1, 2}) {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			tap := tapRequests(s)
			e := loseAfterPage(s, version, harness.WithoutLog, "--web.listen-address=127.0.0.1:10308") // on the in-memory network
			found := awaitUndelivered(e, "transactional ID app: 2, at offsets 0 to 1", "at least until 2000-01-08 00:00 UTC")
			e.AwaitText("/api/v1/incidents", `"ending":"records_undelivered"`)
			compactStateLog(s)
			s.Command(1, "diagnose --proof "+e.URL, "has committed records that were aborted", "lso-exporter repair")
			s.Command(0, "diagnose --topic __consumer_offsets --proof "+e.URL)
			s.Command(0, "repair --all --proof "+e.URL, "Deliver the records", "to produce again: 2")
			mustShow(s, "orders", 0)
			_, command, _ := strings.Cut(e.DueAlert("KafkaTransactionUndelivered", "critical"), " Run: ")
			s.Command(0, applying(command), "produced again: 2")
			s.Command(0, found.Commands[0], "Nothing to repair")
			mustShow(s, "orders", 0, "1", "2")
			awaitEnding(e, "records_delivered")
			tap.after(0)
			if n := tap.after(15 * time.Minute)["Fetch"]; n > 0 || e.Logged("committed records were aborted") != 1 {
				t.Errorf("%d Fetch requests after the delivery, and %d log lines", n, e.Logged("committed records were aborted"))
			}
		})
	}
}

func TestUndeliveredRecordsOutlastTheExporter(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		loseAfterPage(s, 2, "--transactions.proof-directory=proofs")
		s.Must(os.CopyFS("moved", os.DirFS("proofs")))
		s.Command(1, "diagnose --proof moved", "Undelivered records of transactional ID app: 2")
		second := exporterOf(t, s.Cluster, "moved")
		s.Command(0, applying(awaitUndelivered(second).Commands[0]))
		mustShow(s, "orders", 0, "1", "2")
		awaitEnding(second, "records_delivered")
		forgetRestores(s)
		s.Command(0, "repair --all --proof moved", "Nothing to repair")
		if settled, _ := filepath.Glob("moved/*.settled"); len(settled) != 1 {
			t.Errorf("settled proofs: %q", settled)
		}
		time.Sleep(time.Hour) // until then, a start examines the abort again
		third := exporterOf(t, s.Cluster, "moved")
		time.Sleep(time.Minute)
		if n := third.Logged("start_offset"); n > 0 {
			t.Errorf("a later exporter has %d results on a settled proof", n)
		}
	})
}

func TestEachEndOfUndeliveredRecords(t *testing.T) {
	for ending, act := range map[string]func(s *harness.Site, command string){
		"loss_accepted": func(s *harness.Site, command string) {
			s.Command(0, dryRunOf(command)+" --accept-loss", "Accept the loss", "Dry run")
			s.Command(0, command+" --accept-loss", "Records saved to undelivered.jsonl", "Accepted the loss")
			s.Command(0, command, "Nothing to repair")
			mustShow(s, "orders", 0)
		},
		"copies_not_needed": func(s *harness.Site, _ string) {
			s.Configure("orders", "cleanup.policy", "compact")
			s.CommitAs("other", harness.Keyed("a", "new"), harness.Keyed("b", "new"))
		},
	} {
		t.Run(ending, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				e := loseAfterPage(s, 2)
				act(s, applying(awaitUndelivered(e).Commands[0]))
				awaitEnding(e, ending)
				if ending == "loss_accepted" {
					s.Command(0, "restore --execute --backup undelivered.jsonl")
					mustShow(s, "orders", 0, "1", "2")
				}
			})
		})
	}
}

func TestPartlyDeliveredRecordsStayReported(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		writer := liveWriter(s, harness.Keyed("a", "1")) // a batch of its own
		s.Must(writer.ProduceSync(t.Context(), harness.Keyed("b", "2"), harness.Keyed("c", "3")).FirstErr())
		s.EndOffline(writer, kgo.TryCommit)
		s.Command(0, "repair --all --save --backup saved.jsonl")
		abortByHand(s, "orders")
		s.Command(0, restoreAll+" --from 1 --to 1")
		e := harness.NewSite(t, s.Cluster)
		awaitUndelivered(e, "live: 2, at offsets 0 to 2")
		_, err := s.Admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 1}}})
		s.Must(err)
		time.Sleep(time.Minute)
		s.Command(1, applying(awaitUndelivered(e, "live: 1, at offsets 2 to 2").Commands[0]), "Kafka has deleted 1 of the 3")
		mustShow(s, "orders", 0, "2", "3")
		awaitLoss(e, "live at offsets 0 to 0")
	})
}

func TestADeliveryInTwoPartsCountsBoth(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		e := loseAfterPage(s, 2)
		awaitUndelivered(e, "app: 2")
		s.Command(0, "repair --range=orders:0:0 --save --backup saved.jsonl", "Verdict: ended")
		s.Command(0, restoreAll+" --to 0")
		time.Sleep(time.Minute)
		awaitUndelivered(e, "app: 1")
		s.Command(0, restoreAll)
		awaitEnding(e, "records_delivered")
		e.AwaitText("/api/v1/incidents", `"first_offset":0,"last_offset":1,"count":2`)
	})
}

func TestAnInterruptedRewriteIsReported(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		merge(s, "app", harness.Keyed("a", "1"), harness.Keyed("b", "2"))
		interrupt(s, repairAll, atCommit(), func(kill func()) { kill() })
		s.Must(os.Remove("saved.jsonl"))
		s.Command(1, "diagnose --wait 0s", "Undelivered records of transactional ID app: 2", "copies are in an open transaction")
		time.Sleep(16 * time.Minute) // the copies' transaction has timed out, and that ticket is over
		s.Command(1, "diagnose --transactional-id app", "Undelivered records")
		sidecar := harness.NewSite(t, s.Cluster, "--scope.kind=auto", "--scope.transactional-ids=app", "--topics.include=orders")
		awaitUndelivered(sidecar)
		e := harness.NewSite(t, s.Cluster)
		awaitUndelivered(e, "app: 2, at offsets 0 to 1")
		_, command, _ := strings.Cut(e.DueAlert("KafkaTransactionUndelivered", "critical"), " Run: ")
		s.Command(0, applying(command))
		mustShow(s, "orders", 0, "1", "2")
		awaitEnding(e, "records_delivered")
		s.Command(0, "diagnose")
	})
}

func TestDeletedOriginalsOfARewriteNeedItsBackup(t *testing.T) {
	for _, command := range []string{restoreAll + " --include deleted", "repair --all --accept-loss --execute --backup other.jsonl"} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			merge(s, "app", harness.Keyed("a", "1"))
			interrupt(s, repairAll, atCommit(), func(kill func()) { kill() })
			time.Sleep(10 * time.Minute)
			purge(s)
			s.Command(1, "repair --all --execute --backup other.jsonl", "Kafka has deleted them since")
			s.Command(0, command)
			s.Command(0, "repair --all", "Nothing to repair")
		})
	}
}

func TestARightMarkerRaisesNothing(t *testing.T) {
	for ending, hang := range map[string]func(s *harness.Site){
		"marker_written":    func(s *harness.Site) { s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1")) },
		"records_delivered": func(s *harness.Site) { merge(s, "app", harness.Keyed("a", "1")) },
	} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			hang(s)
			s.LeaveOpen(s.Writer("other"), kgo.TryAbort, harness.Keyed("b", "withdrawn"))
			e := harness.NewSite(t, s.Cluster)
			e.AwaitText("/api/v1/proofs", `"other"`)
			s.Command(0, repairAll)
			awaitEnding(e, ending)
			if _, proofs := harness.Get(t, e.URL+"/api/v1/proofs"); proofs != "" || e.Logged(`"error"`) > 0 || e.Logged("a hanging transaction has ended") != 2 {
				t.Errorf("%s: %d errors, %d ends and the proofs %s", ending, e.Logged(`"error"`), e.Logged("a hanging transaction has ended"), proofs)
			}
		})
	}
}

func TestExposedRecordsAreReportedOnce(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryAbort, harness.Keyed("a", "withdrawn"), harness.Keyed("b", "withdrawn"))
		e := harness.NewSite(t, s.Cluster)
		e.Await(harness.Has(outcomeSeries("aborted", "none")))
		s.Begin(writer, "orders", 0, 1)
		s.End(writer, kgo.TryCommit)
		e.AwaitText("/api/v1/conditions", "records of transactional ID app at offsets 0 to 1")
		s.Command(0, reportOf(e).Conditions[0].Commands[0], "withdrawn")
		_, command, _ := strings.Cut(e.DueAlert("KafkaTransactionExposed", "warning"), " Run: ")
		s.Command(0, command, "withdrawn")
		time.Sleep(10 * time.Minute)
		awaitEnding(e, "aborted_records_exposed")
		if n := e.Logged("aborted records were committed"); n != 1 {
			t.Errorf("%d log lines, want 1", n)
		}
	})
}

func TestAnAbortDuringARepairIsDeliveredByTheNext(t *testing.T) {
	for _, backup := range []string{"saved.jsonl", "new.jsonl"} {
		for _, version := range []int{1, 2} {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				writer := writerOf(s, "app", version)
				s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
				status, output, _ := interrupt(s, repairAll+" --producer-stopped", func(key kmsg.Key) bool { return key == kmsg.WriteTxnMarkers }, func(func()) { abortNext(s, writer) })
				if status != 1 || !strings.Contains(output, "1 committed records were aborted during the repair") {
					t.Fatalf("version %d: status %d\n%s", version, status, output)
				}
				s.Command(1, "diagnose", "Undelivered records")
				s.Command(0, "repair --all --execute --backup "+backup, "produced again: 1")
				mustShow(s, "orders", 0, "1")
			})
		}
	}
}

func TestAbortedCopiesAreNotDelivered(t *testing.T) {
	bothWays(t, func(s *harness.Site, hang func(...*kgo.Record), command string) {
		hang(harness.Keyed("a", "1"))
		status, output, _ := interrupt(s, command, atCommit(), func(func()) { s.Must(errors.Join(s.Cluster.Stop(2), s.Cluster.Stop(3))) })
		s.Must(errors.Join(s.Cluster.Start(3), s.Cluster.Start(2)))
		time.Sleep(10 * time.Second)
		if status != 1 {
			s.T.Fatalf("status %d without a marker\n%s", status, output)
		}
		e := harness.NewSite(s.T, s.Cluster)
		e.Await(harness.Has(outcomeSeries("committed", "none")))
		abortByHand(s, "orders")
		time.Sleep(time.Minute)
		if found := awaitUndelivered(e, "app: 1"); len(found.Commands) != 1 {
			s.T.Fatalf("the copies count as records of their own: %+v", found)
		}
		s.Command(0, command+" --proof "+e.URL)
		mustShow(s, "orders", 0, "1")
		awaitEnding(e, "records_delivered")
	})
}

func TestAHangBehindAnotherGetsItsProof(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.LeaveOpen(s.Writer("first"), kgo.TryCommit, harness.Keyed("a", "1"))
		live, second := liveWriter(s, harness.Keyed("b", "2")), s.Writer("second")
		e := harness.NewSite(t, s.Cluster)
		e.Await(harness.Has(outcomeSeries("committed", "none")))
		s.End(live, kgo.TryCommit)
		s.Must(second.BeginTransaction())
		s.Must(second.ProduceSync(t.Context(), harness.Keyed("c", "3")).FirstErr())
		time.Sleep(2 * time.Minute) // it is examined while it is live
		s.EndOffline(second, kgo.TryCommit)
		time.Sleep(time.Minute)
		e.AwaitText("/api/v1/proofs", `"transactional_id":"second"`)
		compactStateLog(s)
		s.Command(1, "diagnose", "Kafka has compacted the evidence", "add --proof")
		abortNext(s, second)
		awaitUndelivered(e, "transactional ID second: 1")
		s.Command(0, repairAll+" --proof "+e.URL)
		mustShow(s, "orders", 0, "1", "2", "3")
	})
}

// Under version 1, all transactions of the producer have one epoch, so the aborted offset commits
// can be the output's own.
func TestOutputIsSkippedUnlessItsOffsetsAreProvenCommitted(t *testing.T) {
	for _, version := range []int{1, 2} {
		for _, earlier := range []int{0, 5} {
			for _, offsetsHang := range []bool{false, true} {
				t.Run(fmt.Sprintf("version %d, %d earlier transactions, offsets hang: %t", version, earlier, offsetsHang), func(t *testing.T) {
					harness.InDirectory(t, func(t *testing.T) {
						s := harness.NewOrders(t)
						cl := writerOf(s, "app", version)
						var want []string
						for n := range earlier {
							processInput(s, cl, int64(n))
							s.End(cl, kgo.TryCommit)
							time.Sleep(time.Duration(n*n+1) * time.Second) // equal pauses would hide the skew of the clocks
							want = append(want, fmt.Sprint("output-", n))
						}
						processInput(s, cl, 10)
						s.EndOffline(cl, kgo.TryCommit)
						if !offsetsHang {
							s.Command(0, "repair --topic __consumer_offsets --producer-stopped --execute --backup offsets.jsonl")
						}
						inDoubt := offsetsHang || version == 1
						if !inDoubt {
							want = append(want, "output-10")
						}
						processInput(s, cl, 11)
						s.Command(0, "repair --topic orders --save --backup saved.jsonl")
						s.End(cl, kgo.TryAbort)
						time.Sleep(time.Second)
						_, stdout, _ := s.Run(t.Context(), restoreAll)
						if strings.Contains(stdout, "may have processed that input again") != inDoubt {
							t.Error(stdout)
						}
						mustShow(s, "orders", 0, want...)
					})
				})
			}
		}
	}
}

func TestOutputWaitsForItsOffsets(t *testing.T) {
	for ending, decide := range map[string]func(s *harness.Site, command string){
		"records_delivered": func(s *harness.Site, command string) {
			s.Command(0, command, "Wrote the COMMIT marker")
			mustShow(s, "orders", 0, "output-1")
		},
		"loss_accepted": func(s *harness.Site, command string) {
			abortByHand(s, "__consumer_offsets")
			s.Command(1, command, "Decision needed")
			s.Command(0, command+" --accept-loss")
		},
	} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			cl := s.Writer("app")
			processInput(s, cl, 1)
			s.EndOffline(cl, kgo.TryCommit)
			e := harness.NewSite(t, s.Cluster)
			e.AwaitText("/api/v1/proofs?topic=orders", `"open_offsets":[`)
			abortNext(s, cl)
			command := applying(awaitUndelivered(e).Commands[0])
			s.Command(0, "repair --topic orders --proof "+e.URL, "Refused: the transaction's offset commits are still open")
			decide(s, command)
			time.Sleep(time.Minute)
			e.AwaitText("/api/v1/incidents", `"result":"`+ending)
		})
	}
}

func TestThePlanWarnsReadUncommittedTables(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		merge(s, "app", harness.Keyed("a", "1"))
		s.Command(0, "repair --all", "can end with the old value of that key")
	})
}

// The producer continues in its epoch after the backup, which the leader would not reject.
func TestRepairPlansAgainBeforeItsMarker(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		cl := writerOf(s, "app", 1)
		s.LeaveOpen(cl, kgo.TryCommit, harness.Keyed("a", "1"))
		saved := func(kmsg.Key) bool { _, err := os.Stat("saved.jsonl"); return err == nil }
		status, output, _ := interrupt(s, repairAll+" --producer-stopped", saved, func(func()) {
			id, epoch, err := cl.ProducerID(t.Context())
			s.Must(err)
			// The partition does not change, so only the coordinator shows the new transaction.
			_, err = (&kmsg.AddPartitionsToTxnRequest{TransactionalID: "app", ProducerID: id, ProducerEpoch: epoch,
				Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: []int32{0}}},
			}).RequestWith(t.Context(), cl)
			s.Must(err)
		})
		if status != 1 || !strings.Contains(output, "no marker was written: the transaction changed") {
			t.Errorf("status %d\n%s", status, output)
		}
		mustShow(s, "orders", 0)
	})
}

// The records exceed what an audit keeps in memory, and the log what it reads at a time.
func TestLargeLossesAreAuditedInParts(t *testing.T) {
	matrix.SkipUnlessFull(t)
	defer func(limits evidence.Limits) { evidence.Bounded = limits }(evidence.Bounded)
	evidence.Bounded.Scan = 1 << 20
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		var records []*kgo.Record
		for range 31_000 {
			records = append(records, harness.Record("orders", 0, "v"))
		}
		lose(s, records...)
		s.Command(0, restoreAll+" --to 0")
		e := harness.NewSite(t, s.Cluster)
		awaitUndelivered(e, "app: 30999, at offsets 1 to 30999")
		s.Command(0, restoreAll+" --to 30499")
		time.Sleep(time.Minute)
		awaitUndelivered(e, "app: 500, at offsets 30500 to 30999")
		for range 4 {
			s.Must(s.Client.ProduceSync(t.Context(), harness.Record("orders", 0, randomText(900_000))).FirstErr())
		}
		s.Command(0, restoreAll, "Records restored: 500")
		awaitEnding(e, "records_delivered")
	})
}

func TestUndeliveredRecordsWithFewerACLs(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragileWith(t, "", map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
		})
		s.Create("orders", harness.Fragile)
		e := loseAfterPage(s, 2)
		allow := func(operations ...kadm.ACLOperation) {
			_, err := s.Admin.CreateACLs(t.Context(), kadm.NewACLs().Topics("orders").Operations(operations...).Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral))
			s.Must(err)
		}
		allow(kadm.OpDescribe)
		time.Sleep(time.Minute)
		if r := reportOf(e); r.Status != diagnose.HeldBack || !strings.Contains(fmt.Sprint(r.NotRead), "grant the Read ACL") {
			t.Errorf("an unread marker gives %s and %v", r.Summary, r.NotRead)
		}
		e.DueAlert("KafkaTransactionUnchecked", "warning")
		allow(kadm.OpRead)
		time.Sleep(10 * time.Minute)
		awaitUndelivered(e, "app: 2", "unknown without the DescribeConfigs ACL")
	})
}

func TestUndeliveredRecordsConcernAGroupWithoutACommit(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		exporter := loseAfterPage(s, 2)
		s.JoinWarehouse(kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
		awaitUndelivered(exporter)
		time.Sleep(time.Minute)
		exporter.DiagnoseExporter("--group=warehouse").MustSay(t, 1, `has committed records that were aborted`)
	})
}
