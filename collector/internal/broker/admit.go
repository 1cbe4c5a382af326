package broker

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// throttledEvery is how many rounds apart a throttling broker is sent optional
// requests. Without any, the state of stopped groups would never be determined.
const throttledEvery = 4

// admit decides whether a request is sent. If not, it records and returns the reason.
func (c Caller) admit(ctx context.Context, id int32, api lag.API) lag.MissKind {
	if !slices.Contains(c.brokers, id) {
		c.markDown(id, errors.New("not among the brokers in Metadata"))
	}
	c.Pool.mu.Lock()
	contact := c.contact(id)
	c.Pool.mu.Unlock()
	contact.check.Do(func() { c.checkSuspect(ctx, id) })
	tooSlow := c.checkSlow(ctx, id, api)

	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	h, a := c.Pool.health(id), c.Pool.api(id, api)
	switch earlier := cmp.Or(contact.down, contact.skipped[api]); {
	case earlier == lag.MissAPIMissing:
		return earlier
	case earlier != "":
		c.Errors.Fail(c.collectors...)
		return earlier
	case tooSlow != nil: // a later request may have more time, so the API stays in use
		c.reportSkipped(id, api, tooSlow)
		return lag.MissDeadline
	case c.priority != Required && a.backoff.Active(c.Number):
		c.skip(id, api, kafka.Errorf(lag.MissSuspended, "in backoff after a failure (%s)", a.failure))
		contact.skipped[api] = a.failure
		return a.failure
	case c.priority == Optional && h.throttledRound == c.Number && c.Number%throttledEvery != 0:
		return c.skip(id, api, kafka.Errorf(lag.MissThrottled, "postponed while the broker throttles this client; raise the client quota"))
	case c.budgeted:
		c.spent.Add(1)
	}
	return ""
}

// skip stops using an API of a broker for this round, and counts that as one error.
// The caller holds Pool.mu.
func (c Caller) skip(id int32, api lag.API, err error) lag.MissKind {
	kind := kafka.KindOfError(err)
	c.reportSkipped(id, api, err)
	c.contact(id).skipped[api] = kind
	return kind
}

// reportSkipped counts a request that was not made. The caller holds Pool.mu.
func (c Caller) reportSkipped(id int32, api lag.API, err error) {
	m := lag.Miss{Kind: kafka.KindOfError(err), Resource: lag.BrokerResource(id), API: api, Detail: string(api)}
	if m.Kind != lag.MissAPIMissing {
		m.Detail += ": " + err.Error()
	}
	if c.contact(id).skipped[api] == "" && (m.Kind != lag.MissDeadline || c.firstOutOfTime(id, err)) {
		c.Report(m)
	} else if m.Kind != lag.MissAPIMissing {
		c.Errors.Fail(c.collectors...)
	}
}

// firstOutOfTime reports whether a lack of time is news. It is once per broker. A slow broker loses only
// some of its data, so its errors show each collector that is affected. The caller holds Pool.mu.
func (c Caller) firstOutOfTime(id int32, err error) bool {
	var affected Collector
	if errors.Is(err, errSlow) && len(c.collectors) > 0 {
		affected = c.collectors[0]
	}
	contact := c.contact(id)
	if slices.Contains(contact.outOfTime, affected) {
		return false
	}
	contact.outOfTime = append(contact.outOfTime, affected)
	return true
}

// fail records a failed request against its broker or, if that is alive, its API.
func (x *exchange) fail(ctx context.Context, err error) lag.MissKind {
	c, kind := x.caller, kafka.KindOfError(err)
	if c.priority != Required && kind != lag.MissDeadline && kind != lag.MissThrottled && kind != lag.MissAPIMissing {
		c.BackOff(x.broker, x.api, kind)
	}
	if x.brokerFailed(ctx, err) {
		c.markDown(x.broker, err)
		c.Errors.Fail(c.collectors...)
		return kind
	}
	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	return c.skip(x.broker, x.api, err)
}

// BackOff pauses lookups with an API on a broker. Readers call it when the error
// codes in a response show that the broker is overloaded.
func (c Caller) BackOff(id int32, api lag.API, cause lag.MissKind) {
	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	a := c.Pool.api(id, api)
	a.backoff.Fail(c.Number)
	a.failure, a.failed = cause, c.Number
}
