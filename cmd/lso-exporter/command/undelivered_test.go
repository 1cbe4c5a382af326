package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// abortNext aborts a transaction in "orders", which also ends the producer's hanging one.
func (s *site) abortNext(cl *kgo.Client) {
	s.t.Helper()
	s.must(cl.BeginTransaction())
	s.must(cl.ProduceSync(s.t.Context(), keyed("a", "withdrawn")).FirstErr())
	s.end(cl, kgo.TryAbort)
	time.Sleep(time.Second)
}

// report returns what a running exporter reports.
func (s *site) report() (r diagnose.Report) {
	s.t.Helper()
	_, stdout, _ := s.start(s.t.Context(), "diagnose --output json --exporter "+s.base)
	if stdout != "" { // there is none before the first sweep
		s.must(json.Unmarshal([]byte(stdout), &r))
	}
	return r
}

// awaitUndelivered returns a running exporter's finding on undelivered records.
func (s *site) awaitUndelivered(texts ...string) (found diagnose.Condition) {
	s.t.Helper()
	kit.Until(s.t, 3*time.Minute, 5*time.Second, "undelivered records", func() bool {
		for _, c := range s.report().Conditions {
			if c.Condition == "undelivered" {
				found = c
			}
		}
		return found.Condition != ""
	})
	for _, text := range texts {
		if !strings.Contains(strings.Join(found.Meaning, " "), text) {
			s.t.Fatalf("%q is not in %+v", text, found)
		}
	}
	return found
}

// dueAlert waits until an alert is due, and returns its next step.
func (s *site) dueAlert(name, severity string) (step string) {
	s.t.Helper()
	s.await(func(p page) string {
		for series := range p {
			if strings.HasPrefix(series, "kafka_alert_seconds{") && strings.Contains(series, `alertname="`+name+`"`) && strings.Contains(series, `due="true"`) && strings.Contains(series, `severity="`+severity) {
				step = regexp.MustCompile(`next_step="([^"]*)"`).FindStringSubmatch(series)[1]
				return ""
			}
		}
		return name
	})
	return step
}

// awaitEnding waits until the incident has an ending, and requires that nothing is undelivered.
func (s *site) awaitEnding(ending string) {
	s.t.Helper()
	time.Sleep(time.Minute)
	s.awaitText("/api/v1/incidents", `"ending":"`+ending+`"`)
	if r := s.report(); r.Status != diagnose.Healthy {
		s.t.Fatalf("after %s: %s", ending, r.Summary)
	}
}

// loseAfterPage lets an exporter prove that two records are committed. Their producer then aborts them.
func (s *site) loseAfterPage(version int, flags ...string) (exporter *site) {
	s.t.Helper()
	writer := s.writerOf("app", version)
	s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"), keyed("b", "2"))
	exporter = newSite(s.t, s.cluster, flags...)
	exporter.await(has(outcomeSeries("committed", "none")))
	s.abortNext(writer)
	return exporter
}

func TestThePrintedCommandDeliversAbortedRecords(t *testing.T) {
	for _, version := range matrix.Choose([]int{2}, []int{1, 2}) {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			tap := s.tap()
			e := s.loseAfterPage(version, withoutLog, "--web.listen-address=127.0.0.1:10308") // on the in-memory network
			found := e.awaitUndelivered("transactional ID app: 2, at offsets 0 to 1", "at least until 2000-01-08 00:00 UTC")
			e.awaitText("/api/v1/incidents", `"ending":"records_undelivered"`)
			s.compactStateLog()
			s.command(1, "diagnose --proof "+e.base, "has committed records that were aborted", "lso-exporter repair")
			s.command(0, "diagnose --topic __consumer_offsets --proof "+e.base)
			s.command(0, "repair --all --proof "+e.base, "Deliver the records", "to produce again: 2")
			s.mustShow("orders", 0)
			_, command, _ := strings.Cut(e.dueAlert("KafkaTransactionUndelivered", "critical"), " Run: ")
			s.command(0, applying(command), "produced again: 2")
			s.command(0, found.Commands[0], "Nothing to repair")
			s.mustShow("orders", 0, "1", "2")
			e.awaitEnding("records_delivered")
			tap.after(0)
			if n := tap.after(15 * time.Minute)["Fetch"]; n > 0 || e.logged("committed records were aborted") != 1 {
				t.Errorf("%d Fetch requests after the delivery, and %d log lines", n, e.logged("committed records were aborted"))
			}
		})
	}
}

