package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file keeps a slow broker from costing the other brokers' data.
//
// A broker, or one of its APIs, is slow if it responds much later than the fastest broker. If all
// brokers respond late, none is slow, and the timeouts of limits.go grow instead.
//
// A round waits for slow brokers only during its patience, and sends them no request whose response
// would come later. That wait does not count against the round's timeout, so the other brokers keep
// all their time. A slow broker is not down: it is pinged instead, which also shows its recovery.
// turns.go decides which of its requests are sent.

const (
	// A value is shown until the next sweep ends. At the default interval, sweeps that wait for 2.4
	// intervals start 30 s apart. With jitter and 4 s for the other brokers, that makes one minute.
	patienceInIntervals = 2.4
	// leastPatience is that time, for intervals below the default.
	leastPatience = 24 * time.Second
	// A view expires after three effective intervals. One of them passes before the next sweep starts,
	// and the rest is for jitter and the other brokers.
	patienceBeforeExpiry = 1.4
)

var errSlow = errors.New("the broker is slow")

func slowError(latency time.Duration) error {
	text := fmt.Sprintf("%v (%v per request); fix that, or raise sweep.interval", errSlow, latency.Round(100*time.Millisecond))
	return &kafka.Error{Kind: lag.MissDeadline, Text: text, Cause: errSlow}
}

// Slow reports whether a broker is alive, but responds much later than others.
func (p *Pool) Slow(id int32) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.slow(id, p.health(id).delay)
}

// SetLeaders names the brokers whose offsets are read, in this round and until the next call.
func (r *Round) SetLeaders(leaders []int32) {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	r.Pool.leaders = leaders
	for _, id := range leaders {
		r.expect(id, need{api: lag.APIHighWatermark})
		r.expect(id, need{api: lag.APILastStable})
	}
}

