// Package activity records what the sweeps have seen a group do: when it had members, and when it committed.
// It draws no conclusion from that.
package activity

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// StartingUp is how long a group counts as without members after a member has joined. A job has
	// members before its first commit, and so has a consumer in a crash loop.
	StartingUp = 5 * time.Minute
	// CrashLoop is how many starts without a commit show that something restarts a consumer. One
	// may be a developer's second try.
	CrashLoop = 2
	// LongestBackoff is how long a crash loop may be without members: Kubernetes' five minutes, and
	// as much again for a slow start.
	LongestBackoff = 10 * time.Minute
	// RareJob is the commit interval above which a job may not have run since the tracker started.
	RareJob = 20 * time.Minute
)

// Record is one group's activity up to a sweep. It is a value, and After returns the next one.
type Record struct {
	First, Read time.Time     // when the group's offsets were first and last read
	Active      time.Time     // when the group last had a member or committed
	Settled     time.Time     // when the group was last active, or had no record waiting
	Quiet       time.Duration // how long all the group's offsets were observed unchanged
	Commits     int           // the sweeps in which an offset changed

	EmptyAt time.Time     // when the group was last seen without members
	Joined  time.Time     // since when the group has members; zero without members
	Emptied time.Time     // since when the group has no members
	LastRun Run           // the run that ended then
	Starts  int           // how often members have joined since the last commit, while records waited
	Served  time.Duration // the longest time with members, up to a wait that has not ended

	SeemsEmpty            bool // see lag.GroupView.Empty
	CommitsWithoutMembers bool
}

// A Run is a time in which a group had members.
type Run struct {
	Began  time.Time
	Length time.Duration
	Cycle  time.Duration // from the end of the previous run to the end of this one
}

// Sweep is what one sweep has seen of a group.
type Sweep struct {
	At          time.Time
	Observed    time.Duration // the time since the group was last read, as far as it counts as observed
	Members     lag.OptionalInt[int]
	Moved       bool          // some committed offset has changed
	Unreadable  bool          // some committed offset was not read
	Waiting     time.Duration // the longest present wait for a commit
	Uncommitted bool          // the group should read a partition on which it has no committed offset
}

// After returns the record with one more sweep.
func (r Record) After(s Sweep) Record {
	if s.Moved || s.Members.OrZero() > 0 {
		r.Active = s.At
	}
	if r.Active.Equal(s.At) || s.Waiting == 0 {
		r.Settled = s.At
	}
	if s.Members.IsKnown() {
		r.observeMembers(s)
	} else if s.Moved && !r.CommitsWithoutMembers {
		r.SeemsEmpty = false // a member has probably committed, but nothing is learned from that
	}
	switch {
	case s.Moved:
		r.Quiet, r.Starts = 0, 0
		r.Commits++
	case !s.Unreadable:
		r.Quiet += s.Observed
	}
	r.Read = s.At
	return r
}

func (r *Record) observeMembers(s Sweep) {
	// The last commit of a member that leaves is seen together with its leaving.
	wasEmpty, empty := !r.EmptyAt.IsZero() && r.Joined.IsZero(), s.Members.OrZero() == 0
	r.SeemsEmpty = empty
	switch {
	case !empty:
		r.CommitsWithoutMembers = false
	case s.Moved && wasEmpty:
		r.CommitsWithoutMembers = true
	}
	switch {
	case empty && !wasEmpty:
		r.LastRun = Run{Began: r.Joined, Length: s.At.Sub(r.Joined), Cycle: s.At.Sub(r.Emptied)}
		r.EmptyAt, r.Emptied = s.At, s.At
		r.Joined = time.Time{}
	case empty:
		r.EmptyAt = s.At
	case r.Joined.IsZero():
		r.Joined = s.At
		if s.Waiting > 0 || s.Uncommitted {
			r.Starts++
		}
	default:
		r.Served = max(r.Served, s.At.Sub(r.Joined)-s.Waiting)
	}
}

// HasMembers reports whether the group had members when that was last known. A failed description removes no member.
func (r *Record) HasMembers() bool { return !r.Joined.IsZero() }