func TestUndeliveredRecordsOutlastTheExporter(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.loseAfterPage(2, "--transactions.proof-directory=proofs")
		s.must(os.CopyFS("moved", os.DirFS("proofs")))
		s.command(1, "diagnose --proof moved", "Undelivered records of transactional ID app: 2")
		second := exporterOf(t, s.cluster, "moved")
		s.command(0, applying(second.awaitUndelivered().Commands[0]))
		s.mustShow("orders", 0, "1", "2")
		second.awaitEnding("records_delivered")
		s.forgetRestores()
		s.command(0, "repair --all --proof moved", "Nothing to repair")
		if settled, _ := filepath.Glob("moved/*.settled"); len(settled) != 1 {
			t.Errorf("settled proofs: %q", settled)
		}
		third := exporterOf(t, s.cluster, "moved")
		time.Sleep(time.Minute)
		if n := third.logged("start_offset"); n > 0 {
			t.Errorf("a later exporter has %d results on a settled proof", n)
		}
	})
}

func TestEachEndOfUndeliveredRecords(t *testing.T) {
	for ending, act := range map[string]func(s *site, command string){
		"loss_accepted": func(s *site, command string) {
			s.command(0, dryRunOf(command)+" --accept-loss", "Accept the loss", "Dry run")
			s.command(0, command+" --accept-loss", "Records saved to undelivered.jsonl", "Accepted the loss")
			s.command(0, command, "Nothing to repair")
			s.mustShow("orders", 0)
		},
		"copies_not_needed": func(s *site, _ string) {
			s.configure("orders", "cleanup.policy", "compact")
			s.commitAs("other", keyed("a", "new"), keyed("b", "new"))
		},
	} {
		t.Run(ending, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := newOrders(t)
				e := s.loseAfterPage(2)
				act(s, applying(e.awaitUndelivered().Commands[0]))
				e.awaitEnding(ending)
				if ending == "loss_accepted" {
					s.command(0, "restore --execute --backup undelivered.jsonl")
					s.mustShow("orders", 0, "1", "2")
				}
			})
		})
	}
}

func TestPartlyDeliveredRecordsStayReported(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		writer := s.live(keyed("a", "1")) // a batch of its own
		s.must(writer.ProduceSync(t.Context(), keyed("b", "2"), keyed("c", "3")).FirstErr())
		s.endOffline(writer, kgo.TryCommit)
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.abortByHand("orders")
		s.command(0, restoreAll+" --from 1 --to 1")
		e := newSite(t, s.cluster)
		e.awaitUndelivered("live: 2, at offsets 0 to 2")
		_, err := s.admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 1}}})
		s.must(err)
		time.Sleep(time.Minute)
		s.command(1, applying(e.awaitUndelivered("live: 1, at offsets 2 to 2").Commands[0]), "Kafka has deleted 1 of the 3")
		s.mustShow("orders", 0, "2", "3")
		e.awaitLoss("live at offsets 0 to 0")
	})
}

func TestADeliveryInTwoPartsCountsBoth(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		e := s.loseAfterPage(2)
		e.awaitUndelivered("app: 2")
		s.command(0, "repair --range=orders:0:0 --save --backup saved.jsonl", "Verdict: ended")
		s.command(0, restoreAll+" --to 0")
		time.Sleep(time.Minute)
		e.awaitUndelivered("app: 1")
		s.command(0, restoreAll)
		e.awaitEnding("records_delivered")
		e.awaitText("/api/v1/incidents", `"first_offset":0,"last_offset":1,"count":2`)
	})
}

