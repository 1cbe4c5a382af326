// Package cadence learns how long a group's records usually wait for a commit, and how long an
// application's transactions usually stay open. Both are waits, and [Waits] learns both. The
// package is pure: callers pass the time in.
//
// docs/concepts/paging.md explains the effects to operators.
package cadence

import "time"

const (
	// Tolerance is the multiple of its usual duration that a cycle may take before it
	// counts as late.
	//
	// The margin covers jitter, and still ends before a second commit is missed.
	Tolerance = 1.5

	// Remembered is how long a wait counts. It spans a weekend, a holiday week and a weekly job.
	Remembered = keptDays * day

	keptDays = 8
	day      = 24 * time.Hour
)

// LateAfter returns the time after which a cycle is late: a threshold, extended for an
// application whose usual cycle is long.
func LateAfter(threshold, usual time.Duration) time.Duration {
	return max(threshold, time.Duration(float64(usual)*Tolerance))
}
