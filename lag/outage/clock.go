package outage

import (
	"slices"
	"time"
)

// Service says whether Kafka serves a subject.
type Service uint8

// The states of service, from best to worst. A subject's clock runs only while it is Served.
const (
	Served Service = iota
	// Recovering means that an outage has just ended, and clients may still be reconnecting or restarting.
	Recovering
	Unserved
)

const (
	// Recovery is the longest time that clients get to recover from an outage. It covers their reconnect
	// backoff and a restart. The threshold of each alert comes on top.
	Recovery = 3 * time.Minute
	// recoveryFactor limits the recovery to a multiple of a short outage, which clients bridge with retries.
	recoveryFactor = 3

	// A subject gets at most recoveryBudget to recover until it has had no outage for budgetRenewal. A
	// broker that keeps restarting would otherwise postpone its pages for ever.
	recoveryBudget = 10 * time.Minute
	budgetRenewal  = 30 * time.Minute

	// maxPauses bounds a clock. Older pauses count as served time.
	maxPauses = 32
	// retention is how long a pause matters. It exceeds the longest default wait of an alert.
	retention = 2 * time.Hour
)

// pause is an outage and the recovery from it.
type pause struct {
	// first and last are the sweeps that saw the outage, and end is when the recovery is over.
	first, last, end time.Time
}

// Clock holds the pauses of one subject. It is a value, and copies do not affect each other.
type Clock struct {
	earlier   []pause // oldest first; never modified
	latest    pause
	recovered time.Duration // the used part of recoveryBudget
	now       time.Time
}

// stop records that the sweep at a time saw an outage. previous is the time of the sweep before.
func (c *Clock) stop(previous, at time.Time) {
	if c.latest.last.IsZero() || c.latest.last.Before(previous) {
		c.beginPause(at)
	}
	recovery := min(Recovery, recoveryFactor*at.Sub(c.latest.first), recoveryBudget-c.recovered)
	c.latest.last = at
	c.latest.end = at.Add(recovery)
}

func (c *Clock) beginPause(at time.Time) {
	before := c.latest
	if before.end.After(at) {
		before.end = at
	}
	c.recovered += before.end.Sub(before.last)
	if at.Sub(before.last) > budgetRenewal {
		c.recovered = 0
	}
	if before.end.After(before.first) {
		c.earlier = append(slices.Clone(c.earlier[max(0, len(c.earlier)-maxPauses+1):]), before)
	}
	c.latest = pause{first: at}
}

// Service returns the present state.
func (c Clock) Service() Service {
	switch {
	case c.latest.last.IsZero():
		return Served
	case c.now.Equal(c.latest.last):
		return Unserved
	case c.now.Before(c.latest.end):
		return Recovering
	}
	return Served
}

// Paused reports whether the present time does not count against the subject.
func (c Clock) Paused() bool { return c.Service() != Served }

// Began returns the start of the latest outage, or the zero time.
func (c Clock) Began() time.Time { return c.latest.first }

// PausedWithin returns how much of a period up to the present does not count against the subject.
func (c Clock) PausedWithin(period time.Duration) time.Duration {
	part := func(p pause) time.Duration {
		beganAgo, endedAgo := c.now.Sub(p.first), c.now.Sub(p.end)
		return max(0, min(period, beganAgo)-max(0, endedAgo))
	}
	total := part(c.latest)
	for _, p := range c.earlier {
		total += part(p)
	}
	return total
}