func TestAnInterruptedRewriteIsReported(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.merge("app", keyed("a", "1"), keyed("b", "2"))
		s.interrupt(repairAll, atCommit(), func(kill func()) { kill() })
		s.must(os.Remove("saved.jsonl"))
		s.command(1, "diagnose --wait 0s", "Undelivered records of transactional ID app: 2", "copies are in an open transaction")
		time.Sleep(11 * time.Minute)
		s.command(1, "diagnose --transactional-id app", "Undelivered records")
		sidecar := newSite(t, s.cluster, "--scope.kind=auto", "--scope.transactional-ids=app", "--topics.include=orders")
		sidecar.awaitUndelivered()
		e := newSite(t, s.cluster)
		e.awaitUndelivered("app: 2, at offsets 0 to 1")
		_, command, _ := strings.Cut(e.dueAlert("KafkaTransactionUndelivered", "critical"), " Run: ")
		s.command(0, applying(command))
		s.mustShow("orders", 0, "1", "2")
		e.awaitEnding("records_delivered")
		s.command(0, "diagnose")
	})
}

func TestDeletedOriginalsOfARewriteNeedItsBackup(t *testing.T) {
	for _, command := range []string{restoreAll + " --include deleted", "repair --all --accept-loss --execute --backup other.jsonl"} {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			s.merge("app", keyed("a", "1"))
			s.interrupt(repairAll, atCommit(), func(kill func()) { kill() })
			time.Sleep(10 * time.Minute)
			s.purge()
			s.command(1, "repair --all --execute --backup other.jsonl", "Kafka has deleted them since")
			s.command(0, command)
			s.command(0, "repair --all", "Nothing to repair")
		})
	}
}

func TestARightMarkerRaisesNothing(t *testing.T) {
	for ending, hang := range map[string]func(s *site){
		"marker_written":    func(s *site) { s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1")) },
		"records_delivered": func(s *site) { s.merge("app", keyed("a", "1")) },
	} {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			hang(s)
			s.leaveOpen(s.writer("other"), kgo.TryAbort, keyed("b", "withdrawn"))
			e := newSite(t, s.cluster)
			e.awaitText("/api/v1/proofs", `"other"`)
			s.command(0, repairAll)
			e.awaitEnding(ending)
			if _, proofs := get(t, e.base+"/api/v1/proofs"); proofs != "" || e.logged(`"error"`) > 0 || e.logged("a hanging transaction has ended") != 2 {
				t.Errorf("%s: %d errors, %d ends and the proofs %s", ending, e.logged(`"error"`), e.logged("a hanging transaction has ended"), proofs)
			}
		})
	}
}

func TestExposedRecordsAreReportedOnce(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryAbort, keyed("a", "withdrawn"), keyed("b", "withdrawn"))
		e := newSite(t, s.cluster)
		e.await(has(outcomeSeries("aborted", "none")))
		s.begin(writer, "orders", 0, 1)
		s.end(writer, kgo.TryCommit)
		e.awaitText("/api/v1/conditions", "records of transactional ID app at offsets 0 to 1")
		s.command(0, e.report().Conditions[0].Commands[0], "withdrawn")
		_, command, _ := strings.Cut(e.dueAlert("KafkaTransactionExposed", "warning"), " Run: ")
		s.command(0, command, "withdrawn")
		time.Sleep(10 * time.Minute)
		e.awaitEnding("aborted_records_exposed")
		if n := e.logged("aborted records were committed"); n != 1 {
			t.Errorf("%d log lines, want 1", n)
		}
	})
}

func TestAnAbortDuringARepairIsDeliveredByTheNext(t *testing.T) {
	for _, backup := range []string{"saved.jsonl", "new.jsonl"} {
		for _, version := range []int{1, 2} {
			inDirectory(t, func(t *testing.T) {
				s := newOrders(t)
				writer := s.writerOf("app", version)
				s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
				status, output, _ := s.interrupt(repairAll+" --producer-stopped", func(key kmsg.Key) bool { return key == kmsg.WriteTxnMarkers }, func(func()) { s.abortNext(writer) })
				if status != 1 || !strings.Contains(output, "1 committed records were aborted during the repair") {
					t.Fatalf("version %d: status %d\n%s", version, status, output)
				}
				s.command(1, "diagnose", "Undelivered records")
				s.command(0, "repair --all --execute --backup "+backup, "produced again: 1")
				s.mustShow("orders", 0, "1")
			})
		}
	}
}

