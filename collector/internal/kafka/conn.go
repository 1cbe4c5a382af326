package kafka

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A conn is a franz-go client that knows one address and serves as one connection.
// A shared client would discover brokers, retry and reroute with requests of its
// own, outside the order and budget of a sweep.
type conn struct {
	client *kgo.Client

	// Guarded by the endpoint's mutex.
	users    int
	pipeline uint64

	opening     setup
	identify    sync.Once
	identifyErr error
	clusterID   string
	metadata    metadataGuard

	opener  atomic.Pointer[Trace] // of the request that opens the connection
	waiting atomic.Pointer[Trace] // of the latest request, until it returns
	dialing atomic.Pointer[setup] // finishes with the next socket
	fetched atomic.Bool           // franz-go has opened its second socket, for Fetch
	broken  atomic.Bool
}

func newConn(address string, options []kgo.Opt) (c *conn, err error) {
	c = &conn{opening: setup{began: time.Now()}}
	c.client, err = kgo.NewClient(append(slices.Clip(options), kgo.SeedBrokers(address), kgo.WithHooks(c))...)
	return c, err
}

// OnBrokerConnect implements kgo.HookBrokerConnect. It runs after authentication.
func (c *conn) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if s := c.dialing.Load(); s != nil && err == nil {
		s.finish()
	}
}

// OnBrokerRead implements kgo.HookBrokerRead.
func (c *conn) OnBrokerRead(_ kgo.BrokerMetadata, _ int16, _ int, _, took time.Duration, err error) {
	if t := c.opener.Load(); t != nil && t.OnHandshake != nil && err == nil && !c.established() {
		t.OnHandshake(took)
	}
	if t := c.waiting.Load(); t != nil && err == nil {
		t.heard()
	}
}

// OnBrokerDisconnect implements kgo.HookBrokerDisconnect. franz-go would reconnect
// silently, possibly to another cluster, so the conn is retired.
func (c *conn) OnBrokerDisconnect(kgo.BrokerMetadata, net.Conn) {
	if c.established() {
		c.broken.Store(true)
	}
}

func (c *conn) established() bool { return c.opening.took.Load() > 0 }

// request sends req. The first request on a connection is always Metadata, because
// no other response shows which cluster the broker belongs to.
func (c *conn) request(ctx context.Context, trace *Trace, req kmsg.Request) (resp kmsg.Response, err error) {
	if !c.established() {
		trace.setup.Store(&c.opening)
	}
	c.waiting.Store(trace)
	defer c.waiting.CompareAndSwap(trace, nil)
	peer := c.client.SeedBrokers()[0]
	c.identify.Do(func() {
		c.opener.Store(trace)
		defer c.opener.Store(nil)
		first, isMetadata := req.(*kmsg.MetadataRequest)
		if isMetadata {
			c.dialing.Store(&c.opening)
		} else {
			first = Metadata()
		}
		var described *kmsg.MetadataResponse
		described, c.identifyErr = c.metadata.request(ctx, peer, first)
		if c.identifyErr != nil {
			return
		}
		c.clusterID = String(described.ClusterID)
		if isMetadata {
			resp = described
		} else if described.ThrottleMillis > 0 { // the caller cannot know of this throttle time, so it counts as setup
			select {
			case <-time.After(time.Duration(described.ThrottleMillis) * time.Millisecond):
			case <-ctx.Done():
			}
		}
		c.opening.finish()
	})
	if err := cmp.Or(c.identifyErr, CheckCluster(c.clusterID, trace.ClusterID)); err != nil {
		return nil, err
	}
	if resp != nil {
		return resp, nil
	}
	// The separate socket for Fetch relies on the cluster check of the main connection.
	if req.Key() == kmsg.Fetch.Int16() && !c.fetched.Swap(true) {
		earlier, _ := trace.Setup()
		second := &setup{began: time.Now().Add(-earlier)}
		c.dialing.Store(second)
		trace.setup.Store(second)
	}
	if metadata, isMetadata := req.(*kmsg.MetadataRequest); isMetadata {
		resp, err = c.metadata.request(ctx, peer, metadata)
	} else {
		resp, err = peer.Request(ctx, req)
	}
	switch {
	case err != nil:
		return nil, err
	case c.broken.Load():
		return nil, ErrClosed
	}
	return resp, nil
}
