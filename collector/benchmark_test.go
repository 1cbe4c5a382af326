package collector

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

// replay is a Client that decodes responses from bytes, like a connection. It
// replays the cluster's first response to each request.
type replay struct {
	*cluster
	mu        sync.Mutex
	responses map[string][]byte
}

// Request implements Client.
func (r *replay) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	key := fmt.Sprint(broker, " ", callName(req))
	r.mu.Lock()
	body, ok := r.responses[key]
	r.mu.Unlock()
	if !ok {
		resp, err := r.cluster.Request(ctx, broker, req)
		if err != nil {
			return nil, err
		}
		body = resp.AppendTo(nil)
		r.mu.Lock()
		r.responses[key] = body
		r.mu.Unlock()
	}
	resp := req.ResponseKind()
	return resp, resp.ReadFrom(body)
}

// large returns a cluster of 3 brokers, 20,000 partitions and 5,000 groups of 4
// commits each.
func large(t testing.TB) *replay {
	sim := newCluster(t, 3)
	for i := range 2000 {
		sim.calm(fmt.Sprintf("topic-%04d", i), 10)
	}
	for i := range 5000 {
		g := sim.group(fmt.Sprintf("g%04d", i), int32(i%10%3+1))
		for n := range int32(4) {
			g.commit(fmt.Sprintf("topic-%04d", i%2000), n, 3)
		}
	}
	return &replay{cluster: sim, responses: make(map[string][]byte)}
}

// BenchmarkSweep measures a sweep of a large cluster without the network:
// building requests, decoding responses and building the view.
func BenchmarkSweep(b *testing.B) {
	s := NewSweeper(large(b), Options{})
	tracker := tracker.New(lag.Settings{Period: 10 * time.Second})
	tracker.Observe(s.Sweep(b.Context()))
	for b.Loop() {
		if view := tracker.Observe(s.Sweep(b.Context())); !view.Complete() {
			b.Fatal(view.Missed)
		}
	}
}
