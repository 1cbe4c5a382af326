package tracker

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// startingUp is how long a group counts as without members after a member has joined. A job has
// members before its first commit, and so has a consumer in a crash loop.
const startingUp = 5 * time.Minute

// expect sets the group's rhythm and its expectation on each topic.
func (c *classifier) expect(v *lag.GroupView) {
	settings, m := c.tracker.settings, c.tracked
	for i := range m.topics {
		c.rhythm = c.rhythm.Merge(m.topics[i].rhythm)
	}
	usual := c.rhythm.Habit(cadence.WithoutMembers).Usual
	declared := settings.Policy.CommitInterval(v.Name)
	switch fixed := settings.Policy.FixedStillAfter; {
	case declared > 0:
		usual, v.Rhythm.Declared = declared, true
		v.Familiarity = lag.Declared
		c.overall = lag.Expectation{Usual: usual, LateAfter: cadence.LateAfter(settings.StillAfter, usual), Basis: lag.BasisConfigured}
	case fixed != nil && fixed(v.Name):
		v.Familiarity = lag.Declared
		c.overall = lag.Expectation{LateAfter: settings.StillAfter, Basis: lag.BasisConfigured}
	default:
		c.overall = lag.Expectation{Usual: usual, LateAfter: cadence.LateAfter(settings.StillAfter, usual)}
		if c.rhythm.Established(settings.StillAfter, m.served) {
			v.Familiarity = lag.Learned
		}
		v.Rhythm = c.learned()
	}
	if v.Rhythm.Declared || m.commits > 1 { // a first wait may be a small part of a cycle
		v.CommitInterval = lag.Positive(usual)
	}
	for i := range v.Topics {
		topic := m.commitsOn(v.Topics[i].Topic)
		c.expectOn(&v.Topics[i], topic)
		v.Topics[i].Slowed = topic.waits.Slowed()
	}
}

func (c *classifier) learned() (r lag.Rhythm) {
	threshold := c.tracker.settings.StillAfter
	usual := func(p cadence.Presence) lag.OptionalInt[time.Duration] {
		habit := c.rhythm.Habit(p)
		repeated := habit.Measured() && !habit.Prompt(threshold)
		tooFewWaits := c.result.Familiarity == lag.Learning && !repeated
		allShort := cadence.LateAfter(threshold, habit.Longest) == threshold
		if tooFewWaits || allShort {
			return lag.OptionalInt[time.Duration]{}
		}
		return lag.KnownInt(habit.Usual)
	}
	r.WithMembers, r.WithoutMembers = usual(cadence.WithMembers), usual(cadence.WithoutMembers)
	return r
}

// expectOn sets the expectation and the waits on a topic, whose tracker is nil without committed offsets.
func (c *classifier) expectOn(v *lag.GroupTopicView, topic *topicCommitsTracker) {
	if c.overall.Basis == lag.BasisConfigured {
		v.Expectation = c.overall
		return
	}
	if topic == nil {
		topic = &topicCommitsTracker{}
	}
	presence := c.tracked.presence(c.sample.Ended.Add(-topic.longestWait - startingUp))
	usual, basis := c.usualWait(topic, presence)
	v.Expectation = lag.Expectation{
		Usual: usual, LateAfter: cadence.LateAfter(c.tracker.settings.StillAfter, usual), Basis: basis,
		Provisional: c.provisional(presence) && !c.tracked.inherited.exceededBy(topic.longestWait),
	}
	v.Expectation.Unmeasured = v.Expectation.Provisional && !slices.ContainsFunc(c.rhythm.Habits[:], cadence.Habit.Measured)
	v.Waits.HadMembers = presence == cadence.WithMembers
	v.Waits.WithMembers, _ = c.usualWait(topic, cadence.WithMembers)
	v.Waits.WithoutMembers, _ = c.usualWait(topic, cadence.WithoutMembers)
}

