package kafka

import (
	"context"
	"sync/atomic"
	"time"
)

// Routing says which connection may carry a request.
type Routing struct {
	// ClusterID is the cluster to which the broker must belong. Empty accepts any.
	ClusterID string
	// Discover updates the broker addresses from the Metadata response.
	Discover bool
	// Fresh uses a connection of its own, which resolves the address again.
	Fresh bool
	// Pipeline, unless 0, lets requests with the same value share a connection.
	Pipeline uint64
}

// A Trace accompanies one request in its context, like an httptrace.ClientTrace.
// It lets the caller time connection setup apart from the request, also through
// a Client that wraps a Network.
type Trace struct {
	Routing
	// OnHandshake, unless nil, receives the latency of each response while a connection is opened.
	OnHandshake func(time.Duration)
	// Patience, unless 0, limits the wait for each response, including those that open a connection.
	Patience time.Duration

	silence *time.Timer // ends the request after Patience

	setup     atomic.Pointer[setup]
	unreached atomic.Bool // the address comes from Metadata and has never responded
}

// Advice returns a suffix for the error of a connection that could not be opened. The
// user never typed an advertised address, so the suffix says where it comes from.
func (t *Trace) Advice() string {
	if _, connecting := t.Setup(); !connecting || !t.unreached.Load() {
		return ""
	}
	return "; a bootstrap server answered, but this address, which the cluster advertises, has never been reached: check the broker and advertised.listeners, or for a tunnel set kafka.address_map or kafka.socks5_proxy"
}

// setup times the dial, TLS handshake, authentication and cluster check of one
// connection.
type setup struct {
	began time.Time
	took  atomic.Int64 // 0 until it has succeeded
}

func (s *setup) finish() { s.took.CompareAndSwap(0, max(1, int64(time.Since(s.began)))) }

// Setup returns how long the request has waited for a new connection, and whether
// that connection is still not established.
func (t *Trace) Setup() (took time.Duration, connecting bool) {
	s := t.setup.Load()
	if s == nil {
		return 0, false
	}
	if took := s.took.Load(); took > 0 {
		return time.Duration(took), false
	}
	return time.Since(s.began), true
}

// limitSilence returns a context that ends once the broker has exhausted the trace's Patience. Its cause is
// then context.DeadlineExceeded.
func (t *Trace) limitSilence(ctx context.Context) (context.Context, context.CancelFunc) {
	if t.Patience == 0 {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	t.silence = time.AfterFunc(t.Patience, func() { cancel(context.DeadlineExceeded) })
	return ctx, func() {
		t.silence.Stop()
		cancel(nil)
	}
}

// heard restarts the wait of limitSilence.
func (t *Trace) heard() {
	if t.silence != nil {
		t.silence.Reset(t.Patience)
	}
}

type traceKey struct{}

// WithTrace returns a context that carries t.
func WithTrace(ctx context.Context, t *Trace) context.Context {
	return context.WithValue(ctx, traceKey{}, t)
}

func traceOf(ctx context.Context) *Trace {
	if t, ok := ctx.Value(traceKey{}).(*Trace); ok {
		return t
	}
	return &Trace{}
}
