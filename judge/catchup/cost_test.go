package catchup_test

import (
	"bytes"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// traffic is what connections have carried.
type traffic struct {
	requests, bytes atomic.Int64
	namedOthers     atomic.Bool // a request has named a topic or group of another team
}

type countingConn struct {
	net.Conn
	total *traffic
}

func (c countingConn) Write(request []byte) (int, error) {
	c.total.requests.Add(1)
	c.total.bytes.Add(int64(len(request)))
	if bytes.Contains(request, []byte("others-")) {
		c.total.namedOthers.Store(true)
	}
	return c.Conn.Write(request)
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.total.bytes.Add(int64(n))
	return n, err
}

// trafficOfWait returns the traffic of a wait of ten minutes for a group with a backlog, in a cluster with
// further topics of 100 partitions. Each of those has a group.
func trafficOfWait(t *testing.T, partitions int) (total *traffic) {
	const perTopic = 100
	total = &traffic{}
	t.Run(fmt.Sprint(partitions), func(t *testing.T) {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewUnmonitored(t, nil)
			s.Create("orders", harness.Everywhere(1), harness.Everywhere(2))
			for n := range partitions / perTopic {
				name := fmt.Sprint("others-", n)
				kit.Create(t, s.Client, kit.Sized(name, perTopic, 1))
				s.Commit(name, name, 0, 0)
			}
			s.Produce("orders", 0, 5)
			s.Commit("billing", "orders", 0, 1)
			s.Client.Close() // it would refresh the metadata of all topics
			defer harness.Intercept(func(conn net.Conn, _ string) net.Conn { return countingConn{conn, total} })()
			wait(s, "--group billing").exits(behind, 10*time.Minute, "4 offsets behind")
		})
	})
	return total
}

func TestASweepCostsNoMoreOnALargeCluster(t *testing.T) {
	small, large := trafficOfWait(t, 200), trafficOfWait(t, 20000)
	t.Logf("200 partitions: %d requests, %d bytes; 20,000: %d requests, %d bytes", small.requests.Load(), small.bytes.Load(), large.requests.Load(), large.bytes.Load())
	if small.requests.Load() == 0 || large.requests.Load() > small.requests.Load() || large.bytes.Load() > small.bytes.Load() {
		t.Error("the large cluster costs more")
	}
	if small.namedOthers.Load() || large.namedOthers.Load() {
		t.Error("a request has named another group or topic")
	}
}
