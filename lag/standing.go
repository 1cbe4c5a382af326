package lag

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
)

// Familiarity says whether a tracker knows how long a group's records usually wait
// (docs/reference/learning.md). Only a change of the configuration, or eight days without a commit,
// lead back to Learning.
type Familiarity uint8

// The familiarities.
const (
	// Learning: the group has not been seen working for long enough. Only in this state can an
	// Expectation be Provisional.
	Learning Familiarity = iota
	// Learned: the group's usual waits rest on about ten minutes of work, or on two long waits.
	Learned
	// Declared: the configuration says when a commit is late. Every Expectation has BasisConfigured.
	Declared
)

// Duty is the evidence that a group should be running (docs/reference/learning.md).
//
// A group with members has DutyTrying or DutyExpected. Every other duty implies that the group has no
// members. From DutyUnproven on, the tracker has seen the group run, or the group is declared and its
// records are recent.
type Duty uint8

// The duties, from the least evidence to the most.
const (
	// DutyUnknown: the group is older than the tracker, which has not seen enough of the group. The group
	// may be abandoned, a rare job, or a service that has just died.
	DutyUnknown Duty = iota
	// DutyNone: the group is ephemeral by configuration, or it came and went.
	DutyNone
	// DutyReplaced: the group left when a group with a similar name began to read its topics.
	DutyReplaced
	// DutyLapsed: the group had DutyExpected until its records had waited for Policy.ActiveFor.
	DutyLapsed
	// DutyUnproven: the group ran recently, but is new and ran briefly, as a test does, or has not
	// committed.
	DutyUnproven
	// DutyLikely: the group was seen working and is no test, but has not worked for as long as a service.
	DutyLikely
	// DutyTrying: the group has members, or they keep joining and leaving without a commit.
	DutyTrying
	// DutyExpected: the group ran when the tracker started, has worked for two hours, keeps returning
	// after its pauses, or is declared.
	DutyExpected
)

// Awaited reports whether the group's next commit is awaited, so that it can be stopped.
func (d Duty) Awaited() bool { return d >= DutyUnproven }

// firstSeen is how a group came to the tracker's notice.
type firstSeen uint8

const (
	appeared       firstSeen = iota // while the tracker was watching
	idleAtStart                     // the group existed, but did not run
	runningAtStart                  // this is evidence, because few groups are short-lived at any one time
)

const (
	// startWindow is how long after the tracker's start a new group counts as there from the start.
	// It covers a coordinator that does not respond at first.
	startWindow = 2 * time.Minute
	// briefRun is the longest life of a test or a pipeline run. Such a group is awaited for as long again.
	briefRun = 30 * time.Minute
	// crashLoop is how many starts without a commit show that something restarts a consumer. One
	// may be a developer's second try.
	crashLoop = 2
	// longestBackoff is how long a crash loop may be without members: Kubernetes' five minutes, and
	// as much again for a slow start.
	longestBackoff = 10 * time.Minute
)

// observeListing starts the watch again after a gap in which groups may have been hidden.
func (t *Tracker) observeListing(s *Sample) {
	if s.Ended.Sub(t.listed) > max(startWindow, intervalPeriods*t.settings.Period) {
		t.began = s.Ended
	}
	hides := func(m Miss) bool { return m.Silent() || m.API == APIListGroups }
	if s.Cluster.known && !slices.ContainsFunc(s.Missed, hides) {
		t.listed = s.Ended
	}
}

// firstSeenOfNew classifies a group that the tracker sees for the first time. A scope names
// or finds an application that somebody deployed, whenever it first shows.
func (t *Tracker) firstSeenOfNew(view *View) firstSeen {
	if view.Coverage.Scoped || view.Ended.Sub(t.began) <= startWindow {
		return idleAtStart
	}
	return appeared
}

// observeStart recognizes a group that was running when it was first seen. A group that commits
// without members shows that only with its next checkpoint.
func (m *groupTracker) observeStart(members int, at time.Time) {
	window := startWindow
	if members == 0 {
		window = rareJob
	}
	if m.firstSeen == idleAtStart && m.active.Equal(at) && at.Sub(m.first) <= window {
		m.firstSeen = runningAtStart
	}
}

// crashes reports whether members keep joining without a commit.
func (m *groupTracker) crashes(now time.Time) bool {
	return m.starts >= crashLoop && now.Sub(m.active) <= longestBackoff
}

// duty returns the first duty that applies.
func (c *classifier) duty() Duty {
	m, now := c.tracked, c.sample.Ended
	outlivedTest := max(c.rhythm.Total, m.served) >= briefRun
	worked := outlivedTest || (m.firstSeen != appeared && m.commits > 0) // only a new group can be a test
	scheduled := outlivedTest && c.rhythm.Habits[cadence.WithoutMembers].Recurs
	service := max(c.rhythm.Evidence, m.served) >= cadence.LongRun
	proven := m.firstSeen == runningAtStart || service || scheduled || c.result.Familiarity == Declared
	// Only time with records to read counts, so a quiet weekend does not retire a group.
	waited := now.Sub(m.settled)
	switch {
	case c.group.Members.value > 0 && proven && !c.ephemeral:
		return DutyExpected
	case c.group.Members.value > 0:
		return DutyTrying
	case c.ephemeral:
		return DutyNone
	case m.active.IsZero():
		return m.withoutEvidence()
	case m.successor != "" && waited < c.expectedFor:
		return DutyReplaced
	case m.successor != "":
		return DutyNone
	case proven && waited < c.expectedFor:
		return DutyExpected
	case proven:
		return DutyLapsed
	case m.crashes(now):
		return DutyTrying
	case worked && waited < c.expectedFor:
		return DutyLikely
	case waited < briefRun:
		return DutyUnproven
	}
	return m.withoutEvidence()
}

// withoutEvidence returns the duty of a group that the tracker has no reason to await. An earlier
// exporter may know better, unless the group is newer than this exporter.
func (m *groupTracker) withoutEvidence() Duty {
	if m.firstSeen == appeared {
		return DutyNone
	}
	return DutyUnknown
}

// setFormerFlags derives the fields that Familiarity and Duty have replaced.
func (g *GroupView) setFormerFlags() {
	g.Rhythm.Established = g.Familiarity != Learning
	g.Expected = g.Duty.Awaited()
	g.Seen = g.Expected || g.Duty == DutyLapsed
}
