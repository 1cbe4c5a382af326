package tracker

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// recordCommits applies the sweep's committed offsets to the group's state.
func (c *classifier) recordCommits() {
	m, at := c.tracked, c.sample.Ended
	m.setPositionShift(c.tracker.positionShift(c.group.Name))
	moved, unreadable := false, false
	var waiting time.Duration
	for i := range c.group.Commits {
		commits := &c.group.Commits[i]
		moved = c.recordTopic(commits, m.topics[i]) || moved
		hidden := c.view.Hides(commits.Topic) // for up to a day, in which the group's other topics must be judged
		unreadable = unreadable || !hidden && slices.ContainsFunc(commits.Partitions, func(c lag.Commit) bool { return !c.Offset.IsKnown() })
		waiting = max(waiting, m.topics[i].longestWait)
	}
	members, known := c.group.LeastMembers()
	if moved || members > 0 {
		m.active = at
	}
	if m.active.Equal(at) || waiting == 0 {
		m.settled = at
	}
	if known {
		m.observeMembers(members, moved, waiting, at)
		m.observeStart(members, at)
	} else if moved && !m.selfAssigned {
		m.seemsEmpty = false // a member has probably committed, but nothing is learned from that guess
	}
	m.endSweep(moved, !unreadable, at, c.tracker.settings.Period)
}

// recordTopic applies the committed offsets of one topic, and reports whether any has moved.
func (c *classifier) recordTopic(commits *lag.TopicCommits, topic *topicCommitsTracker) (moved bool) {
	at, period, shift := c.sample.Ended, c.tracker.settings.Period, c.tracked.shift
	var ended cadence.Wait // the longest wait that ends now
	topic.longestWait = 0
	for k, commit := range commits.Partitions {
		m := &topic.partitions[k]
		m.paused = c.paused(commits.Topic, commit.Partition)
		committed, known := commit.Offset.Get()
		switch {
		case !known:
			continue
		case m.read == nil:
			moved = moved || !c.tracked.read.IsZero()
			m.cycled = c.firstCommit(commits.Topic, commit.Partition)
		case committed+shift != m.committed:
			moved = true
			m.progressed = c.isProgress(m, committed+shift)
			topic.moved = true
			topic.readership = lag.ReadershipAssigned
			c.tracked.committedAfter = later(c.tracked.committedAfter, *m.read)
			if w := m.wait(at, period); w.Length > ended.Length {
				ended = w
			}
		}
		m.observe(committed+shift, c.tracker.ended, period)
		topic.longestWait = max(topic.longestWait, m.waited)
	}
	if moved {
		topic.noteWork(at)
	}
	if c.tracker.outages.Clock(outage.Group(c.group.Name)).Paused() {
		topic.waits.Interrupt()
	}
	ended.Presence = c.tracked.presence(at.Add(-ended.Length))
	ended.LastEmpty = c.tracked.emptyAt
	topic.waits.Add(ended)
	topic.waits.Advance(at, topic.readUntil)
	topic.learnPauses(at)
	topic.rhythm = topic.waits.Rhythm()
	return moved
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
