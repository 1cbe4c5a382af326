package collector

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

// deafPeer listens and passes each connection to the given handler.
func deafPeer(t *testing.T, do func(net.Conn)) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			do(conn)
		}
	}()
	return listener.Addr().String()
}

// If no broker responds, the sweep reports the cause for each bootstrap
// address, and shows no client-internal broker IDs.
func TestEachAddressHasItsFailure(t *testing.T) {
	silent := deafPeer(t, func(conn net.Conn) { t.Cleanup(func() { conn.Close() }) })
	closing := deafPeer(t, func(conn net.Conn) { conn.Close() })
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	nobody := listener.Addr().String()
	listener.Close()
	k, err := NewKafka(kgo.SeedBrokers(nobody, silent, closing))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(k.Close)
	sample := NewSweeper(k, Options{ConnectTimeout: 200 * time.Millisecond}).Sweep(t.Context())
	// The operating system decides which error an immediately closed connection
	// gives.
	want := nobody + ": connection refused: no broker listens there\n" + silent + ": not connected within 200ms (kafka.connect_timeout)\n" + closing
	if rest, ok := strings.CutPrefix(sample.Failure, want); !ok || !strings.Contains(rest, "closed the connection") || strings.Contains(rest, "-2147") {
		t.Errorf("failure\n%s\nwant\n%s", sample.Failure, want)
	}
	if view := tracker.New(lag.Settings{Period: time.Second}).Observe(sample); strings.Contains(view.FailureLine(), "\n") {
		t.Errorf("not one line: %q", view.FailureLine())
	}
	if _, err := k.Request(t.Context(), 7, kmsg.NewPtrMetadataRequest()); err == nil || err.Error() != "broker 7: not listed in any Metadata response" {
		t.Errorf("got %v", err)
	}
}
