package broker

import (
	"context"
	"errors"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// checkSuspect runs before a broker's first request in a round. A broker that is
// suspended, or has not responded to Metadata, must first pass a liveness check. The
// check hardly delays the round. If it passes late, the broker joins the next round.
func (c Caller) checkSuspect(ctx context.Context, id int32) {
	p := c.Pool
	p.mu.Lock()
	h, overtaken := p.health(id), c.contact(id).overtaken
	suspended, cause, down := h.suspended, h.cause, c.contact(id).down != ""
	timeout := p.requestTimeout(id, lag.APIMetadata)
	pinging := p.api(id, lag.APIVersions).inFlight > 0 && time.Since(h.pinged) < timeout
	if suspended && !pinging {
		h.pinged = time.Now()
	}
	allowance := p.setupAllowance(id)
	p.mu.Unlock()

	stillSilent := kafka.Errorf(lag.MissSuspended, "no response since an earlier sweep failed: %v", cause)
	var err error
	switch {
	case down:
	case suspended && pinging:
		err = stillSilent
	case suspended:
		if err = c.ping(ctx, id, 0, 0); kafka.KindOfError(err) == lag.MissTimeout {
			err = stillSilent
		}
	case !overtaken.IsZero() && !p.Slow(id):
		if err = c.ping(ctx, id, timeout-time.Since(overtaken), allowance); kafka.KindOfError(err) == lag.MissTimeout {
			err = kafka.Errorf(lag.MissTimeout, "no response within %v (kafka.request_timeout)", time.Since(overtaken).Round(10*time.Millisecond))
		}
	}
	if err != nil && err != errOutOfTime {
		c.markDown(id, err)
	}
}

// ping checks that a broker responds, with ApiVersions, which needs no ACL. The
// arguments raise the timeout and the connection allowance above their short defaults.
func (c Caller) ping(ctx context.Context, id int32, timeout, allowance time.Duration) error {
	c.api, c.priority, c.routing = lag.APIVersions, Optional, kafka.Routing{}
	x, p := c.newExchange(id, kafka.APIVersions()), c.Pool
	p.mu.Lock()
	if !p.options.Serial { // a serial request cannot pass late
		x.timeout, x.allowance = max(timeout, p.pingTimeout()), max(allowance, 2*p.setup)
	}
	p.mu.Unlock()
	if _, err := x.run(ctx); !errors.Is(err, kafka.ErrAPIMissing) {
		return err
	}
	return nil
}

// pinging reports whether the caller is that of a liveness check.
func (c Caller) pinging() bool { return c.api == lag.APIVersions && c.priority == Optional }

// brokerFailed reports whether an error affects the whole broker rather than one API.
func (x *exchange) brokerFailed(ctx context.Context, err error) bool {
	switch kafka.KindOfError(err) {
	case lag.MissTLS, lag.MissAuthentication, lag.MissWrongCluster:
		return true
	case lag.MissTimeout, lag.MissUnreachable:
		// In a serial round the check would take a second full timeout.
		if x.caller.Pool.options.Serial && !x.caller.Responded(x.broker) {
			return true
		}
		_, connecting := x.trace.Setup()
		return connecting || x.caller.Half().ping(ctx, x.broker, 0, x.timeout/2) != nil
	}
	return false
}
