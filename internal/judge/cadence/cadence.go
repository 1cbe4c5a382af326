// Package cadence learns how long an application's cycles usually take, and decides how
// long one may take. It is pure: callers pass the time in.
//
// docs/concepts/group-states.md explains the rules to operators.
package cadence

import (
	"slices"
	"time"
)

const (
	// Tolerance is the multiple of its usual duration that a cycle may take before it
	// counts as late.
	Tolerance = 1.5

	// LongestCycle bounds what Cycles learns: a longer cycle is an outage.
	LongestCycle = 20 * time.Minute

	// Remembered is how long a transaction duration is kept without a new transaction. It spans
	// a weekend, a holiday week and a weekly job.
	Remembered = 8 * 24 * time.Hour

	// unit makes LongestCycle fit into 16 bits. There is one Cycles for each committed
	// offset, so its size matters.
	unit = 100 * time.Millisecond
)

// Cycles learns the usual duration of a recurring cycle: the median of the last nine.
type Cycles struct {
	last   [9]uint16 // newest first
	median uint16
	count  uint8
	// ShortStart means that the first cycle may be a partial one.
	ShortStart bool
}

// Learn records a completed cycle.
func (c *Cycles) Learn(cycle time.Duration) {
	if cycle <= 0 || cycle > LongestCycle {
		return
	}
	copy(c.last[1:], c.last[:])
	c.last[0] = uint16(max(1, cycle.Round(unit)/unit))
	c.count = min(c.count+1, uint8(len(c.last)))
	sorted := c.last
	slices.Sort(sorted[:c.count])
	// Of two middle values the shorter wins, so that an outage never outweighs a normal
	// cycle. A partial first cycle must not outweigh the second either.
	c.median = sorted[(c.count-1)/2]
	if c.count == 2 && c.ShortStart {
		c.median = sorted[1]
	}
}

// Count returns how many cycles the usual duration is based on.
func (c *Cycles) Count() int { return int(c.count) }

// Established reports whether the usual duration is certain enough to call a longer
// cycle an outage. Such a cycle must not be learned, or a lasting outage would become normal.
func (c *Cycles) Established() bool { return c.count >= 5 }

// Usual returns the learned duration, or 0 before the first cycle.
func (c *Cycles) Usual() time.Duration { return time.Duration(c.median) * unit }

// LateAfter returns the time after which a cycle is late: a threshold, extended for an
// application whose usual cycle is long.
func LateAfter(threshold, usual time.Duration) time.Duration {
	return max(threshold, time.Duration(float64(usual)*Tolerance))
}
