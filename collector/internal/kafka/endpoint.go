package kafka

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// maxIdle is how many connections to a broker stay open: one for sweeps and one for
// audits or a slow request.
const maxIdle = 2

// An endpoint holds the connections to one address. A broker serves each connection
// in order, so a request never queues behind another: it gets a new connection.
type endpoint struct {
	address string
	options []kgo.Opt
	listed  time.Time // when Metadata last listed it; guarded by the Network
	// unreached marks an advertised address that is no seed and has never responded.
	unreached atomic.Bool

	mu     sync.Mutex
	closed bool
	conns  []*conn
}

// request sends req. If a connection that worked before turns out to be closed, as
// after an idle timeout, or to lead to another cluster, it sends req once more on a new one.
func (e *endpoint) request(ctx context.Context, trace *Trace, req kmsg.Request) (kmsg.Response, error) {
	for retry := false; ; retry = true {
		c, err := e.acquire(trace.Pipeline, retry || trace.Fresh)
		if err != nil {
			return nil, err
		}
		reused := c.established()
		resp, err := c.request(ctx, trace, req)
		cause := sentinel(err)
		if trace.Fresh || err != nil && cause != ErrAPIMissing {
			c.broken.Store(true)
		}
		rerouted := KindOfError(err) == lag.MissWrongCluster
		e.release(c, rerouted)
		if retry || !reused || cause != ErrClosed && !rerouted {
			return resp, err
		}
	}
}

// acquire returns the connection of a pipeline, an idle one, or a new one.
func (e *endpoint) acquire(pipeline uint64, fresh bool) (*conn, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, kgo.ErrClientClosed
	}
	i := slices.IndexFunc(e.conns, func(c *conn) bool { return pipeline != 0 && c.pipeline == pipeline && !c.broken.Load() })
	if i < 0 && !fresh {
		i = slices.IndexFunc(e.conns, func(c *conn) bool { return c.users == 0 && !c.broken.Load() })
	}
	if i < 0 {
		c, err := newConn(e.address, e.options)
		if err != nil {
			return nil, err
		}
		i, e.conns = 0, slices.Insert(e.conns, 0, c)
	}
	c := e.conns[i]
	c.users++
	c.pipeline = pipeline
	return c, nil
}

// release ends one use of a connection, and closes broken and surplus ones. If the
// address was rerouted, no existing connection is used again.
func (e *endpoint) release(used *conn, rerouted bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	used.users--
	idle := 0
	e.conns = slices.DeleteFunc(e.conns, func(c *conn) bool {
		if rerouted {
			c.broken.Store(true)
		}
		if c.users > 0 {
			return false
		}
		if !c.broken.Load() && idle < maxIdle {
			idle++
			return false
		}
		c.client.Close()
		return true
	})
}

func (e *endpoint) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range e.conns {
		c.client.Close()
	}
	e.closed, e.conns = true, nil
}
