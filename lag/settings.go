package lag

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
)

// Settings configure the tracker. Every field except Period has a default for its zero
// value.
type Settings struct {
	// Period is the time between the starts of two sweeps.
	Period time.Duration

	// StillAfter is how long a committed offset must be observed unchanged to count as
	// not moving. Default: 60s.
	StillAfter time.Duration

	// StalledAfter is how long an LSO must be stalled before groups count as blocked.
	// Default: 10s.
	StalledAfter time.Duration

	// ReadUncommitted reports whether a group is configured as read_uncommitted. Default:
	// none.
	ReadUncommitted func(group string) bool

	// TellsTransaction filters blockers by transactional ID. A partition held by a
	// rejected ID has no Blocker. Blockers without a known ID are always kept. Default:
	// all.
	TellsTransaction func(id string) bool

	// Application returns the application of a transactional ID. Default: the ID.
	Application func(id string) string

	// Assigned reports whether the committed offsets of a member's partitions are read. Default: the
	// offsets of all members.
	Assigned func(Member) bool

	Policy Policy
}

// WithDefaults returns the settings with a default in each unset field. It panics if they are invalid.
func (s Settings) WithDefaults() Settings {
	s.StillAfter = cmp.Or(s.StillAfter, defaults.StillAfter)
	s.StalledAfter = cmp.Or(s.StalledAfter, 10*time.Second)
	s.ReadUncommitted = orAlways(s.ReadUncommitted, false)
	s.TellsTransaction = orAlways(s.TellsTransaction, true)
	s.Assigned = orAlways(s.Assigned, true)
	if s.Application == nil {
		s.Application = func(id string) string { return id }
	}
	s.Policy = s.Policy.withDefaults(s.StalledAfter)
	if s.Period <= 0 || s.StillAfter < 0 || s.StalledAfter < 0 {
		panic(fmt.Sprintf("lag: period %v, still after %v, stalled after %v: want them above 0", s.Period, s.StillAfter, s.StalledAfter))
	}
	return s
}

// orAlways returns a function, or if that is nil, one that always has the same result.
func orAlways[A, R any](f func(A) R, result R) func(A) R {
	if f == nil {
		return func(A) R { return result }
	}
	return f
}
