package recovery_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// These tests cover how a marker reaches its leader while other brokers fail.

// silentConn is a connection to a broker that accepts requests, and never responds.
type silentConn struct{ net.Conn }

func (silentConn) Write(frame []byte) (int, error) { return len(frame), nil }

// watchedConn reports each request that it has sent. If keep returns false, the response is lost.
type watchedConn struct {
	net.Conn
	keep func(kmsg.Key) bool
}

func (c watchedConn) Write(frame []byte) (int, error) {
	const keyAt = 4
	n, err := c.Conn.Write(frame)
	if err == nil && !c.keep(kmsg.Key(binary.BigEndian.Uint16(frame[keyAt:]))) {
		_, _ = io.ReadFull(c.Conn, make([]byte, 1)) // the broker has handled the request
		c.Conn.Close()
	}
	return n, err
}

func watchRequests(keep func(kmsg.Key) bool) (release func()) {
	return harness.Intercept(func(conn net.Conn, _ string) net.Conn { return watchedConn{conn, keep} })
}

func TestARepairWorksWhileABootstrapBrokerIsDown(t *testing.T) {
	const runs = 8 // a client picks its first bootstrap broker at random
	for _, failure := range []string{"refuses connections", "does not respond"} {
		t.Run(failure, func(t *testing.T) {
			onOrders(t, func(s *harness.Site) {
				var values []string
				for n := range runs {
					values = append(values, fmt.Sprint("app-", n))
					s.LeaveOpen(s.Writer(values[n]), kgo.TryCommit, harness.Keyed("k", values[n]))
				}
				dead := s.Cluster.Bootstrap()[2]
				s.Must(s.Cluster.Stop(3))
				if failure == "does not respond" {
					dead = harness.NewFragile(s.T, "").Cluster.Bootstrap()[0]
				}
				defer harness.Intercept(func(conn net.Conn, address string) net.Conn {
					if address == dead {
						return silentConn{conn}
					}
					return conn
				})()
				for _, id := range values {
					s.Command(0, fmt.Sprintf("repair --kafka.brokers=%s,%s --transactional-id=%s --execute --backup=%[3]s", dead, s.Cluster.Bootstrap()[0], id), isComplete)
				}
				mustShow(s, "orders", 0, values...)
			})
		})
	}
}

func TestAMarkerWithoutAResponseIsNotSentAgain(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		var markers atomic.Int64
		defer watchRequests(func(key kmsg.Key) bool { return key != kmsg.WriteTxnMarkers || markers.Add(1) > 1 })()
		s.MustLack(s.Command(1, repairHang, "may or may not have been written"), isComplete)
		s.Command(0, repairHang, "Nothing to repair")
		if got := markers.Load(); got != 1 {
			t.Errorf("%d markers were sent", got)
		}
	})
}

func TestAFailingReceiptDoesNotHoldUpTheOtherMarkers(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders", "payments", "refunds")
		n.write(1)
		during(n.Site, time.Second, func() { n.finish(kgo.TryCommit) })
		sent := make(chan time.Time, len(n.topics))
		release := watchRequests(func(key kmsg.Key) bool {
			if key == kmsg.WriteTxnMarkers {
				sent <- time.Now()
			}
			return key != kmsg.FindCoordinator || len(sent) == cap(sent)
		})
		defer release()
		n.MustLack(n.Command(0, repairAll, isComplete), "not recorded")
		if first, _, last := <-sent, <-sent, <-sent; last.Sub(first) > 2*time.Second {
			t.Errorf("the markers took %v", last.Sub(first))
		}
		purge(n.Site)
		n.Command(0, checkHang, "Nothing to repair")
	})
}
