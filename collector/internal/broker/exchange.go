package broker

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/security"
	"github.com/lso-exporter/lso-exporter/lag"
)

// An exchange is one request to one broker.
//
// The round waits for the response only up to the timeout, but with an adaptive
// timeout the request stays in flight. A late response raises the next timeout. No
// response raises nothing. This is how a slow broker differs from a hanging one.
type exchange struct {
	caller Caller
	broker int32
	api    lag.API
	req    kmsg.Request
	trace  kafka.Trace

	timeout   time.Duration // for the response
	allowance time.Duration // added while connecting
	throttle  time.Duration // added for the throttle time that is still running
	reserve   time.Duration // taken from the patience, if the broker is slow
	patient   bool          // wait beyond the timeout until any broker responds
	excused   bool          // the round has waited for it as for a slow broker

	handshake time.Duration // see recordHandshake; guarded by Pool.mu

	began  time.Time
	window *lag.Window
}

// result is a response or an error.
type result struct {
	resp    kmsg.Response
	err     error
	replied time.Time
}

// errOutOfTime is the error of a request that the round had no time for.
var errOutOfTime = kafka.Errorf(lag.MissDeadline, "the sweep ran out of time; raise sweep.timeout and sweep.interval")

func (c Caller) newExchange(id int32, req kmsg.Request) *exchange {
	x := &exchange{caller: c, broker: id, api: c.apiOf(req), req: req, began: time.Now(), window: &lag.Window{Sent: c.Now()}}
	x.trace.Routing = c.routing
	x.trace.ClusterID, x.trace.OnHandshake = c.clusterID, x.recordHandshake
	p := c.Pool
	p.mu.Lock()
	defer p.mu.Unlock()
	x.timeout, x.allowance = p.requestTimeout(id, x.api), p.setupAllowance(id)
	x.throttle = min(max(p.health(id).throttledUntil.Sub(x.window.Sent), 0), maxRequestTimeout)
	return x
}

// run sends the request and waits for the response, a time limit, or ctx.
func (x *exchange) run(ctx context.Context) (kmsg.Response, error) {
	p, left := x.caller.Pool, x.caller.timeLeft()
	if ctx.Err() != nil || left <= 0 {
		return nil, errOutOfTime
	}
	var r result
	if lifetime := x.register(); p.options.Serial {
		r = x.transmit(min(x.timeout+x.throttle, left))
		if errors.Is(r.err, context.DeadlineExceeded) {
			r.err = x.expired(left < x.timeout)
		}
	} else {
		done := make(chan result, 1)
		p.background.Go(func() { done <- x.transmit(lifetime) })
		r = x.await(ctx, done)
	}
	if x.excused {
		p.mu.Lock()
		x.caller.excuse(x.began)
		p.mu.Unlock()
	}
	x.window.Answered = r.replied
	if !errors.Is(r.err, security.ErrHeld) { // otherwise nothing was sent
		p.options.OnRequest(string(family(x.api)), x.broker, r.replied.Sub(x.window.Sent), kafka.KindOfError(r.err))
	}
	return r.resp, r.err
}

// register counts the request as in flight and returns how long it may stay so.
// Only one request per broker and API lingers, so that connections do not pile up.
func (x *exchange) register() time.Duration {
	p := x.caller.Pool
	p.mu.Lock()
	defer p.mu.Unlock()
	a := p.api(x.broker, x.api)
	a.inFlight++
	if h := p.health(x.broker); h.unanswered.IsZero() {
		h.unanswered = x.began
	}
	switch timeout := max(x.timeout, p.requestTimeout(x.broker, x.api)) + x.throttle; {
	case a.inFlight > 1 && !x.patient:
		return timeout + x.allowance
	case p.options.RequestTimeout.Adaptive:
		return maxRequestTimeout + x.throttle + p.connectTimeout()
	default:
		return timeout + p.connectTimeout()
	}
}

