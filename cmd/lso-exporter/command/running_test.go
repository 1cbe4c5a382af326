package command

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// This file is about committed records that lost their marker, and that a running transaction covers.

// The words of a report that warns of such records, and of one that offers to end the transaction.
const (
	warnsOfCommitted = "would also lose earlier, committed records"
	offersRestart    = "restart it with the same transactional ID"
	offersAbort      = "forceTerminateTransaction"
)

// coverCommit commits the record at offset 2 in an outage, and leaves the next transaction open above it.
func (n *numbered) coverCommit(outage time.Duration) {
	n.write(1)
	n.finish(kgo.TryCommit)
	time.Sleep(41 * time.Second)
	n.write(1)
	n.during(outage, func() { n.finish(kgo.TryCommit) })
	n.write(1)
}

// reportText returns a report without its line breaks.
func (s *site) reportText(flags string) string {
	_, stdout, _ := s.start(s.t.Context(), "diagnose "+flags)
	return strings.Join(strings.Fields(stdout), " ")
}

// mustNeverOfferAbort follows an exporter's report for a minute. The last one must warn of committed records.
func (s *site) mustNeverOfferAbort() {
	s.t.Helper()
	var report string
	for range 12 {
		time.Sleep(5 * time.Second)
		if report = s.reportText("--exporter " + s.base); strings.Contains(report, offersRestart) || strings.Contains(report, offersAbort) {
			s.t.Fatalf("the report offers to abort committed records: %s", report)
		}
	}
	if !strings.Contains(report, warnsOfCommitted) {
		s.t.Fatalf("the report does not warn of committed records: %s", report)
	}
}

func TestARunningTransactionAboveCommittedRecords(t *testing.T) {
	const long, betweenSweeps = 25 * time.Second, time.Second
	for name, prepare := range map[string]func(*numbered){
		"the exporter starts afterwards": func(n *numbered) { n.coverCommit(long); n.replaceExporter() },
		"a sidecar starts afterwards": func(n *numbered) {
			n.coverCommit(long)
			n.replaceExporter("--scope.kind=auto", "--topics.include=orders")
		},
		"the exporter watches":     func(n *numbered) { n.replaceExporter(); n.coverCommit(long) },
		"no sweep sees the outage": func(n *numbered) { n.replaceExporter(); n.coverCommit(betweenSweeps) },
	} {
		for _, version := range []int{1, 2} {
			for _, how := range matrix.Choose([]kgo.TransactionEndTry{kgo.TryAbort}, []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit}) {
				t.Run(fmt.Sprintf("%s, version %d, commits %v", name, version, how), func(t *testing.T) {
					inDirectory(t, func(t *testing.T) {
						n := newNumbered(t, version, fragile, "orders")
						prepare(n)
						n.exporter.mustNeverOfferAbort()
						n.finish(how)
						if how == kgo.TryAbort {
							n.exporter.mustReport(undeliveredAt2)
							n.command(0, n.executing(n.exporter.pageCommand(undeliveredAlert)))
						}
						n.exporter.mustReport()
						n.mustBeWhole()
					})
				})
			}
		}
	}
}

func TestAnUnnoticedOutageOfSeveralReplicas(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.replaceExporter("--sweep.interval=1m")
		n.write(1)
		n.endOffline(n.producer, kgo.TryCommit)
		n.write(1)
		time.Sleep(3 * time.Minute)
		n.exporter.mustNeverOfferAbort()
	})
}

func TestACoveringTransactionThatEndsBeforeItsLookupPages(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		n.coverCommit(25 * time.Second)
		n.replaceExporter()
		n.restartProducer()
		n.exporter.mustReport(undeliveredAt2)
	})
}

func TestACoveringTransactionBehindAnotherPages(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		other := n.writer("other")
		n.begin(other, "orders", 0, 1)
		n.write(1)
		n.during(25*time.Second, func() { n.finish(kgo.TryCommit) })
		n.write(1)
		n.replaceExporter()
		n.exporter.mustReport()
		n.finish(kgo.TryAbort)
		n.exporter.mustReport("Undelivered: Undelivered records of transactional ID app: 1, at offsets 1 to 1.")
	})
}

func TestACoveredCommitOnKafka28(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := onVendor(t, "kafka-2.8", 1, "orders")
		n.coverCommit(25 * time.Second)
		time.Sleep(untilTheStallPages)
		n.replaceExporter()
		n.mustLack(n.reportText("--exporter "+n.exporter.base), "kafka-transactions.sh")
		time.Sleep(time.Minute)
		report := n.command(1, "diagnose --exporter "+n.exporter.base, "Do not abort it, and do not restart its producer yet")
		n.mustLack(report, "kafka-transactions.sh")
		n.finish(kgo.TryAbort)
		n.exporter.mustReport(undeliveredAt2)
	})
}

