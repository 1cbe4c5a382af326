package diagnose_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

const twoTeams = "--applications=[{name: invoicing, team: sales, groups: invoicing, transactional_ids: invoicing-.*}, {name: books, team: finance, transactional_ids: books-.*}]"

// mustBeHealthy checks each way to select the service invoicing.
func mustBeHealthy(s *harness.Site) {
	s.T.Helper()
	for _, query := range []string{"application=invoicing", "team=sales", "group=invoicing", "topic=invoices", "topic=orders", "transaction=invoicing-0", "group=invoicing&topic=orders"} {
		if _, body := harness.Get(s.T, s.URL+"/api/v1/status?"+query); !strings.Contains(body, `"status":"healthy"`) || strings.Contains(body, "checking") {
			s.T.Errorf("%s: %s", query, body)
		}
	}
}

// twoServices starts an exporter. invoicing has turned orders into invoices, and books has written to ledger, which
// is only on broker 2 and which audit has read.
func twoServices(t *testing.T) *harness.Site {
	kafka := harness.NewUnmonitored(t, map[string]string{"transaction.state.log.num.partitions": "1", "offsets.topic.num.partitions": "1"})
	kafka.Create("__transaction_state", []int32{1})
	kafka.Create("__consumer_offsets", []int32{1})
	s := harness.NewSite(t, kafka.Cluster, twoTeams)
	s.Create("orders", []int32{1})
	s.Create("invoices", []int32{1})
	s.Create("ledger", []int32{2})
	s.Produce("orders", 0, 1)
	time.Sleep(time.Minute)
	relay(s, "invoicing", "orders", 1, "invoices")
	s.CommitAs("books-0", harness.Record("ledger", 0, "entry"))
	time.Sleep(11 * time.Minute)
	s.Commit("audit", "ledger", 0, 2)
	return s
}

func TestAnotherTeamsHangLeavesAServiceHealthy(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := twoServices(t)
		s.Hang("ledger")
		time.Sleep(8 * time.Minute)
		s.DiagnoseExporter("--group=audit").MustSay(t, 1, `hanging`)
		mustBeHealthy(s)
	})
}

func TestAnUnfinishedCheckNamesItsConnection(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := twoServices(t)
		s.LeaveOpen(s.Writer("import"), kgo.TryAbort, harness.Record("ledger", 0, "entry"))
		time.Sleep(3 * time.Minute)
		for _, query := range []string{"application=books", "team=finance"} {
			s.MustServe("/?"+query, "UNKNOWN", "has not finished in topic ledger, to which application books writes")
		}
		s.MustServe("/?transaction=books-0", "UNKNOWN", "in topic ledger, to which transactional ID books-0 writes")
		mustBeHealthy(s)
	})
}

func TestOnlyAGroupBehindABlockedApplicationMayBeDownstream(t *testing.T) {
	for name, restarted := range map[string]bool{"seen by the exporter": false, "before its start": true} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSite(t, harness.NewUnmonitored(t, map[string]string{"offsets.topic.num.partitions": "1"}).Cluster)
				for _, topic := range []string{"orders", "priced", "invoices", "clicks", "sessions", "notices"} {
					s.Create(topic, harness.Everywhere(1))
				}
				for _, topic := range []string{"orders", "clicks", "notices"} {
					s.Produce(topic, 0, 1)
				}
				s.Commit("notifier", "notices", 0, 1)
				time.Sleep(time.Minute)
				relay(s, "pricing", "orders", 1, "priced")
				relay(s, "invoicing", "priced", 2, "invoices")
				relay(s, "tracking", "clicks", 1, "sessions")
				s.Commit("mailing", "invoices", 0, 2)
				s.Commit("analytics", "sessions", 0, 2)
				s.Begin(s.Writer("import-7"), "orders", 0, 1)
				if restarted {
					s = harness.NewSite(t, s.Cluster)
				}
				time.Sleep(11 * time.Minute)

				s.MustServe("/?group=invoicing", "UNKNOWN", "downstream of the blocked group pricing: it reads topic priced, which producer pricing-0 writes")
				s.MustServe("/?group=mailing", "UNKNOWN", "downstream of the blocked group pricing: it reads topic invoices, which producer invoicing-0 writes")
				for _, group := range []string{"notifier", "analytics", "tracking"} {
					s.DiagnoseExporter("--group="+group).MustSay(t, 0, `^HEALTHY`)
				}
			})
		})
	}
}

func TestAnUnseenOutputMayBeAnyQuietTopic(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		before := harness.NewUnmonitored(t, nil)
		before.Create("orders", harness.Everywhere(1))
		before.Create("priced", harness.Everywhere(1))
		before.Produce("orders", 0, 1)
		relay(before, "pricing", "orders", 1, "priced")
		before.Commit("invoicing", "priced", 0, 2)
		time.Sleep(2 * time.Hour)
		before.Begin(before.Writer("import-7"), "orders", 0, 1)
		s := harness.NewSite(t, before.Cluster)
		time.Sleep(11 * time.Minute)
		s.MustServe("/?group=invoicing", "UNKNOWN", "has not seen to which topics application pricing writes")
	})
}

func TestAnotherTeamsOfflinePartitionLeavesAServiceHealthy(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := twoServices(t)
		s.Must(s.Cluster.Kill(2))
		time.Sleep(3 * time.Minute)
		mustBeHealthy(s)
		if d := s.DiagnoseExporter("--application=books"); d.Status == 0 {
			t.Errorf("%+v", d)
		}
	})
}