func (x *exchange) await(ctx context.Context, done <-chan result) result {
	for {
		own, round := x.timeLeft()
		if own <= 0 || round <= 0 {
			return result{err: x.expired(own > 0), replied: x.caller.Now()}
		}
		select {
		case r := <-done:
			if errors.Is(r.err, context.DeadlineExceeded) {
				r.err = x.expired(false)
			}
			return r
		case <-ctx.Done():
			return result{err: errOutOfTime, replied: x.caller.Now()}
		case <-time.After(min(own, round, x.caller.Pool.options.RequestTimeout.Base)): // the limits may have changed by then
		}
	}
}

// timeLeft returns the time until the request's own limit and the caller's deadline.
func (x *exchange) timeLeft() (own, round time.Duration) {
	setup, connecting := x.trace.Setup()
	if connecting {
		setup = x.allowance
	}
	own, round = x.timeout+x.throttle+setup-time.Since(x.began), x.caller.timeLeft()
	p := x.caller.Pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, slow := x.slow(); slow {
		if !x.excused { // only once, because the request's own response must not shorten the wait
			x.excused, x.reserve = true, x.caller.reserve(x.caller.needOf(x.api))
		}
		round = x.caller.patienceLeft() - x.reserve
		if p.options.RequestTimeout.Adaptive {
			own = round
		}
		return own, round
	}
	if x.patient { // a rival may have shown meanwhile that the cluster is slow
		own += max(p.requestTimeout(x.broker, x.api)-x.timeout, 0)
	}
	if x.patient && !x.caller.responded {
		if p.options.RoundTimeout.Adaptive {
			round += setup
		}
		if p.options.RequestTimeout.Adaptive || connecting {
			own = max(own, round)
		}
	}
	return own, round
}

// expired returns the error for a request that got no response in time. If the
// caller's deadline cut it short, the broker is at fault only if it has been silent
// in this round and had half of the timeout or a quarter of the round.
func (x *exchange) expired(cutShort bool) error {
	p := x.caller.Pool
	if err := x.tooSlow(cutShort); err != nil {
		return err
	}
	address := p.Address(x.broker)
	if address != "" {
		address += ": "
	}
	waited := time.Since(x.began)
	switch _, connecting := x.trace.Setup(); {
	case x.throttle > 0 && cutShort:
		return kafka.Errorf(lag.MissThrottled, "%sthrottled for %v; raise the client quota or sweep.timeout", address, x.throttle.Round(time.Millisecond))
	case cutShort && (x.caller.Responded(x.broker) || waited < min(x.timeout/2, p.options.RoundTimeout.Base/4)):
		return errOutOfTime
	case connecting && waited >= p.connectTimeout():
		return kafka.Errorf(lag.MissTimeout, "%snot connected within %v (kafka.connect_timeout)%s", address, p.connectTimeout(), x.trace.Advice())
	case connecting:
		return kafka.Errorf(lag.MissTimeout, "%snot connected after %v; still trying for up to %v (kafka.connect_timeout)%s", address, waited.Round(10*time.Millisecond), p.connectTimeout(), x.trace.Advice())
	case cutShort, x.patient && p.options.RequestTimeout.Adaptive:
		return kafka.Errorf(lag.MissTimeout, "%sno response within %v (sweep.timeout)", address, waited.Round(10*time.Millisecond))
	}
	return kafka.Errorf(lag.MissTimeout, "%sno response within %v (kafka.request_timeout)", address, x.timeout.Round(time.Millisecond))
}

// transmit performs the request. It may return after the round has ended.
func (x *exchange) transmit(lifetime time.Duration) result {
	p := x.caller.Pool
	ctx, cancel := context.WithTimeout(kafka.WithTrace(x.caller.lifetime, &x.trace), lifetime)
	defer cancel()
	defer time.AfterFunc(p.connectTimeout(), func() {
		if _, connecting := x.trace.Setup(); connecting {
			cancel()
		}
	}).Stop()

	resp, err := kafka.Do(ctx, p.client, x.broker, x.req)
	if m, ok := resp.(*kmsg.MetadataResponse); ok && err == nil {
		err = kafka.CheckCluster(kafka.String(m.ClusterID), x.trace.ClusterID)
	}
	switch {
	case err != nil && x.caller.lifetime.Err() != nil:
		err = errOutOfTime
	case errors.Is(err, context.Canceled):
		err = context.DeadlineExceeded
	}
	r := result{resp, err, p.options.Now()}
	var throttle time.Duration
	if t, ok := resp.(kmsg.ThrottleResponse); ok && err == nil {
		if millis, _ := t.Throttle(); millis > 0 {
			throttle = time.Duration(millis) * time.Millisecond
			p.options.OnThrottle(x.broker, throttle)
		}
	}
	x.record(r, throttle)
	x.log(r, throttle)
	return r
}

