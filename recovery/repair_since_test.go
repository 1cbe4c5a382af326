package recovery_test

import (
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// newForgetful is like harness.NewOrders, but its leaders forget a producer after a minute.
func newForgetful(t *testing.T) *harness.Site {
	s := harness.NewFragileWith(t, "", map[string]string{"producer.id.expiration.ms": "60000", "producer.id.expiration.check.interval.ms": "10000"})
	s.Create("orders", harness.Fragile)
	return s
}

// elect gives the fragile partitions a new leader epoch.
func elect(s *harness.Site) { during(s, time.Second, func() {}) }

// deleteBefore moves the log start offset of a topic's first partition. -1 deletes all records.
func deleteBefore(s *harness.Site, topic string, offset int64) {
	_, err := s.Admin.DeleteRecords(s.T.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: offset}}})
	s.Must(err)
}

type meteredConn struct {
	net.Conn
	received *atomic.Int64
}

func (c meteredConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received.Add(int64(n))
	return n, err
}

// fetched runs a command that must succeed, and returns the bytes that it has received.
func fetched(s *harness.Site, line string, texts ...string) int64 {
	s.T.Helper()
	var received atomic.Int64
	defer harness.Intercept(func(conn net.Conn, _ string) net.Conn { return meteredConn{conn, &received} })()
	s.Command(0, line, texts...)
	return received.Load()
}

func TestASearchCostsWhatItsPeriodHolds(t *testing.T) {
	block := randomText(100_000)
	var costs []int64
	for _, blocks := range []int{20, 200} {
		harness.InDirectory(t, func(t *testing.T) {
			s := newForgetful(t)
			s.Create("clicks", harness.Fragile)
			for range blocks {
				for _, topic := range []string{"orders", "clicks"} {
					old := harness.Record(topic, 0, block)
					old.Timestamp = time.Now().Add(-72 * time.Hour)
					s.Must(s.Client.ProduceSync(t.Context(), old).FirstErr())
				}
			}
			deleteBefore(s, "clicks", 1)
			_, _, err := s.Writer("app").ProducerID(t.Context()) // its next epoch can follow earlier records
			s.Must(err)
			quickHang(s, s.Writer("app"), time.Second, kgo.TryCommit, kgo.TryAbort, func() {})
			s.Produce("clicks", 0, 1)
			time.Sleep(3 * time.Minute)
			costs = append(costs, fetched(s, "repair --all --since=25h", "to produce again: 1"))
		})
	}
	t.Logf("bytes fetched: %d", costs)
	if costs[1] > costs[0]*11/10 {
		t.Errorf("ten times the old data raises the bytes from %d to %d", costs[0], costs[1])
	}
}

func TestASearchFollowsATransactionToItsStart(t *testing.T) {
	for lost, c := range map[kgo.TransactionEndTry]struct {
		status int
		text   string
	}{
		kgo.TryCommit: {0, "Records of orders-0 at offset 0 to produce again: 1"},
		kgo.TryAbort:  {1, "offsets 0 to 0 are aborted, but got a COMMIT marker"},
	} {
		harness.InDirectory(t, func(t *testing.T) {
			s := newForgetful(t)
			writer := s.Writer("app")
			s.LeaveOpen(writer, lost, harness.Keyed("a", "hung"))
			for range 3 {
				s.CommitAs("other", harness.Keyed("b", randomText(500_000)))
			}
			time.Sleep(25 * time.Minute)
			transact(s, writer, !lost)
			time.Sleep(3 * time.Minute)
			if plan := s.Command(c.status, "repair --all --since=4m", c.text); strings.Contains(plan, "--commit") {
				t.Errorf("a proven outcome needs no statement:\n%s", plan)
			}
			s.Command(0, "repair --all --since=2m", "Nothing to repair")
		})
	}
}

func TestDeletedRecordsFailASearchOnlyWhereTheyCanHideALoss(t *testing.T) {
	const warned, failed = "The warnings above say what was not checked", "orders-0 cannot be judged"
	lose := func(s *harness.Site) {
		quickHang(s, s.Writer("app"), time.Second, kgo.TryCommit, kgo.TryAbort, func() {})
		time.Sleep(time.Second)
	}
	for name, c := range map[string]struct {
		history func(*harness.Site)
		status  int
		text    string
	}{
		"a changelog after an election": {func(s *harness.Site) {
			elect(s)
			s.CommitAs("app", harness.Keyed("a", "1"))
			s.CommitAs("app", harness.Keyed("a", "2"))
			compact(s)
			s.Command(1, "repair --range=orders:0:0-1", "cannot be judged")
		}, 0, warned},
		"a repartition topic": {func(s *harness.Site) {
			s.Create("app-counts-repartition", harness.Fragile)
			s.CommitAs("app", harness.Record("app-counts-repartition", 0, "1"))
			elect(s)
			deleteBefore(s, "app-counts-repartition", -1)
		}, 0, warned},
		"a plain topic": {func(s *harness.Site) {
			s.Produce("orders", 0, 3)
			elect(s)
			purge(s)
		}, 0, warned},
		"a compacted loss": {func(s *harness.Site) { lose(s); compact(s) }, 1, failed},
		"a purged loss":    {func(s *harness.Site) { lose(s); purge(s) }, 1, failed},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := newForgetful(t)
				c.history(s)
				time.Sleep(2 * time.Minute)
				s.Command(c.status, "repair --all --since=1h", c.text)
			})
		})
	}
}

func TestTheRestOfAPartlyDeletedTransactionIsDelivered(t *testing.T) {
	for _, selection := range []string{"--range=orders:0:2", "--all --since=1h"} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, harness.Fragile, "orders")
			n.loseCommit(time.Second, 3)
			time.Sleep(time.Second)
			deleteBefore(n.Site, "orders", 3)
			n.Command(1, n.executing("repair "+selection), "produced again: 2", "cannot be judged")
			mustShow(n.Site, "orders", 0, "orders-3", "orders-4")
		})
	}
}

func TestASearchFailsForWhatItCannotCheck(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.write(1)
		elect(n.Site)
		n.Command(1, "repair --all --since=1h", "is still open")
		n.finish(kgo.TryCommit)
		time.Sleep(time.Second)
		n.Command(0, "repair --producer-id=0 --since=1h", "Nothing to repair")
		n.Command(1, "repair --producer-id=77 --since=1h", "producer 77 cannot be judged")
		n.Command(2, "repair --all --cluster-id=", "must not be empty")
		n.Command(2, "repair --range=orders:0:5:14", "must be TOPIC:PARTITION")
		n.Command(2, "repair --range=orders:0:5,orders:1:5", "repeat the flag")
		n.denyRead("orders")
		n.Command(1, "repair --all --since=1h", `Not examined: cannot access topic "orders"`)
	})
}
