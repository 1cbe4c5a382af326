package groupstate

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/guess"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// recordCommits applies the sweep's committed offsets to the group's state.
func (c *classifier) recordCommits() {
	m := c.tracked
	m.setPositionShift(c.tracker.positionShift(c.group.Name))
	sweep := activity.Sweep{At: c.sample.Ended, Observed: c.elapsed, Members: c.group.LeastMembers(), Uncommitted: len(m.uncommitted) > 0}
	learned := make([]*guess.Topic, len(m.topics))
	for i, topic := range m.topics {
		commits := &c.group.Commits[i]
		seen := c.recordTopic(commits, topic)
		m.guesses.Learn(&topic.guesses, seen, topic.readUntil)
		learned[i] = &topic.guesses

		hidden := c.view.Hides(commits.Topic) // for up to a day, in which the group's other topics must be judged
		unreadable := !hidden && slices.ContainsFunc(commits.Partitions, func(c lag.Commit) bool { return !c.Offset.IsKnown() })
		sweep.Moved, sweep.Unreadable = sweep.Moved || seen.Moved, sweep.Unreadable || unreadable
		sweep.Waiting = max(sweep.Waiting, seen.LongestWait)
	}
	m.seen = m.seen.After(sweep)
	c.guesser = c.tracker.guesses.Observe(m.guesses, c.result, m.seen, sweep.Members, learned)
}

// recordTopic applies the committed offsets of one topic, and returns what they show.
func (c *classifier) recordTopic(commits *lag.TopicCommits, topic *topicCommitsTracker) guess.Commits {
	at, period, shift := c.sample.Ended, c.view.Period, c.tracked.shift
	seen := guess.Commits{At: at, Paused: c.view.Outages.Clock(outage.Group(c.group.Name)).Paused()}
	hasMembers := c.group.LeastMembers().OrZero() > 0
	for k, commit := range commits.Partitions {
		m := &topic.partitions[k]
		m.paused = c.paused(commits.Topic, commit.Partition)
		committed, known := commit.Offset.Get()
		switch {
		case !known:
			continue
		case m.read == nil:
			seen.Moved = seen.Moved || !c.tracked.seen.Read.IsZero()
			m.cycled = c.firstCommit(commits.Topic, commit.Partition)
		case committed+shift != m.committed:
			seen.Moved, topic.moved = true, true
			hadMembers := c.tracked.seen.HasMembers() && lag.ObservedTime(*m.read, at, period) > 0
			m.style.Commit(hasMembers && committed+shift > m.committed, hadMembers)
			topic.readership = lag.ReadershipAssigned
			c.tracked.committedAfter = lag.Later(c.tracked.committedAfter, *m.read)
			if w := m.wait(at, period); w.Length > seen.Ended.Length {
				seen.Ended = w
			}
		}
		m.observe(committed+shift, c.tracker.ended, period)
		seen.LongestWait = max(seen.LongestWait, m.waited)
	}
	topic.followTurn(at, seen.Moved, hasMembers || c.tracked.seen.HasMembers())
	seen.Left = topic.readership.Left()
	return seen
}

// firstCommit reports whether a committed offset that is new to the tracker was made
// within the last sweeps. It may also have been unreadable, or out of scope.
func (c *classifier) firstCommit(topic string, partition int32) bool {
	recently := c.sample.Ended.Sub(c.tracker.complete) <= 2*lag.IntervalPeriods*c.tracker.settings.Period
	if c.tracked.uncommitted[lag.TopicPartition{Topic: topic, Partition: partition}] != nil {
		return true // an earlier sweep saw the partition without a committed offset
	}
	return recently && c.group.Members.OrZero() == 0
}

// paused reports whether the present time does not count against the group on a partition.
// The wait does not grow meanwhile, so there may be no condition yet, and then no report names a delay.
func (c *classifier) paused(topic string, partition int32) bool {
	outages := &c.view.Outages
	if !outages.Recent() {
		return false
	}
	return outages.Clock(outage.Group(c.group.Name)).Paused() || outages.Clock(outage.Readers(outage.Key{Topic: topic, Partition: partition})).Paused()
}
