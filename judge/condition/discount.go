package condition

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Timing says how an outage of Kafka affects the conditions of a kind.
type Timing int

// The timings.
const (
	// Discounted is the default. No alert begins during an outage, and its time is subtracted afterwards.
	Discounted Timing = iota
	// ServedTime is like Discounted, for a duration from which package lag has already left outages out.
	ServedTime
	// ByDeadline is for a timeout that keeps running during an outage. Its alert waits for as long as
	// possible.
	ByDeadline
	// WallTime is for damage that the return of the brokers does not undo. An outage changes nothing.
	WallTime
)

// discountOutages applies the clock of each condition's subject. No finder needs to know of outages.
// Events and hangs are facts that no outage excuses.
func (s *evaluation) discountOutages() {
	if !s.Outages.Recent() {
		return
	}
	for i := range s.set.All {
		c := &s.set.All[i]
		inexcusable := c.Kind.Event || c.Cause.Verdict.NeedsRepair()
		if c.Kind == Unavailable || inexcusable {
			continue
		}
		var paused time.Duration
		for _, subject := range servedAs(c) {
			clock := s.Outages.Clock(subject)
			c.Service = max(c.Service, clock.Service())
			paused = max(paused, clock.PausedWithin(c.For+s.policy.StillAfter))
			if c.Kind.Timing == Discounted {
				c.Paused = max(c.Paused, clock.PausedWithin(c.For))
			}
		}
		if c.Kind.Timing == WallTime {
			continue
		}
		c.Interrupted = paused > 0
		c.delayWhile(c.Service != outage.Served && !s.deadlineCannotWait(c), delay.KafkaFault)
	}
}

// servedAs returns the subjects whose outages affect a condition.
func servedAs(c *Condition) []outage.Subject {
	switch {
	case c.Kind.OfTransaction && c.Cause.Application != "":
		return []outage.Subject{outage.Application(c.Cause.Producer())}
	case c.Kind.OfTransaction:
		return []outage.Subject{outage.Unidentified(c.Topic)}
	case c.Kind.Level == Application:
		return []outage.Subject{outage.Application(identity.Of(c.Application, c.Cause.TransactionalID))}
	case c.Kind.Level == Broker:
		return []outage.Subject{outage.Anybody}
	case c.Group == "":
		return nil
	case len(c.Rows) == 0:
		return []outage.Subject{outage.Group(c.Group)}
	}
	// A problem on a partition that Kafka serves is the group's own, so such a partition decides.
	row := c.Rows[max(0, slices.IndexFunc(c.Rows, func(row *lag.GroupPartitionView) bool { return !row.Paused }))]
	return []outage.Subject{outage.Group(c.Group), outage.Readers(outage.Key{Topic: c.Topic, Partition: row.Partition})}
}

// reconnect is how long a healthy producer takes to end its transaction once its partition is back.
const reconnect = time.Minute

// deadlineCannotWait reports whether a transaction's deadline must page although Kafka is the cause.
func (s *evaluation) deadlineCannotWait(c *Condition) bool {
	if c.Kind.Timing != ByDeadline {
		return false
	}
	visibleFor, left := s.seenFor(key{Unavailable, c.Subject}, c.Episode), c.Cause.Deadline.Sub(s.Ended)
	timesOutSoon := left > 0 && left <= cadence.TimeToAct
	return visibleFor >= reconnect && timesOutSoon
}

// withoutExcusedFailures returns a view without the aborts and restarts of producers that Kafka does
// not serve. A long timeout stays, because that timeout can have cost a sink its records.
// The others give no condition, so a report has no delay for them. The page on the fault lists their producers.
func withoutExcusedFailures(view *lag.View) *lag.View {
	if !view.Outages.Recent() {
		return view
	}
	paused := func(application string) bool { return view.Outages.Clock(outage.Application(application)).Paused() }
	excused := func(e lag.EndedTransaction) bool {
		_, long := cadence.AtRisk(e.Timeout, 0)
		mayLoseRecords := long && e.Result == lag.TimedOut
		return e.Result != lag.Committed && !mayLoseRecords && paused(identity.Of(e.Application, e.ID))
	}
	judged := *view
	judged.Fetched = slices.DeleteFunc(slices.Clone(view.Fetched), excused)
	if view.TransactionLog != nil {
		log := *view.TransactionLog
		log.Ended = slices.DeleteFunc(slices.Clone(log.Ended), excused)
		log.TakenOver = slices.DeleteFunc(slices.Clone(log.TakenOver), paused)
		judged.TransactionLog = &log
	}
	return &judged
}
