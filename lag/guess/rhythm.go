package guess

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Expect returns the most patient expectation of an undeclared group, and fills in its rhythm.
func (g *Guesser) Expect() lag.Expectation {
	if g.rhythm.Established(g.settings.StillAfter, g.tracked.seen.Served) {
		g.result.Familiarity = lag.Learned
	}
	g.result.Rhythm = g.learned()
	usual := g.rhythm.Habit(cadence.WithoutMembers).Usual
	return lag.Expectation{Usual: usual, LateAfter: cadence.LateAfter(g.settings.StillAfter, usual)}
}

// CommitInterval returns the group's longest usual wait.
func (g *Guesser) CommitInterval() (unknown lag.OptionalInt[time.Duration]) {
	if g.tracked.seen.Commits <= 1 {
		return unknown // a first wait may be a small part of a cycle
	}
	return lag.Positive(g.rhythm.Habit(cadence.WithoutMembers).Usual)
}

func (g *Guesser) learned() (r lag.Rhythm) {
	threshold := g.settings.StillAfter
	usual := func(p cadence.Presence) lag.OptionalInt[time.Duration] {
		habit := g.rhythm.Habit(p)
		repeated := habit.Measured() && !habit.Prompt(threshold)
		tooFewWaits := g.result.Familiarity == lag.Learning && !repeated
		allShort := cadence.LateAfter(threshold, habit.Longest) == threshold
		if tooFewWaits || allShort {
			return lag.OptionalInt[time.Duration]{}
		}
		return lag.KnownInt(habit.Usual)
	}
	r.WithMembers, r.WithoutMembers = usual(cadence.WithMembers), usual(cadence.WithoutMembers)
	return r
}

// ExpectOn sets the expectation and the waits of an undeclared group on a topic.
func (g *Guesser) ExpectOn(v *lag.GroupTopicView, topic *Topic) {
	presence := g.tracked.presence(g.now.Add(-topic.longestWait - activity.StartingUp))
	usual, basis := g.usualWait(topic, presence)
	v.Expectation = lag.Expectation{
		Usual: usual, LateAfter: cadence.LateAfter(g.settings.StillAfter, usual), Basis: basis,
		Provisional: g.provisional(presence) && !g.tracked.inherited.exceededBy(topic.longestWait),
	}
	v.Expectation.Unmeasured = v.Expectation.Provisional && !slices.ContainsFunc(g.rhythm.Habits[:], cadence.Habit.Measured)
	v.Waits.HadMembers = presence == cadence.WithMembers
	v.Waits.WithMembers, _ = g.usualWait(topic, cadence.WithMembers)
	v.Waits.WithoutMembers, _ = g.usualWait(topic, cadence.WithoutMembers)
}

// usualWait returns the group's usual wait, or the topic's own if only that is short.
func (g *Guesser) usualWait(topic *Topic, presence cadence.Presence) (time.Duration, lag.Basis) {
	threshold := g.settings.StillAfter
	switch habit, own := g.rhythm.Habit(presence), topic.rhythm.Habit(presence); {
	case own.Prompt(threshold) && !habit.Prompt(threshold):
		return own.Usual, lag.BasisTopic
	case presence == cadence.WithMembers:
		return habit.Usual, lag.BasisWithMembers
	default:
		return habit.Usual, lag.BasisWithoutMembers
	}
}

// provisional reports whether the group has not been seen working for long enough to call a long wait abnormal.
func (g *Guesser) provisional(presence cadence.Presence) bool {
	return g.result.Familiarity == lag.Learning && !g.knownEarly(presence)
}

// earlyRun is how long a group that ran from the start must work before its end counts as a failure.
// It exceeds the run of a small scheduled job.
const earlyRun = 4 * time.Minute

// knownEarly reports whether a long wait is abnormal although the group is still being learned.
//
// That is so if it has committed promptly twice, and its members freeze or keep restarting. A member whose
// session or max.poll.interval.ms expires has left instead. It is also so if the group ran when the tracker
// started, and has worked for earlyRun without a pause.
func (g *Guesser) knownEarly(presence cadence.Presence) bool {
	m, now, threshold := g.tracked, g.now, g.settings.StillAfter
	prompt := g.rhythm.Habit(cadence.WithMembers).Prompt(threshold)
	if presence == cadence.WithMembers {
		return prompt
	}
	// A job commits once it has members. The members of a failing service do not.
	hadTimeToStart := m.seen.HasMembers() && now.Sub(m.seen.Joined) >= activity.StartingUp
	if failsToStart := g.crashes() || hadTimeToStart; failsToStart && prompt {
		return true
	}
	neverPaused := len(m.topics) > 0 && g.rhythm.Habit(presence).Longest <= cadence.ShortWait
	outlastedSmallJob := m.firstSeen == runningAtStart && max(m.seen.Served, g.rhythm.Evidence) >= earlyRun
	return outlastedSmallJob && neverPaused
}

// presence returns whether the group has had members ever since a time.
func (m *Group) presence(since time.Time) cadence.Presence {
	if m.seen.EmptyAt.Before(since) {
		return cadence.WithMembers
	}
	return cadence.WithoutMembers
}
