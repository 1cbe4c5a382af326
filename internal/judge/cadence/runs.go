package cadence

import (
	"slices"
	"time"
)

// LongestPeriod bounds what Runs learns: an hour, and some jitter of the scheduler.
const LongestPeriod = 66 * time.Minute

// Activity is what one sweep saw of a group.
type Activity struct {
	At time.Time
	// Members and Committed report whether it had members, and whether an offset moved.
	Members, Committed bool
	// Backlog is its lag in offsets.
	Backlog int64
	// Cycles reports whether a commit interval was learned for it.
	Cycles bool
}

// Runs recognizes a group that is idle by design, such as a batch job or a consumer that
// scales to zero, and learns the time between its runs.
//
// An outage looks like a pause too. A pause therefore counts only after the next run has
// read the backlog and has ended. A service that recovers from an outage keeps running,
// and one in a crash loop leaves its backlog unread.
type Runs struct {
	current, previous run
	running           bool
	longest           time.Duration    // the longest run
	waiting           time.Time        // since when records have waited in this pause
	backlog           int64            // in the last sweep
	periods           [5]time.Duration // newest first
}

// run is a time in which a group had members or committed.
type run struct {
	began, ended time.Time
	members      bool
	waited       time.Duration // how long records had waited for it
	found, left  int64         // the backlog before it, and the least during it
}

// Observe applies a sweep. A run has ended after a time of quiet without activity.
func (r *Runs) Observe(a Activity, quiet time.Duration) {
	switch active := a.Members || a.Committed; {
	case active:
		r.extend(a)
	case r.running && a.At.Sub(r.current.ended) >= quiet:
		r.running = false
		if period := r.period(a.Cycles, quiet); period > 0 {
			copy(r.periods[1:], r.periods[:])
			r.periods[0] = period
		}
	}
	if r.backlog = a.Backlog; a.Backlog <= r.current.left {
		r.waiting = time.Time{}
	} else if r.waiting.IsZero() {
		r.waiting = a.At
	}
}

// extend starts or continues a run.
func (r *Runs) extend(a Activity) {
	if !r.running {
		r.running, r.previous = true, r.current
		r.current = run{began: a.At, found: r.backlog, left: a.Backlog}
		if !r.waiting.IsZero() {
			r.current.waited = a.At.Sub(r.waiting)
		}
	}
	c := &r.current
	c.ended, c.members, c.left = a.At, c.members || a.Members, min(c.left, a.Backlog)
	r.waiting = time.Time{}
	lasted := c.ended.Sub(c.began)
	if r.longest = max(r.longest, lasted); lasted > r.Usual() {
		clear(r.periods[:]) // it runs continuously now
	}
}

// period returns the time from the previous run to the one that just ended, or 0 if that
// is no evidence of a schedule.
func (r *Runs) period(cycles bool, quiet time.Duration) time.Duration {
	c, p := &r.current, &r.previous
	pause, lasted := c.began.Sub(p.ended), c.ended.Sub(c.began)
	mostlyIdle := lasted <= pause && r.longest <= pause
	if c.members {
		mostlyIdle = lasted <= pause && r.longest <= max(pause, LongestCycle) // a first run may have more to read
	}
	var (
		keptUp = c.left-p.left <= (c.found-p.left)/4
		late   = r.periods[1] > 0 && c.waited > LateAfter(quiet, r.Usual())
		// A lone commit without members is a checkpoint, which Cycles judges.
		checkpoint = !c.members && lasted == 0 && cycles
	)
	switch period := c.began.Sub(p.began); {
	case p.began.IsZero(), c.waited < quiet, c.waited > LongestPeriod, !mostlyIdle, !keptUp, late, checkpoint:
		return 0
	case period > LongestPeriod:
		return c.waited // the topic was idle for the rest
	default:
		return period
	}
}

// Usual returns the longest of the last five periods, or 0. It is not the median, because
// a consumer that scales to zero wakes when its input demands it.
func (r *Runs) Usual() time.Duration { return slices.Max(r.periods[:]) }
