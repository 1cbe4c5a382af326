package tracker

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// firstSeen is how a group came to the tracker's notice.
type firstSeen uint8

const (
	appeared       firstSeen = iota // while the tracker was watching
	idleAtStart                     // the group existed, but did not run
	runningAtStart                  // it is probably a service, because few tests or jobs run at any given moment
)

const (
	// startWindow is how long after the tracker's start a new group counts as there from the start.
	// It covers a coordinator that does not respond at first.
	startWindow = 2 * time.Minute
	// briefRun is the longest life of a test or a pipeline run.
	briefRun = 30 * time.Minute
	// crashLoop is how many starts without a commit show that something restarts a consumer. One
	// may be a developer's second try.
	crashLoop = 2
	// longestBackoff is how long a crash loop may be without members: Kubernetes' five minutes, and
	// as much again for a slow start.
	longestBackoff = 10 * time.Minute
)

// observeListing starts the watch again after a gap in which groups may have been hidden.
func (t *Tracker) observeListing(s *lag.Sample) {
	if s.Ended.Sub(t.listed) > max(startWindow, lag.IntervalPeriods*t.settings.Period) {
		t.began = s.Ended
	}
	hides := func(m lag.Miss) bool { return m.Silent() || m.API == lag.APIListGroups }
	if s.Cluster.IsKnown() && !slices.ContainsFunc(s.Missed, hides) {
		t.listed = s.Ended
	}
}

// firstSeenOfNew classifies a group that the tracker sees for the first time. A scope names
// or finds an application that somebody deployed, whenever it first shows.
func (t *Tracker) firstSeenOfNew(view *lag.View) firstSeen {
	if view.Coverage.Scoped || view.Ended.Sub(t.began) <= startWindow {
		return idleAtStart
	}
	return appeared
}

// observeStart recognizes a group that was running when it was first seen. A group that commits
// without members shows that only with its next checkpoint, which may take as long as rareJob.
func (m *groupTracker) observeStart(members int, at time.Time) {
	window := startWindow
	if members == 0 {
		window = rareJob
	}
	activeSoonAfter := m.active.Equal(at) && at.Sub(m.first) <= window
	if m.firstSeen == idleAtStart && activeSoonAfter {
		m.firstSeen = runningAtStart
	}
}

// crashes reports whether members keep joining without a commit.
func (m *groupTracker) crashes(now time.Time) bool {
	return m.starts >= crashLoop && now.Sub(m.active) <= longestBackoff
}

// outlivedTest reports whether the group has worked for longer than a test does.
func (c *classifier) outlivedTest() bool { return max(c.rhythm.Total, c.tracked.served) >= briefRun }

// proven reports whether the group's own history, or the configuration, shows that it should be running.
func (c *classifier) proven() bool {
	if c.tracked.firstSeen == runningAtStart || c.result.Familiarity == lag.Declared {
		return true
	}
	scheduled := c.outlivedTest() && c.rhythm.Habits[cadence.WithoutMembers].Recurs
	service := max(c.rhythm.Evidence, c.tracked.served) >= cadence.LongRun
	return scheduled || service
}

// declared reports whether the group has a declared interval, and the operator has not also made it ephemeral.
func (c *classifier) declared() bool {
	return c.result.Rhythm.Declared && c.tracked.lifespan != ephemeral
}

// declaredDuty returns the duty of a declared group without members, however long it has been away.
func (c *classifier) declaredDuty() lag.Duty {
	if c.tracked.lifespan == perhapsEphemeral {
		return lag.DutyLikely
	}
	return lag.DutyExpected
}

// duty returns the first duty that applies.
func (c *classifier) duty() lag.Duty {
	m, now := c.tracked, c.sample.Ended
	steady := slices.ContainsFunc(m.topics, func(t *topicCommitsTracker) bool { return t.work.length() >= cadence.SteadyRun })
	oldAndCommits := m.firstSeen != appeared && m.commits > 0 // only a new group can be a test
	worked := c.outlivedTest() || steady || oldAndCommits
	proven := c.proven() || m.inherited.overdue()
	// Only time with records to read counts, so a quiet weekend does not retire a group.
	awayWithRecords := now.Sub(m.settled)
	hasMembers := !m.joined.IsZero() // a failed description removes no member
	// A job without members first shows with its first checkpoint. So does a group that was abandoned long
	// ago, when the exporter is granted its ACL.
	committedUnseen := m.firstSeen == appeared && len(m.topics) > 0
	switch {
	case hasMembers && proven && !c.ephemeral:
		return lag.DutyExpected
	case hasMembers:
		return lag.DutyTrying
	case m.lifespan == ephemeral:
		return lag.DutyNone
	case m.active.IsZero() && committedUnseen && max(awayWithRecords, m.oldestUnread) < c.expectedFor:
		return lag.DutyUnproven
	case m.active.IsZero():
		return m.withoutEvidence() // but see applyDeclaration
	case m.successor != nil && awayWithRecords < c.expectedFor:
		return lag.DutyReplaced
	case m.successor != nil:
		return lag.DutyNone
	case c.declared():
		return c.declaredDuty()
	case proven && awayWithRecords < c.expectedFor:
		return lag.DutyExpected
	case proven:
		return lag.DutyLapsed
	case m.crashes(now):
		return lag.DutyTrying
	case worked && awayWithRecords < c.expectedFor:
		return lag.DutyLikely
	case awayWithRecords < c.expectedFor:
		return lag.DutyUnproven
	}
	return m.withoutEvidence()
}

// withoutEvidence returns the duty of a group that the tracker has no reason to await. An earlier
// exporter may know better, unless the group is newer than this exporter.
func (m *groupTracker) withoutEvidence() lag.Duty {
	if m.firstSeen == appeared {
		return lag.DutyNone
	}
	return lag.DutyUnknown
}
