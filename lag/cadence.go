package lag

import (
	"slices"
	"time"
)

const (
	// CadenceTolerance is the multiple of its usual duration that a commit cycle or
	// a transaction may take before it counts as late.
	CadenceTolerance = 1.5

	// longestCycle bounds what is learned: a longer cycle is an outage.
	longestCycle = 20 * time.Minute

	// cycleUnit makes longestCycle fit into 16 bits. There is one cadence for each
	// committed offset, so its size matters.
	cycleUnit = 100 * time.Millisecond
)

// cadence learns the usual duration of a recurring cycle: the median of the last
// nine.
type cadence struct {
	cycles     [9]uint16 // newest first
	median     uint16
	count      uint8
	shortStart bool // the first cycle may be a partial one
}

// learn records a completed cycle.
func (c *cadence) learn(cycle time.Duration) {
	if cycle <= 0 || cycle > longestCycle {
		return
	}
	copy(c.cycles[1:], c.cycles[:])
	c.cycles[0] = uint16(max(1, cycle.Round(cycleUnit)/cycleUnit))
	c.count = min(c.count+1, uint8(len(c.cycles)))
	sorted := c.cycles
	slices.Sort(sorted[:c.count])
	// Of two middle values the shorter wins, so that an outage never outweighs a normal
	// cycle. A partial first cycle must not outweigh the second either.
	c.median = sorted[(c.count-1)/2]
	if c.count == 2 && c.shortStart {
		c.median = sorted[1]
	}
}

// usual returns the learned duration, or 0 before the first cycle.
func (c *cadence) usual() time.Duration { return time.Duration(c.median) * cycleUnit }

// lateAfter returns the time after which a cycle is late: a threshold, extended
// for an application whose usual cycle is long.
func lateAfter(threshold, usual time.Duration) time.Duration {
	return max(threshold, time.Duration(float64(usual)*CadenceTolerance))
}

// positive returns d, or unknown if d is 0.
func positive(d time.Duration) Optional[time.Duration] {
	return Optional[time.Duration]{value: d, known: d > 0}
}