func TestAbortedCopiesAreNotDelivered(t *testing.T) {
	bothWays(t, func(s *site, hang func(...*kgo.Record), command string) {
		hang(keyed("a", "1"))
		status, output, _ := s.interrupt(command, atCommit(), func(func()) { s.must(errors.Join(s.cluster.Stop(2), s.cluster.Stop(3))) })
		s.must(errors.Join(s.cluster.Start(3), s.cluster.Start(2)))
		time.Sleep(10 * time.Second)
		if status != 1 {
			s.t.Fatalf("status %d without a marker\n%s", status, output)
		}
		e := newSite(s.t, s.cluster)
		e.await(has(outcomeSeries("committed", "none")))
		s.abortByHand("orders")
		time.Sleep(time.Minute)
		if found := e.awaitUndelivered("app: 1"); len(found.Commands) != 1 {
			s.t.Fatalf("the copies count as records of their own: %+v", found)
		}
		s.command(0, command+" --proof "+e.base)
		s.mustShow("orders", 0, "1")
		e.awaitEnding("records_delivered")
	})
}

func TestAHangBehindAnotherGetsItsProof(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.leaveOpen(s.writer("first"), kgo.TryCommit, keyed("a", "1"))
		live, second := s.live(keyed("b", "2")), s.writer("second")
		e := newSite(t, s.cluster)
		e.await(has(outcomeSeries("committed", "none")))
		s.end(live, kgo.TryCommit)
		s.must(second.BeginTransaction())
		s.must(second.ProduceSync(t.Context(), keyed("c", "3")).FirstErr())
		time.Sleep(2 * time.Minute) // it is examined while it is live
		s.endOffline(second, kgo.TryCommit)
		time.Sleep(time.Minute)
		e.awaitText("/api/v1/proofs", `"transactional_id":"second"`)
		s.compactStateLog()
		s.command(1, "diagnose", "Kafka has compacted the evidence", "add --proof")
		s.abortNext(second)
		e.awaitUndelivered("transactional ID second: 1")
		s.command(0, repairAll+" --proof "+e.base)
		s.mustShow("orders", 0, "1", "2", "3")
	})
}

// Under version 1, all transactions of the producer have one epoch, so the aborted offset commits
// can be the output's own.
func TestOutputIsSkippedUnlessItsOffsetsAreProvenCommitted(t *testing.T) {
	for _, version := range []int{1, 2} {
		for _, earlier := range []int{0, 5} {
			for _, offsetsHang := range []bool{false, true} {
				t.Run(fmt.Sprintf("version %d, %d earlier transactions, offsets hang: %t", version, earlier, offsetsHang), func(t *testing.T) {
					inDirectory(t, func(t *testing.T) {
						s := newOrders(t)
						cl := s.writerOf("app", version)
						var want []string
						for n := range earlier {
							s.process(cl, int64(n))
							s.end(cl, kgo.TryCommit)
							time.Sleep(time.Duration(n*n+1) * time.Second) // equal pauses would hide the skew of the clocks
							want = append(want, fmt.Sprint("output-", n))
						}
						s.process(cl, 10)
						s.endOffline(cl, kgo.TryCommit)
						if !offsetsHang {
							s.command(0, "repair --topic __consumer_offsets --producer-stopped --execute --backup offsets.jsonl")
						}
						inDoubt := offsetsHang || version == 1
						if !inDoubt {
							want = append(want, "output-10")
						}
						s.process(cl, 11)
						s.command(0, "repair --topic orders --save --backup saved.jsonl")
						s.end(cl, kgo.TryAbort)
						time.Sleep(time.Second)
						_, stdout, _ := s.start(t.Context(), restoreAll)
						if strings.Contains(stdout, "may have processed that input again") != inDoubt {
							t.Error(stdout)
						}
						s.mustShow("orders", 0, want...)
					})
				})
			}
		}
	}
}

func TestOutputWaitsForItsOffsets(t *testing.T) {
	for ending, decide := range map[string]func(s *site, command string){
		"records_delivered": func(s *site, command string) {
			s.command(0, command, "Wrote the COMMIT marker")
			s.mustShow("orders", 0, "output-1")
		},
		"loss_accepted": func(s *site, command string) {
			s.abortByHand("__consumer_offsets")
			s.command(1, command, "Decision needed")
			s.command(0, command+" --accept-loss")
		},
	} {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			cl := s.writer("app")
			s.process(cl, 1)
			s.endOffline(cl, kgo.TryCommit)
			e := newSite(t, s.cluster)
			e.awaitText("/api/v1/proofs?topic=orders", `"open_offsets":[`)
			s.abortNext(cl)
			command := applying(e.awaitUndelivered().Commands[0])
			s.command(0, "repair --topic orders --proof "+e.base, "Refused: the transaction's offset commits are still open")
			decide(s, command)
			time.Sleep(time.Minute)
			e.awaitText("/api/v1/incidents", `"result":"`+ending)
		})
	}
}