// usualWait returns the group's usual wait, or the topic's own if only that is short.
func (c *classifier) usualWait(topic *topicCommitsTracker, presence cadence.Presence) (time.Duration, lag.Basis) {
	threshold := c.tracker.settings.StillAfter
	switch habit, own := c.rhythm.Habit(presence), topic.rhythm.Habit(presence); {
	case own.Prompt(threshold) && !habit.Prompt(threshold):
		return own.Usual, lag.BasisTopic
	case presence == cadence.WithMembers:
		return habit.Usual, lag.BasisWithMembers
	default:
		return habit.Usual, lag.BasisWithoutMembers
	}
}

// provisional reports whether the group has not been seen working for long enough to call a long wait abnormal.
func (c *classifier) provisional(presence cadence.Presence) bool {
	return c.result.Familiarity == lag.Learning && !c.knownEarly(presence)
}

// earlyRun is how long a group that ran from the start must work before its end counts as a failure.
// It exceeds the run of a small scheduled job.
const earlyRun = 4 * time.Minute

// knownEarly reports whether a long wait is abnormal although the group is still being learned.
//
// That is so if it has committed promptly twice, and its members freeze or keep restarting. A member whose
// session or max.poll.interval.ms expires has left instead. It is also so if the group ran when the tracker
// started, and has worked for earlyRun without a pause.
func (c *classifier) knownEarly(presence cadence.Presence) bool {
	m, now, threshold := c.tracked, c.sample.Ended, c.tracker.settings.StillAfter
	prompt := c.rhythm.Habit(cadence.WithMembers).Prompt(threshold)
	if presence == cadence.WithMembers {
		return prompt
	}
	// A job commits once it has members. The members of a failing service do not.
	hadTimeToStart := !m.joined.IsZero() && now.Sub(m.joined) >= startingUp
	if failsToStart := m.crashes(now) || hadTimeToStart; failsToStart && prompt {
		return true
	}
	neverPaused := len(m.topics) > 0 && c.rhythm.Habit(presence).Longest <= cadence.ShortWait
	outlastedSmallJob := m.firstSeen == runningAtStart && max(m.served, c.rhythm.Evidence) >= earlyRun
	return outlastedSmallJob && neverPaused
}

// presence returns whether the group has had members ever since a time.
func (m *groupTracker) presence(since time.Time) cadence.Presence {
	if m.emptyAt.Before(since) {
		return cadence.WithMembers
	}
	return cadence.WithoutMembers
}

// leastRead is how many offsets a group must read after a wait, if that many were waiting.
// It keeps a crash loop on an idle topic from passing for a rhythm.
const leastRead = 100

// wait returns the wait that a commit in this sweep ends. Its length is 0 if its start was not
// observed. m is the state before the commit.
func (m *commitTracker) wait(at time.Time, period time.Duration) cadence.Wait {
	if !m.cycled || m.paused {
		return cadence.Wait{}
	}
	length := m.waited
	if m.watched-m.waited < 2*period {
		length = m.watched // records arrived before the first sweep of the cycle could see them
	}
	return cadence.Wait{
		Ended: at, Length: length + lag.ObservedTime(*m.read, at, period), Resolution: 2 * period,
		Partition: m.partition, Until: int64(m.backlogEnd()),
	}
}

// backlogEnd returns the offset that the group must reach to have read what was waiting. A group that
// replays an older backlog works if it reads as much as has arrived.
func (m *commitTracker) backlogEnd() lag.Offset {
	return min(m.end, m.committed+max(m.end-m.endAtCommit, leastRead))
}

// backdate applies the age of the next record to a wait that began before the tracker, as the pause of
// a nightly job does. Timestamps can come from a backfill, so they count only once the observed part
// of the wait is longer than any checkpoint or hourly pause.
func (m *commitTracker) backdate(age time.Duration) {
	if !m.cycled && m.waited >= cadence.LateAfter(0, cadence.ProvisionalWait) {
		m.waited = max(m.waited, age)
		m.watched, m.cycled = m.waited, true
	}
}
