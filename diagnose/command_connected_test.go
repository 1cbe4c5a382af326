package diagnose_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// blockPipeline lets pricing feed invoicing while the exporter runs, and then blocks the input of pricing.
func blockPipeline(s *harness.Site) {
	for _, topic := range []string{"orders", "priced", "invoices"} {
		s.Create(topic, harness.Everywhere(1))
	}
	s.Produce("orders", 0, 1)
	time.Sleep(5 * time.Minute)
	s.CommitAs("px-0", harness.Record("priced", 0, "price"))
	s.Commit("pricing", "orders", 0, 1)
	s.Commit("invoicing", "priced", 0, 2)
	s.Begin(s.Writer("import-7"), "orders", 0, 1)
	time.Sleep(11 * time.Minute)
}

func TestWithoutTheLogAQuietGroupMayBeDownstream(t *testing.T) {
	for name, c := range map[string]struct {
		flags []string
		why   string
	}{
		"no collector": {[]string{"--no-collector.txnlog"}, "does not read the transaction log"},
		"topic filter": {[]string{"--topics.exclude=invoices"}, "a topic filter limits the transaction log"},
		"a scope":      {[]string{"--scope.kind=auto", "--groups.include=pricing|invoicing"}, "does not read the transaction log"},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSite(t, harness.NewUnmonitored(t, nil).Cluster, c.flags...)
				blockPipeline(s)
				s.MustServe("/?group=invoicing", "UNKNOWN", "downstream of the blocked group pricing", c.why)
			})
		})
	}
}

func TestWithDescribeACLsAQuietGroupMayBeDownstream(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.DescribeTopics, harness.DescribeGroups, harness.DescribeCluster, harness.DescribeIDs)
		s.Create("shop.priced", harness.Everywhere(1))
		s.Produce("shop.orders", 0, 1)
		s.Produce("shop.priced", 0, 1)
		s.Serve()
		time.Sleep(5 * time.Minute)
		s.Commit("pricing", "shop.orders", 0, 1)
		s.Commit("invoicing", "shop.priced", 0, 1)
		s.Begin(s.Producer("import-7", 15*time.Minute), "shop.orders", 0, 1)
		time.Sleep(11 * time.Minute)
		s.MustServe("/?group=invoicing", "UNKNOWN", "downstream of the blocked group pricing", "may not read the transaction log")
	})
}

// withLedger returns a cluster without an exporter. Only the topic ledger depends on broker 2.
func withLedger(t *testing.T) *harness.Site {
	kafka := harness.NewUnmonitored(t, map[string]string{"transaction.state.log.num.partitions": "1", "offsets.topic.num.partitions": "1"})
	for _, topic := range []string{"__transaction_state", "__consumer_offsets", "orders", "reports"} {
		kafka.Create(topic, []int32{1})
	}
	kafka.Create("ledger", []int32{2})
	kafka.Produce("orders", 0, 1)
	return kafka
}

func loseLedger(s *harness.Site) {
	time.Sleep(2 * time.Minute)
	s.Must(s.Cluster.Kill(2))
	time.Sleep(9 * time.Minute)
}

func TestAnOfflineOutputNamesItsConnection(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, withLedger(t).Cluster)
		time.Sleep(time.Minute)
		relay(s, "books", "orders", 1, "ledger")
		s.Commit("archive", "orders", 0, 1)
		loseLedger(s)
		s.MustServe("/?group=books", "UNKNOWN", "to which producer books-0 writes, probably for group books")
		s.MustServe("/?application=books", "UNKNOWN", "topic ledger has partitions without a leader; it is a topic to which application books writes")
		s.DiagnoseExporter("--group=archive").MustSay(t, 0, `^HEALTHY`)
	})
}

func TestWithoutTheLogAnOfflineTopicMayBeAnOutput(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, withLedger(t).Cluster, "--no-collector.txnlog")
		time.Sleep(time.Minute)
		relay(s, "books", "orders", 1, "ledger")
		slow := s.Writer("books-0") // the exporter sees only this transaction
		s.Begin(slow, "reports", 0, 1)
		time.Sleep(time.Minute)
		s.End(slow, kgo.TryCommit)
		loseLedger(s)
		for _, query := range []string{"group=books", "transaction=books-0"} {
			s.MustServe("/?"+query, "UNKNOWN", "may write, as the exporter does not read the transaction log")
		}
	})
}

func TestAnOfflineTopicMayBeTheOutputOfAnIdleProducer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		kafka := withLedger(t)
		relay(kafka, "books", "orders", 1, "ledger")
		time.Sleep(2 * time.Hour)
		s := harness.NewSite(t, kafka.Cluster)
		loseLedger(s)
		s.MustServe("/?group=books", "UNKNOWN", "to which the producer of group books may write, as none of its transactions was seen")
	})
}

func TestAQuietGroupDependsOnTheInputOfEarlierStages(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, withLedger(t).Cluster)
		s.Produce("ledger", 0, 1)
		time.Sleep(time.Minute)
		relay(s, "reporting", "ledger", 1, "reports")
		s.Commit("mailing", "reports", 0, 2)
		loseLedger(s)
		s.MustServe("/?group=mailing", "UNKNOWN", "which group reporting reads, probably upstream of group mailing")
	})
}

func TestAProducerWithTooManyTopicsMayWriteToAny(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, withLedger(t).Cluster)
		var records []*kgo.Record
		for n := range 200 {
			topic := fmt.Sprint("account-", n)
			s.Create(topic, []int32{1})
			records = append(records, harness.Record(topic, 0, "entry"))
		}
		time.Sleep(time.Minute)
		s.CommitAs("books-0", records...)
		s.CommitAs("books-0", harness.Record("ledger", 0, "entry"))
		s.CommitAs("books-0", records...)
		loseLedger(s)
		for _, query := range []string{"application=books", "transaction=books-0"} {
			s.MustServe("/?"+query, "UNKNOWN", "may write, as it has more topics than the exporter remembers")
		}
	})
}

func TestAProducersOldHangStaysInItsSelection(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		kafka := withLedger(t)
		id, _ := kafka.Hang("ledger")
		time.Sleep(2 * time.Hour)
		s := harness.NewSite(t, kafka.Cluster)
		s.CommitAs(id, harness.Record("reports", 0, "entry"))
		time.Sleep(11 * time.Minute)
		s.DiagnoseExporter("--application=billing").MustSay(t, 1, `hanging`)
		s.DiagnoseExporter("--transactional-id="+id).MustSay(t, 1, `hanging`)
	})
}

func TestAHangBehindAnotherStaysInItsApplication(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		kafka := withLedger(t)
		kafka.LeaveOpen(kafka.Writer("import-7"), kgo.TryCommit, harness.Record("ledger", 0, "entry"))
		time.Sleep(time.Minute)
		kafka.LeaveOpen(kafka.Writer("books-0"), kgo.TryCommit, harness.Record("ledger", 0, "entry"))
		time.Sleep(2 * time.Hour)
		s := harness.NewSite(t, kafka.Cluster)
		s.CommitAs("books-1", harness.Record("reports", 0, "entry"))
		time.Sleep(11 * time.Minute)
		s.DiagnoseExporter("--application=books").MustSay(t, 1, `books-0`)
	})
}