func TestThePlanWarnsReadUncommittedTables(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		s.merge("app", keyed("a", "1"))
		s.command(0, "repair --all", "can end with the old value of that key")
	})
}

// The producer continues in its epoch after the backup, which the leader would not reject.
func TestRepairPlansAgainBeforeItsMarker(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		cl := s.writerOf("app", 1)
		s.leaveOpen(cl, kgo.TryCommit, keyed("a", "1"))
		saved := func(kmsg.Key) bool { _, err := os.Stat("saved.jsonl"); return err == nil }
		status, output, _ := s.interrupt(repairAll+" --producer-stopped", saved, func(func()) {
			id, epoch, err := cl.ProducerID(t.Context())
			s.must(err)
			// The partition does not change, so only the coordinator shows the new transaction.
			_, err = (&kmsg.AddPartitionsToTxnRequest{TransactionalID: "app", ProducerID: id, ProducerEpoch: epoch,
				Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: []int32{0}}},
			}).RequestWith(t.Context(), cl)
			s.must(err)
		})
		if status != 1 || !strings.Contains(output, "no marker was written: the transaction changed") {
			t.Errorf("status %d\n%s", status, output)
		}
		s.mustShow("orders", 0)
	})
}

// The records exceed what an audit keeps in memory, and the log what it reads at a time.
func TestLargeLossesAreAuditedInParts(t *testing.T) {
	matrix.SkipUnlessFull(t)
	defer func(limits evidence.Limits) { evidence.Bounded = limits }(evidence.Bounded)
	evidence.Bounded.Scan = 1 << 20
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		var records []*kgo.Record
		for range 31_000 {
			records = append(records, record("orders", 0, "v"))
		}
		s.lose(records...)
		s.command(0, restoreAll+" --to 0")
		e := newSite(t, s.cluster)
		e.awaitUndelivered("app: 30999, at offsets 1 to 30999")
		s.command(0, restoreAll+" --to 30499")
		time.Sleep(time.Minute)
		e.awaitUndelivered("app: 500, at offsets 30500 to 30999")
		for range 4 {
			s.must(s.client.ProduceSync(t.Context(), record("orders", 0, randomText(900_000))).FirstErr())
		}
		s.command(0, restoreAll, "Records restored: 500")
		e.awaitEnding("records_delivered")
	})
}

func TestUndeliveredRecordsWithFewerACLs(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragileWith(t, "", map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
		})
		s.create("orders", fragile)
		e := s.loseAfterPage(2)
		allow := func(operations ...kadm.ACLOperation) {
			_, err := s.admin.CreateACLs(t.Context(), kadm.NewACLs().Topics("orders").Operations(operations...).Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral))
			s.must(err)
		}
		allow(kadm.OpDescribe)
		time.Sleep(time.Minute)
		if r := e.report(); r.Status != diagnose.Unknown || !strings.Contains(fmt.Sprint(r.NotRead), "grant the Read ACL") {
			t.Errorf("an unread marker gives %s and %v", r.Summary, r.NotRead)
		}
		time.Sleep(10 * time.Minute)
		e.dueAlert("KafkaTransactionUnchecked", "warning")
		allow(kadm.OpRead)
		time.Sleep(10 * time.Minute)
		e.awaitUndelivered("app: 2", "unknown without the DescribeConfigs ACL")
	})
}

func TestUndeliveredRecordsConcernAGroupWithoutACommit(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		exporter := s.loseAfterPage(2)
		s.joinWarehouse(kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
		exporter.awaitUndelivered()
		time.Sleep(time.Minute)
		exporter.diagnoseExporter("--group=warehouse").mustSay(t, 1, `has committed records that were aborted`)
	})
}
