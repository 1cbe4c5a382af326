package guess

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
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
// without members shows that only with its next checkpoint, which may take as long as activity.RareJob.
func (m *Group) observeStart(members int, at time.Time) {
	window := startWindow
	if members == 0 {
		window = activity.RareJob
	}
	activeSoonAfter := m.seen.Active.Equal(at) && at.Sub(m.seen.First) <= window
	if m.firstSeen == idleAtStart && activeSoonAfter {
		m.firstSeen = runningAtStart
	}
}

// crashes reports whether members keep joining without a commit.
func (g *Guesser) crashes() bool {
	seen := &g.tracked.seen
	return seen.Starts >= activity.CrashLoop && g.now.Sub(seen.Active) <= activity.LongestBackoff
}

// outlivedTest reports whether the group has worked for longer than a test does.
func (g *Guesser) outlivedTest() bool { return max(g.rhythm.Total, g.tracked.seen.Served) >= briefRun }

// proven reports whether the group's own history, or the configuration, shows that it should be running.
func (g *Guesser) proven() bool {
	if g.tracked.firstSeen == runningAtStart || g.result.Declared || g.result.Familiarity == lag.Declared {
		return true
	}
	scheduled := g.outlivedTest() && g.rhythm.Habits[cadence.WithoutMembers].Recurs
	service := max(g.rhythm.Evidence, g.tracked.seen.Served) >= cadence.LongRun
	return scheduled || service
}

// Duty returns the first duty that applies to an undeclared group.
// expectedFor is how long records may wait before the group counts as abandoned.
func (g *Guesser) Duty(expectedFor time.Duration) lag.Duty {
	m := g.tracked
	proven := g.proven() || m.inherited.overdue()
	switch {
	case m.seen.HasMembers() && proven:
		return lag.DutyExpected
	case m.seen.HasMembers():
		return lag.DutyTrying
	}
	if duty, excused := g.Excuse(expectedFor); excused {
		return duty
	}
	steady := slices.ContainsFunc(m.topics, func(t *Topic) bool { return t.work.length() >= cadence.SteadyRun })
	oldAndCommits := m.firstSeen != appeared && m.seen.Commits > 0 // only a new group can be a test
	worked := g.outlivedTest() || steady || oldAndCommits
	switch recent := g.awayWithRecords() < expectedFor; {
	case proven && recent:
		return lag.DutyExpected
	case proven:
		return lag.DutyLapsed
	case g.crashes():
		return lag.DutyTrying
	case worked && recent:
		return lag.DutyLikely
	case recent:
		return lag.DutyUnproven
	}
	return m.withoutEvidence()
}

// Excuse returns the duty of a group without members that was never seen to run, or that has a successor.
func (g *Guesser) Excuse(expectedFor time.Duration) (duty lag.Duty, excused bool) {
	// A job without members first shows with its first checkpoint. So does a group that was abandoned long
	// ago, when the exporter is granted its ACL.
	m := g.tracked
	committedUnseen := m.firstSeen == appeared && len(m.topics) > 0
	switch {
	case m.seen.Active.IsZero() && committedUnseen && max(g.awayWithRecords(), m.oldestUnread) < expectedFor:
		return lag.DutyUnproven, true
	case m.seen.Active.IsZero():
		return m.withoutEvidence(), true
	case m.successor != nil && g.awayWithRecords() < expectedFor:
		g.result.Successor = m.successor.name
		return lag.DutyReplaced, true
	case m.successor != nil:
		return lag.DutyNone, true
	}
	return duty, false
}

// awayWithRecords counts only time with records to read, so that a quiet weekend does not retire a group.
func (g *Guesser) awayWithRecords() time.Duration { return g.now.Sub(g.tracked.seen.Settled) }

// ObserveUnread applies the age of an unread record of a group without members.
func (g *Guesser) ObserveUnread(age time.Duration) {
	if m := g.tracked; m.seen.Active.IsZero() {
		m.oldestUnread = max(m.oldestUnread, age)
	}
}

// withoutEvidence returns the duty of a group that the tracker has no reason to await. An earlier
// exporter may know better, unless the group is newer than this exporter.
func (m *Group) withoutEvidence() lag.Duty {
	if m.firstSeen == appeared {
		return lag.DutyNone
	}
	return lag.DutyUnknown
}
