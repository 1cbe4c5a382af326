package monitor_test

import (
	"bytes"
	"encoding/binary"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// namingConn counts the Metadata requests that name an internal topic.
type namingConn struct {
	net.Conn
	named *atomic.Int64
}

func (c namingConn) Write(request []byte) (int, error) {
	const keyOffset = 4 // after the size
	isMetadata := kmsg.Key(binary.BigEndian.Uint16(request[keyOffset:])) == kmsg.Metadata
	if isMetadata && (bytes.Contains(request, []byte("__transaction_state")) || bytes.Contains(request, []byte("__consumer_offsets"))) {
		c.named.Add(1)
	}
	return c.Conn.Write(request)
}

// Before Kafka 2.8, such a request creates the topic. This vendor offers the Metadata version of Kafka 2.3.
func TestAnOldBrokerIsNotAskedForAMissingInternalTopic(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewSecuredWith(t, "redpanda", nil)
		s.Grant("Describe --topic shop.")
		var named atomic.Int64
		t.Cleanup(harness.Intercept(func(conn net.Conn, address string) net.Conn {
			if !slices.Contains(s.Cluster.Bootstrap(), address) {
				return conn
			}
			return namingConn{conn, &named}
		}))
		s.Diagnose("--setup", "--collector.txnlog").MustSay(t, 1, `^An application aborts everything +no page: this principal may not read __transaction_state$`)

		s.Grant(harness.AllACLsBut()...)
		s.Serve("--collector.txnlog")
		sidecar := harness.NewSite(t, s.Cluster, "--scope.kind=auto", `--topics.include=shop\.orders`)
		time.Sleep(time.Minute)
		s.Diagnose("--setup", harness.DeclaresAll, "--collector.txnlog").MustSay(t, 2, `^An application aborts everything +unknown: `)
		sidecar.DiagnoseExporter().MustSay(t, 0)
		if n := named.Load(); n > 0 {
			t.Errorf("%d Metadata requests named a missing internal topic", n)
		}

		s.Work("shop.orders", harness.ShopGroup, harness.ShopID)
		s.Diagnose("--setup", harness.DeclaresAll, "--collector.txnlog").MustSay(t, 0, `^9 of 9 `)
	})
}