func TestAnUnprovenHangFromBeforeTheStartKeepsItsTicket(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		n.write(1)
		n.during(25*time.Second, func() { n.finish(kgo.TryAbort) })
		n.compactStateLog()
		n.replaceExporter()
		n.exporter.mustReport()
		n.write(1)
		n.finish(kgo.TryCommit)
		n.exporter.mustReport("Unchecked: The records of transactional ID app at offsets 0 to 0 got the marker COMMIT")
	})
}

func TestProofOnCoveredRecordsOutlastsCompaction(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		n.coverCommit(25 * time.Second)
		n.replaceExporter()
		time.Sleep(time.Minute)
		n.compactStateLog()
		n.finish(kgo.TryAbort)
		n.exporter.mustReport(undeliveredAt2)
	})
}

// An election alone shows no loss, so it costs a healthy transaction neither an alert nor the usual steps.
func TestAHealthyTransactionThatSpansAnElection(t *testing.T) {
	for _, c := range []struct {
		version int
		denied  string
		how     kgo.TransactionEndTry
		want    []string
	}{
		{1, "", kgo.TryCommit, nil},
		{1, "", kgo.TryAbort, nil},
		{2, "", kgo.TryCommit, nil},
		{2, "", kgo.TryAbort, nil},
		{2, "__transaction_state", kgo.TryCommit, nil},
		{2, "__transaction_state", kgo.TryAbort, []string{"Unchecked: The check needs the Read ACL"}},
	} {
		t.Run(fmt.Sprintf("version %d, commits %v, without Read on %q", c.version, c.how, c.denied), func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				n := newNumbered(t, c.version, fragile, "orders")
				if c.denied != "" {
					n.denyRead(c.denied)
				}
				n.write(1)
				n.finish(kgo.TryCommit)
				time.Sleep(41 * time.Second)
				n.write(1)
				n.during(5*time.Second, func() {})
				n.replaceExporter()
				n.exporter.mustReport()
				tap := n.tap()
				n.command(1, "diagnose --exporter "+n.exporter.base, "Before any abort, save the records", offersRestart, offersAbort)
				if fetches := tap.after(3 * time.Minute)["Fetch"]; fetches > 0 {
					t.Errorf("%d further Fetch requests", fetches)
				}
				n.finish(c.how)
				n.exporter.mustReport(c.want...)
			})
		})
	}
}

func TestASuspicionOfCoveredRecordsOutlastsARestart(t *testing.T) {
	const keepsProof = "--transactions.proof-directory=proofs"
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, fragile, "orders")
		n.write(1)
		n.finish(kgo.TryCommit)
		time.Sleep(time.Second) // too short to tell the two commits apart
		n.write(1)
		n.during(25*time.Second, func() { n.finish(kgo.TryCommit) })
		n.write(1)
		n.replaceExporter(keepsProof)
		n.exporter.mustNeverOfferAbort()
		n.exporter.stop()
		n.restartProducer()
		n.replaceExporter(keepsProof)
		n.exporter.mustReport("Unchecked: The records of transactional ID app at offsets 2 to")
	})
}

func TestTheWarningLastsAsLongAsTheTransaction(t *testing.T) {
	const rarely = "--sweep.interval=5m"
	for name, prepare := range map[string]func(*numbered){
		"the exporter starts afterwards": func(n *numbered) { n.coverCommit(25 * time.Second); n.replaceExporter(rarely) },
		"the exporter watches":           func(n *numbered) { n.replaceExporter(rarely); n.coverCommit(25 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			matrix.SkipUnlessFull(t)
			inDirectory(t, func(t *testing.T) {
				s := newFragileWith(t, "", map[string]string{"transaction.max.timeout.ms": fmt.Sprint((72 * time.Hour).Milliseconds())})
				s.create("orders", fragile)
				sink := connect(t, s.cluster, kgo.TransactionalID("app"), kgo.TransactionTimeout(72*time.Hour), kgo.RecordPartitioner(kgo.ManualPartitioner()))
				n := &numbered{site: s, producer: sink, topics: []string{"orders"}, committed: make(map[string]bool)}
				prepare(n)
				time.Sleep(25 * time.Hour)
				n.exporter.mustNeverOfferAbort()
			})
		})
	}
}