// latency returns how long the response took, without connection setup.
func (x *exchange) latency(replied time.Time) time.Duration {
	setup, _ := x.trace.Setup()
	return max(replied.Sub(x.window.Sent)-setup, 0)
}

// record updates the broker's health from a result, whether timely or late.
func (x *exchange) record(r result, throttle time.Duration) {
	p := x.caller.Pool
	p.mu.Lock()
	defer p.mu.Unlock()
	h, a := p.health(x.broker), p.api(x.broker, x.api)
	a.inFlight = max(a.inFlight-1, 0) // the broker may have been forgotten meanwhile
	latency := x.latency(r.replied)
	if setup, connecting := x.trace.Setup(); setup > 0 && !connecting {
		h.setup = setup
		if !p.outlier(latency) {
			p.setup = setup
		}
	}
	if r.err != nil && !errors.Is(r.err, kafka.ErrAPIMissing) {
		if latency >= maxRequestTimeout {
			a.latency = peak{} // it hangs now, so waiting longer is useless
		}
		if kafka.KindOfError(r.err) != lag.MissTimeout {
			h.delay = 0 // it fails, which the next request must show
		}
		return
	}
	if latency > x.timeout+x.throttle {
		if !p.options.RequestTimeout.Adaptive && latency > p.options.RequestTimeout.Base+x.throttle {
			return
		}
		if p.requestTimeout(x.broker, x.api) < p.interval() {
			a.backoff = Backoff{} // the next attempt gets more time
		}
	} else {
		a.replied = x.caller.Number
	}
	h.suspended, h.unanswered, h.lastRound = false, time.Time{}, p.rounds
	if x.trace.Pipeline == 0 { // otherwise it includes the time in the queue
		h.latency = latency
		if x.caller.priority != Optional || x.caller.pinging() {
			h.delay = latency
		}
	}
	a.last, a.lastRound = max(latency, throttle), p.rounds
	a.latency.observe(a.last)
	if p.seeded && p.outlier(p.baseline) { // only the seed is slow, so it says nothing about the cluster
		p.baseline, p.setup, p.seeded = latency, h.setup, false
	}
	a.optional = x.caller.priority == Optional
	if x.api != lag.APIMetadata {
		x.caller.contact(x.broker).responded = true
	}
	if throttle > 0 {
		h.throttledRound = p.rounds
		if x.req.Key() != kmsg.Fetch.Int16() { // Fetch has its own socket and quota
			h.throttledUntil = r.replied.Add(throttle)
		}
	}
}

func (x *exchange) log(r result, throttle time.Duration) {
	p := x.caller.Pool
	line := p.options.Logger.Debug()
	if !line.Enabled() || errors.Is(r.err, security.ErrHeld) {
		return
	}
	broker, address := cmp.Or(lag.BrokerResource(x.broker).Name, "seed"), p.Address(x.broker)
	if setup, connecting := x.trace.Setup(); setup > 0 && !connecting {
		p.options.Logger.Debug().Str("broker", broker).Str("address", address).Stringer("took", setup).Msg("connected")
	}
	line.Str("broker", broker).Str("address", address).Str("api", string(x.api)).Stringer("took", x.latency(r.replied)).Stringer("timeout", x.timeout)
	if r.err != nil {
		line.Str("reason", r.err.Error()).Msg("request failed")
		return
	}
	line.Int16("version", r.resp.GetVersion()).Stringer("throttle", throttle).Msg("request completed")
}
