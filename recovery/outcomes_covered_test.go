package recovery_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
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
	during(n.Site, outage, func() { n.finish(kgo.TryCommit) })
	n.write(1)
}

// reportText returns a report without its line breaks.
func reportText(s *harness.Site, flags string) string {
	_, stdout, _ := s.Run(s.T.Context(), "diagnose "+flags)
	return strings.Join(strings.Fields(stdout), " ")
}

// mustNeverOfferAbort follows an exporter's report for a minute. The last one must warn of committed records.
func mustNeverOfferAbort(s *harness.Site) {
	s.T.Helper()
	var report string
	for range 12 {
		time.Sleep(5 * time.Second)
		if report = reportText(s, "--exporter "+s.URL); strings.Contains(report, offersRestart) || strings.Contains(report, offersAbort) {
			s.T.Fatalf("the report offers to abort committed records: %s", report)
		}
	}
	if !strings.Contains(report, warnsOfCommitted) {
		s.T.Fatalf("the report does not warn of committed records: %s", report)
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
					harness.InDirectory(t, func(t *testing.T) {
						n := newNumbered(t, version, harness.Fragile, "orders")
						prepare(n)
						mustNeverOfferAbort(n.exporter)
						n.finish(how)
						if how == kgo.TryAbort {
							mustReport(n.exporter, undeliveredAt2)
							n.Command(0, n.executing(pageCommand(n.exporter, undeliveredAlert)))
						}
						mustReport(n.exporter)
						n.mustBeWhole()
					})
				})
			}
		}
	}
}

func TestAnUnnoticedOutageOfSeveralReplicas(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.replaceExporter("--sweep.interval=1m")
		n.write(1)
		n.EndOffline(n.producer, kgo.TryCommit)
		n.write(1)
		time.Sleep(3 * time.Minute)
		mustNeverOfferAbort(n.exporter)
	})
}

func TestACoveringTransactionThatEndsBeforeItsLookupPages(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.coverCommit(25 * time.Second)
		n.replaceExporter()
		n.restartProducer()
		mustReport(n.exporter, undeliveredAt2)
	})
}

func TestACoveringTransactionBehindAnotherPages(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		other := n.Writer("other")
		n.Begin(other, "orders", 0, 1)
		n.write(1)
		during(n.Site, 25*time.Second, func() { n.finish(kgo.TryCommit) })
		n.write(1)
		n.replaceExporter()
		mustReport(n.exporter)
		n.finish(kgo.TryAbort)
		mustReport(n.exporter, "Undelivered: Undelivered records of transactional ID app: 1, at offsets 1 to 1.")
	})
}

func TestACoveredCommitOnKafka28(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "kafka-2.8", 1, "orders")
		n.coverCommit(25 * time.Second)
		time.Sleep(untilTheStallPages)
		n.replaceExporter()
		n.MustLack(reportText(n.Site, "--exporter "+n.exporter.URL), "kafka-transactions.sh")
		time.Sleep(time.Minute)
		report := n.Command(1, "diagnose --exporter "+n.exporter.URL, "Do not abort it, and do not restart its producer yet")
		n.MustLack(report, "kafka-transactions.sh")
		n.finish(kgo.TryAbort)
		mustReport(n.exporter, undeliveredAt2)
	})
}

func TestAnUnprovenHangFromBeforeTheStartKeepsItsTicket(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.write(1)
		during(n.Site, 25*time.Second, func() { n.finish(kgo.TryAbort) })
		compactStateLog(n.Site)
		n.replaceExporter()
		mustReport(n.exporter)
		n.write(1)
		n.finish(kgo.TryCommit)
		mustReport(n.exporter, "Unchecked: The records of transactional ID app at offsets 0 to 0 got the marker COMMIT")
	})
}

func TestProofOnCoveredRecordsOutlastsCompaction(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.coverCommit(25 * time.Second)
		n.replaceExporter()
		time.Sleep(time.Minute)
		compactStateLog(n.Site)
		n.finish(kgo.TryAbort)
		mustReport(n.exporter, undeliveredAt2)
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
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, c.version, harness.Fragile, "orders")
				if c.denied != "" {
					n.denyRead(c.denied)
				}
				n.write(1)
				n.finish(kgo.TryCommit)
				time.Sleep(41 * time.Second)
				n.write(1)
				during(n.Site, 5*time.Second, func() {})
				n.replaceExporter()
				mustReport(n.exporter)
				tap := tapRequests(n.Site)
				n.Command(1, "diagnose --exporter "+n.exporter.URL, "Before any abort, save the records", offersRestart, offersAbort)
				if fetches := tap.after(3 * time.Minute)["Fetch"]; fetches > 0 {
					t.Errorf("%d further Fetch requests", fetches)
				}
				n.finish(c.how)
				mustReport(n.exporter, c.want...)
			})
		})
	}
}