// checkSlow returns an error if a broker would respond after the round's patience has ended.
func (c Caller) checkSlow(ctx context.Context, id int32, api lag.API) error {
	p := c.Pool
	p.mu.Lock()
	c.record(id, c.needOf(api), asked)
	late, pinging := c.wouldBeLate(id, api), p.api(id, lag.APIVersions).inFlight > 0
	p.mu.Unlock()
	if !late {
		return nil
	}
	if !pinging {
		if err := c.ping(ctx, id, 0, 0); err != nil && err != errOutOfTime && kafka.KindOfError(err) != lag.MissTimeout {
			c.markDown(id, err)
			return nil
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !c.wouldBeLate(id, api) {
		return nil
	}
	return c.giveUp(id, api, c.expectedDelay(id, api))
}

// recordHandshake notes a late response on a connection that is still being opened. That takes up to
// five requests, and the broker must not seem down for all that time.
func (x *exchange) recordHandshake(latency time.Duration) {
	p := x.caller.Pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if limit := p.options.RequestTimeout; latency > p.tolerableDelay() && (limit.Adaptive || latency <= limit.Base) {
		h := p.health(x.broker)
		h.delay, h.suspended, h.unanswered = latency, false, time.Time{}
		x.handshake = latency
	}
}

// tooSlow returns the error of an expired request to a slow broker, and nil for other requests. A
// timeout that the user has set stays a timeout.
func (x *exchange) tooSlow(cutShort bool) error {
	p := x.caller.Pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if expected, slow := x.slow(); slow && (cutShort || p.options.RequestTimeout.Adaptive) {
		return x.caller.giveUp(x.broker, x.api, expected)
	}
	if x.broker < 0 && x.handshake > 0 && p.options.RoundTimeout.Adaptive && p.options.RequestTimeout.Adaptive {
		return slowError(x.handshake) // a seed cannot be compared with other brokers yet
	}
	return nil
}

// The functions below require Pool.mu.

// fullPatience is how long a round may wait for slow brokers once views last long enough.
func (p *Pool) fullPatience() time.Duration {
	return max(leastPatience, time.Duration(patienceInIntervals*float64(p.options.Interval)))
}

// tolerableDelay is the latency at which a whole round fits into the patience.
func (p *Pool) tolerableDelay() time.Duration { return p.fullPatience() / roundTrips }

// slow reports whether a latency of a broker is slow. With a fixed round timeout, nothing is. A broker
// for which Kafka's own clients would not wait is down rather than slow.
func (p *Pool) slow(id int32, latency time.Duration) bool {
	return p.options.RoundTimeout.Adaptive && latency < maxRequestTimeout && p.health(id).alive() && p.outlier(latency)
}

// outlier reports whether a latency is intolerable, and far above that of some broker. Among several leaders,
// only those compare: if all of them are slow, there are no other offsets to protect.
func (p *Pool) outlier(latency time.Duration) bool {
	if latency <= p.tolerableDelay() {
		return false
	}
	for id, h := range p.brokers {
		compares := id >= 0 && (len(p.leaders) < 2 || slices.Contains(p.leaders, id))
		if compares && h.lastRound > 0 && h.alive() && latency > headroom*h.recentLatency() {
			return true
		}
	}
	return false
}

// alive reports whether a broker may still respond to its requests.
func (h *health) alive() bool {
	return !h.suspended && (h.unanswered.IsZero() || time.Since(h.unanswered) < maxRequestTimeout)
}

// recentLatency returns the latency of a broker's slowest API in its last two rounds.
func (h *health) recentLatency() time.Duration {
	slowest := h.delay
	for _, a := range h.apis {
		if !a.optional && a.lastRound >= h.lastRound-1 {
			slowest = max(slowest, a.last)
		}
	}
	return slowest
}

// patienceLeft returns how much longer the round waits for slow brokers.
func (r *Round) patienceLeft() time.Duration {
	p := r.Pool
	patience := max(p.fullPatience(), p.roundTimeout()/2) // the latter if the whole cluster responds late too
	patience = min(patience, time.Duration(patienceBeforeExpiry*float64(p.interval())))
	return patience - time.Since(r.began)
}

// expectedDelay returns how late a broker would respond. A slow ListOffsets counts only for the log start
// offset, so that the request for the HWM shows its recovery.
func (r *Round) expectedDelay(id int32, api lag.API) time.Duration {
	delay := r.Pool.health(id).delay
	if api == lag.APILogStart {
		return max(delay, r.Pool.api(id, api).last)
	}
	return delay
}

func (c Caller) wouldBeLate(id int32, api lag.API) bool {
	delay := c.expectedDelay(id, api)
	return c.Pool.slow(id, delay) && delay > c.patienceLeft()-c.reserve(c.needOf(api))
}

// giveUp returns the error of a request for which the patience is too short.
func (c Caller) giveUp(id int32, api lag.API, latency time.Duration) error {
	c.gaveUp = true
	c.record(id, c.needOf(api), dropped)
	return slowError(latency)
}

// excuse takes a wait for a slow broker, from began until now, off the round's clock. Waits can overlap.
func (r *Round) excuse(began time.Time) {
	now := time.Now()
	r.excused += min(now.Sub(began), now.Sub(r.excusedUntil))
	r.excusedUntil = now
}

// used returns the time on the round's clock.
func (r *Round) used() time.Duration { return time.Since(r.began) - r.excused }

// slow reports whether the round's patience limits the request, and the latency to expect. A ping has
// its own short limit, and without Metadata there is no other data to protect.
func (x *exchange) slow() (expected time.Duration, slow bool) {
	if x.caller.pinging() || x.patient && !x.caller.responded {
		return 0, false
	}
	p := x.caller.Pool
	expected = p.health(x.broker).delay
	if x.caller.priority != Optional {
		expected = max(expected, p.api(x.broker, x.api).latency.Duration)
	}
	return expected, p.slow(x.broker, expected)
}
