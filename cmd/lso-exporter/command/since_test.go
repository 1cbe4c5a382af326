package command

import (
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// newForgetful is like newOrders, but its leaders forget a producer after a minute.
func newForgetful(t *testing.T) *site {
	s := newFragileWith(t, "", map[string]string{"producer.id.expiration.ms": "60000", "producer.id.expiration.check.interval.ms": "10000"})
	s.create("orders", fragile)
	return s
}

// elect gives the fragile partitions a new leader epoch.
func (s *site) elect() { s.during(time.Second, func() {}) }

// deleteBefore moves the log start offset of a topic's first partition. -1 deletes all records.
func (s *site) deleteBefore(topic string, offset int64) {
	_, err := s.admin.DeleteRecords(s.t.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: offset}}})
	s.must(err)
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
func (s *site) fetched(line string, texts ...string) int64 {
	s.t.Helper()
	var received atomic.Int64
	defer intercept(func(conn net.Conn, _ string) net.Conn { return meteredConn{conn, &received} })()
	s.command(0, line, texts...)
	return received.Load()
}

func TestASearchCostsWhatItsPeriodHolds(t *testing.T) {
	block := randomText(100_000)
	var costs []int64
	for _, blocks := range []int{20, 200} {
		inDirectory(t, func(t *testing.T) {
			s := newForgetful(t)
			s.create("clicks", fragile)
			for range blocks {
				for _, topic := range []string{"orders", "clicks"} {
					old := record(topic, 0, block)
					old.Timestamp = time.Now().Add(-72 * time.Hour)
					s.must(s.client.ProduceSync(t.Context(), old).FirstErr())
				}
			}
			s.deleteBefore("clicks", 1)
			_, _, err := s.writer("app").ProducerID(t.Context()) // its next epoch can follow earlier records
			s.must(err)
			s.quickHang(s.writer("app"), time.Second, kgo.TryCommit, kgo.TryAbort, func() {})
			s.produce("clicks", 0, 1)
			time.Sleep(3 * time.Minute)
			costs = append(costs, s.fetched("repair --all --since=25h", "to produce again: 1"))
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
		inDirectory(t, func(t *testing.T) {
			s := newForgetful(t)
			writer := s.writer("app")
			s.leaveOpen(writer, lost, keyed("a", "hung"))
			for range 3 {
				s.commitAs("other", keyed("b", randomText(500_000)))
			}
			time.Sleep(25 * time.Minute)
			s.transact(writer, !lost)
			time.Sleep(3 * time.Minute)
			if plan := s.command(c.status, "repair --all --since=4m", c.text); strings.Contains(plan, "--commit") {
				t.Errorf("a proven outcome needs no statement:\n%s", plan)
			}
			s.command(0, "repair --all --since=2m", "Nothing to repair")
		})
	}
}

func TestDeletedRecordsFailASearchOnlyWhereTheyCanHideALoss(t *testing.T) {
	const warned, failed = "The warnings above say what was not checked", "orders-0 cannot be judged"
	lose := func(s *site) {
		s.quickHang(s.writer("app"), time.Second, kgo.TryCommit, kgo.TryAbort, func() {})
		time.Sleep(time.Second)
	}
	for name, c := range map[string]struct {
		history func(*site)
		status  int
		text    string
	}{
		"a changelog after an election": {func(s *site) {
			s.elect()
			s.commitAs("app", keyed("a", "1"))
			s.commitAs("app", keyed("a", "2"))
			s.compact()
			s.command(1, "repair --range=orders:0:0-1", "cannot be judged")
		}, 0, warned},
		"a repartition topic": {func(s *site) {
			s.create("app-counts-repartition", fragile)
			s.commitAs("app", record("app-counts-repartition", 0, "1"))
			s.elect()
			s.deleteBefore("app-counts-repartition", -1)
		}, 0, warned},
		"a plain topic": {func(s *site) {
			s.produce("orders", 0, 3)
			s.elect()
			s.purge()
		}, 0, warned},
		"a compacted loss": {func(s *site) { lose(s); s.compact() }, 1, failed},
		"a purged loss":    {func(s *site) { lose(s); s.purge() }, 1, failed},
	} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := newForgetful(t)
				c.history(s)
				time.Sleep(2 * time.Minute)
				s.command(c.status, "repair --all --since=1h", c.text)
			})
		})
	}
}

func TestTheRestOfAPartlyDeletedTransactionIsDelivered(t *testing.T) {
	for _, selection := range []string{"--range=orders:0:2", "--all --since=1h"} {
		inDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, fragile, "orders")
			n.loseCommit(time.Second, 3)
			time.Sleep(time.Second)
			n.deleteBefore("orders", 3)
			n.command(1, n.executing("repair "+selection), "produced again: 2", "cannot be judged")
			n.mustShow("orders", 0, "orders-3", "orders-4")
		})
	}
}

func TestASearchFailsForWhatItCannotCheck(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		n.write(1)
		n.elect()
		n.command(1, "repair --all --since=1h", "is still open")
		n.finish(kgo.TryCommit)
		time.Sleep(time.Second)
		n.command(0, "repair --producer-id=0 --since=1h", "Nothing to repair")
		n.command(1, "repair --producer-id=77 --since=1h", "producer 77 cannot be judged")
		n.command(2, "repair --all --cluster-id=", "must not be empty")
		n.command(2, "repair --range=orders:0:5:14", "must be TOPIC:PARTITION")
		n.command(2, "repair --range=orders:0:5,orders:1:5", "repeat the flag")
		n.denyRead("orders")
		n.command(1, "repair --all --since=1h", `Not examined: cannot access topic "orders"`)
	})
}