func TestASuspicionOfCoveredRecordsOutlastsARestart(t *testing.T) {
	const keepsProof = "--transactions.proof-directory=proofs"
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "orders")
		n.write(1)
		n.finish(kgo.TryCommit)
		time.Sleep(time.Second) // too short to tell the two commits apart
		n.write(1)
		during(n.Site, 25*time.Second, func() { n.finish(kgo.TryCommit) })
		n.write(1)
		n.replaceExporter(keepsProof)
		mustNeverOfferAbort(n.exporter)
		n.exporter.Stop()
		n.restartProducer()
		n.replaceExporter(keepsProof)
		mustReport(n.exporter, "Unchecked: The records of transactional ID app at offsets 2 to")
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
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewFragileWith(t, "", map[string]string{"transaction.max.timeout.ms": fmt.Sprint((72 * time.Hour).Milliseconds())})
				s.Create("orders", harness.Fragile)
				sink := harness.Connect(t, s.Cluster, kgo.TransactionalID("app"), kgo.TransactionTimeout(72*time.Hour), kgo.RecordPartitioner(kgo.ManualPartitioner()))
				n := &numbered{Site: s, producer: sink, topics: []string{"orders"}, committed: make(map[string]bool)}
				prepare(n)
				time.Sleep(25 * time.Hour)
				mustNeverOfferAbort(n.exporter)
			})
		})
	}
}

func TestAbortsOfUnknownOutcomeShareOneTicket(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders", "payments", "ledger")
		n.denyRead("__transaction_state")
		n.write(1)
		during(n.Site, 5*time.Second, func() {})
		n.replaceExporter()
		mustReport(n.exporter)
		n.restartProducer()
		mustReport(n.exporter, "Unchecked: The check needs the Read ACL")
		n.Command(1, "diagnose --exporter "+n.exporter.URL, "1 of 3 unchecked partitions", "--range=payments:0:0")
	})
}

func TestAWatchedFailoverBesideAStoppedFollowerIsNoTicket(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3, 1}, "orders")
		n.denyRead("__transaction_state")
		n.replaceExporter()
		n.Must(n.Cluster.Stop(3))
		time.Sleep(time.Minute)
		n.write(1)
		during(n.Site, 20*time.Second, func() {})
		n.restartProducer()
		mustReport(n.exporter)
	})
}

func TestReadsOfSpanningTransactionsArePaced(t *testing.T) {
	const partitions, requestsPerSecond, ofASweep = 150, 200, 40
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", slices.Repeat([][]int32{{2, 3, 1}}, partitions)...)
		sink := s.Writer("sink")
		s.Must(sink.BeginTransaction())
		for partition := range int32(partitions) {
			s.Must(sink.ProduceSync(t.Context(), harness.Record("orders", partition, "a")).FirstErr())
		}
		during(s, time.Second, func() {})
		tap := tapRequests(s)
		harness.NewSite(t, s.Cluster)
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
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.denyRead("orders")
		n.write(1)
		during(n.Site, 5*time.Second, func() {})
		n.replaceExporter()
		mustReport(n.exporter)
		n.finish(kgo.TryCommit)
		mustReport(n.exporter)
	})
}

func TestARollingRestartBesideALongTransactionReadsNoLog(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3, 1}, "orders")
		n.replaceExporter()
		n.write(1)
		tap := tapRequests(n.Site)
		for _, broker := range []kafka.BrokerID{2, 3} {
			n.Must(n.Cluster.Stop(broker))
			time.Sleep(40 * time.Second)
			n.Must(n.Cluster.Start(broker))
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
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", slices.Repeat([][]int32{{1}, {2}, {3}}, transactions/brokers+1)...)
		for partition := range int32(transactions) {
			s.Must(s.Client.ProduceSync(t.Context(), harness.Record("orders", partition, "before the election")).FirstErr())
		}
		during(s, time.Second, func() {})
		for partition := range int32(transactions) {
			s.Begin(s.Writer(fmt.Sprint("app-", partition)), "orders", partition, 1)
		}
		tap := tapRequests(s)
		e := harness.NewSite(t, s.Cluster, harness.WithoutLog)
		sent := tap.after(time.Minute)
		if sent["Fetch"] > 0 || sent["OffsetForLeaderEpoch"] != 1 { // only broker 2 has had elections
			t.Errorf("the exporter sent %v", sent)
		}
		mustReport(e)
	})
}

func TestADirectDiagnosisWarnsOfEveryCoveredCommit(t *testing.T) {
	const older = 9 // more than are examined for their age alone
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.Create("events", slices.Repeat([][]int32{{1}}, older)...)
		for partition := range int32(older) {
			n.Begin(n.Writer(fmt.Sprint("slow-", partition)), "events", partition, 1)
		}
		n.coverCommit(25 * time.Second)
		time.Sleep(20 * time.Second)
		if report := reportText(n.Site, "--output=json"); !strings.Contains(report, warnsOfCommitted) || strings.Contains(report, "--transactionalId app") {
			t.Errorf("the report does not protect the committed record: %s", report)
		}
	})
}
