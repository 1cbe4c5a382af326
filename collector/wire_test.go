package collector

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// wired connects the real client to clusters through in-memory pipes, so that connection
// handling can be tested on the simulated clock of testing/synctest. Like a broker, it
// serves each connection in order.
type wired struct {
	mu     sync.Mutex
	routes map[int32]*cluster // by broker; 0 is the bootstrap address, which leads to broker 1
	conns  map[int32][]net.Conn

	dialTime    time.Duration // for TCP, TLS and SASL together
	idleTimeout time.Duration
	maxRequest  int           // socket.request.max.bytes
	throttle    time.Duration // of every response
	early       atomic.Int32  // requests that ignored a throttle time
}

// client returns a client of sim.
func (w *wired) client(t *testing.T, sim *cluster, options ...kgo.Opt) *Kafka {
	w.routes, w.conns = map[int32]*cluster{0: sim}, map[int32][]net.Conn{}
	for _, id := range sim.brokers {
		w.routes[id] = sim
	}
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(w.dialTime):
		}
		var id int32
		if _, err := fmt.Sscanf(address, "broker-%d:9092", &id); err != nil {
			return nil, err
		}
		near, far := net.Pipe()
		w.mu.Lock()
		defer w.mu.Unlock()
		w.conns[id] = append(w.conns[id], far)
		go w.serve(t.Context(), far, w.routes[id], max(id, 1))
		return near, nil
	}
	k, err := NewKafka(append(options, kgo.SeedBrokers("broker-0:9092"), kgo.Dialer(dial))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		k.Close()
		time.Sleep(time.Hour) // lets delayed responses end
	})
	return k
}

// route sends new connections for an address to sim, and optionally closes the old ones.
func (w *wired) route(id int32, sim *cluster, disconnect bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.routes[id] = sim
	for _, conn := range w.conns[id] {
		if disconnect {
			conn.Close()
		}
	}
}

func (w *wired) serve(ctx context.Context, conn net.Conn, sim *cluster, id int32) {
	defer conn.Close()
	for last, muted := time.Now(), time.Now(); ; last = time.Now() {
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil {
			return
		}
		frame := kbin.Reader{Src: make([]byte, size)}
		// As over TCP, the client notices a closed connection only when it reads.
		if _, err := io.ReadFull(conn, frame.Src); err != nil || w.idleTimeout > 0 && time.Since(last) > w.idleTimeout || w.maxRequest > 0 && int(size) > w.maxRequest {
			return
		}
		if time.Now().Before(muted) {
			w.early.Add(1)
		}
		req := kmsg.RequestForKey(frame.Int16())
		req.SetVersion(frame.Int16())
		out := kbin.AppendInt32(make([]byte, 4), frame.Int32())
		frame.NullableString()
		if req.IsFlexible() {
			kmsg.SkipTags(&frame)
		}
		if req.ReadFrom(frame.Src) != nil {
			return
		}
		resp, err := sim.Request(ctx, id, req)
		if err != nil {
			return
		}
		if req.Key() != kmsg.ApiVersions.Int16() {
			resp.(kmsg.SetThrottleResponse).SetThrottle(int32(w.throttle.Milliseconds()))
			muted, out = time.Now().Add(w.throttle), append(out, 0) // all other responses are flexible
		}
		out = resp.AppendTo(out)
		binary.BigEndian.PutUint32(out, uint32(len(out)-4))
		if _, err := conn.Write(out); err != nil {
			return
		}
	}
}