func TestAbortsOfUnknownOutcomeShareOneTicket(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders", "payments", "ledger")
		n.denyRead("__transaction_state")
		n.write(1)
		n.during(5*time.Second, func() {})
		n.replaceExporter()
		n.exporter.mustReport()
		n.restartProducer()
		n.exporter.mustReport("Unchecked: The check needs the Read ACL")
		n.command(1, "diagnose --exporter "+n.exporter.base, "1 of 3 unchecked partitions", "--range=payments:0:0")
	})
}

func TestAWatchedFailoverBesideAStoppedFollowerIsNoTicket(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3, 1}, "orders")
		n.denyRead("__transaction_state")
		n.replaceExporter()
		n.must(n.cluster.Stop(3))
		time.Sleep(time.Minute)
		n.write(1)
		n.during(20*time.Second, func() {})
		n.restartProducer()
		n.exporter.mustReport()
	})
}

func TestReadsOfSpanningTransactionsArePaced(t *testing.T) {
	const partitions, requestsPerSecond, ofASweep = 150, 200, 40
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", slices.Repeat([][]int32{{2, 3, 1}}, partitions)...)
		sink := s.writer("sink")
		s.must(sink.BeginTransaction())
		for partition := range int32(partitions) {
			s.must(sink.ProduceSync(t.Context(), record("orders", partition, "a")).FirstErr())
		}
		s.during(time.Second, func() {})
		tap := s.tap()
		newSite(t, s.cluster)
		fetches := 0
		for range 60 {
			sent := tap.after(time.Second)
			fetches += sent["Fetch"]
			if n := sent["Fetch"] + sent["ListOffsets"]; n > requestsPerSecond+ofASweep {
				t.Errorf("%d requests in one second", n)
			}
		}
		if fetches < partitions {
			t.Errorf("only %d Fetch requests", fetches)
		}
	})
}

func TestAnElectionWithoutTheReadACLIsNoTicket(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		n.denyRead("orders")
		n.write(1)
		n.during(5*time.Second, func() {})
		n.replaceExporter()
		n.exporter.mustReport()
		n.finish(kgo.TryCommit)
		n.exporter.mustReport()
	})
}

func TestARollingRestartBesideALongTransactionReadsNoLog(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3, 1}, "orders")
		n.replaceExporter()
		n.write(1)
		tap := n.tap()
		for _, broker := range []kafka.BrokerID{2, 3} {
			n.must(n.cluster.Stop(broker))
			time.Sleep(40 * time.Second)
			n.must(n.cluster.Start(broker))
			time.Sleep(40 * time.Second)
		}
		n.finish(kgo.TryCommit)
		if sent := tap.after(time.Minute); sent["OffsetForLeaderEpoch"] > 0 { // it precedes every scan
			t.Errorf("the exporter sent %v", sent)
		}
	})
}

func TestAStartBesideHealthyTransactionsReadsNoLog(t *testing.T) {
	const brokers = 3
	transactions := matrix.Choose(120, 1000)
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", slices.Repeat([][]int32{{1}, {2}, {3}}, transactions/brokers+1)...)
		for partition := range int32(transactions) {
			s.must(s.client.ProduceSync(t.Context(), record("orders", partition, "before the election")).FirstErr())
		}
		s.during(time.Second, func() {})
		for partition := range int32(transactions) {
			s.begin(s.writer(fmt.Sprint("app-", partition)), "orders", partition, 1)
		}
		tap := s.tap()
		e := newSite(t, s.cluster, withoutLog)
		sent := tap.after(time.Minute)
		if sent["Fetch"] > 0 || sent["OffsetForLeaderEpoch"] != 1 { // only broker 2 has had elections
			t.Errorf("the exporter sent %v", sent)
		}
		e.mustReport()
	})
}

func TestADirectDiagnosisWarnsOfEveryCoveredCommit(t *testing.T) {
	const older = 9 // more than are examined for their age alone
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		n.create("events", slices.Repeat([][]int32{{1}}, older)...)
		for partition := range int32(older) {
			n.begin(n.writer(fmt.Sprint("slow-", partition)), "events", partition, 1)
		}
		n.coverCommit(25 * time.Second)
		time.Sleep(20 * time.Second)
		if report := n.reportText("--output=json"); !strings.Contains(report, warnsOfCommitted) || strings.Contains(report, "--transactionalId app") {
			t.Errorf("the report does not protect the committed record: %s", report)
		}
	})
}
