package simbroker

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// DefaultRequestTimeout limits a request whose context has no deadline. It corresponds
// to a client's request.timeout.ms.
const DefaultRequestTimeout = 30 * time.Second

// Client identifies the sender of an in-process request.
type Client struct {
	// ID is the client ID.
	ID string
	// User is the user name, which the broker accepts without authentication. Empty means
	// the anonymous user of a plaintext listener.
	User string
	// Listener names the listener that the client uses. It determines the addresses in
	// responses. Empty means the first listener.
	Listener string
}

// connection returns the connection details that the broker sees.
func (client Client) connection() wire.ConnInfo {
	conn := wire.ConnInfo{ClientID: client.ID, ClientHost: "/127.0.0.1", Principal: wire.AnonymousPrincipal, Listener: client.Listener}
	if client.User != "" {
		conn.Principal = "User:" + client.User
	}
	return conn
}

// Request is like RequestBy for an anonymous client without a client ID.
func (c *Cluster) Request(ctx context.Context, broker kafka.BrokerID, req kmsg.Request) (kmsg.Response, error) {
	return c.RequestBy(ctx, Client{}, broker, req)
}

// RequestAs is like RequestBy for an anonymous client with a client ID.
func (c *Cluster) RequestAs(ctx context.Context, clientID string, broker kafka.BrokerID, req kmsg.Request) (kmsg.Response, error) {
	return c.RequestBy(ctx, Client{ID: clientID}, broker, req)
}

// RequestBy sends a request to a broker and waits for the response. The caller must
// set the request's version and must not reuse the request before the response.
//
// A simulated clock advances until the response arrives. The limit is the time left on
// ctx, or DefaultRequestTimeout without a deadline. It is rounded up to 10 ms, so the
// call's own running time does not affect the history.
//
// Errors: ErrUnknownBroker, ErrConnectionRefused, ErrTimeout, ErrNoAnswer, ErrClosed,
// the context's error, or an unsupported version.
func (c *Cluster) RequestBy(ctx context.Context, client Client, broker kafka.BrokerID, req kmsg.Request) (kmsg.Response, error) {
	resp, err := c.request(ctx, client, broker, req)
	if err != nil {
		return nil, fmt.Errorf("request %s broker=%d: %w", kmsg.NameForKey(req.Key()), broker, err)
	}
	return resp, nil
}

func (c *Cluster) request(ctx context.Context, client Client, id kafka.BrokerID, req kmsg.Request) (kmsg.Response, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	call, err := c.send(client, id, req)
	if err != nil {
		return nil, err
	}
	timeout := DefaultRequestTimeout
	if left, ok := clock.Left(ctx); ok {
		timeout = left
	}
	if c.loop.Simulated() {
		const unit = 10 * time.Millisecond
		timeout = (timeout + unit - 1).Truncate(unit)
		if !c.RunUntil(call.Done, timeout) {
			call.GiveUp()
		}
		return call.resp, call.err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case <-call.finished:
	case <-ctx.Done():
		call.GiveUp()
	}
	return call.resp, call.err
}

// Send is like RequestBy but does not wait, so several requests can be pending on a
// simulated clock. Use RunUntil to advance the clock. Errors: ErrUnknownBroker, or an
// unsupported version.
func (c *Cluster) Send(client Client, broker kafka.BrokerID, req kmsg.Request) (*Call, error) {
	call, err := c.send(client, broker, req)
	if err != nil {
		return nil, fmt.Errorf("request %s broker=%d: %w", kmsg.NameForKey(req.Key()), broker, err)
	}
	return call, nil
}

func (c *Cluster) send(client Client, id kafka.BrokerID, req kmsg.Request) (*Call, error) {
	b := c.broker(id)
	if b == nil {
		return nil, ErrUnknownBroker
	}
	if err := b.Server.Versions().Check(req.Key(), req.GetVersion()); err != nil {
		return nil, err
	}
	call := &Call{broker: id, key: req.Key(), loop: c.loop, pending: &b.pending, finished: make(chan struct{})}
	c.loop.Do(func() {
		if c.isClosed() {
			call.finish(nil, ErrClosed)
			return
		}
		b.serve(call, client.connection(), req)
	})
	return call, nil
}

// RunUntil advances a simulated clock event by event until done returns true or d has
// passed. It calls done after each event and returns the last result. It must not be
// used with the wall clock.
func (c *Cluster) RunUntil(done func() bool, d time.Duration) bool {
	return c.loop.RunUntil(done, c.Now().Add(d))
}
