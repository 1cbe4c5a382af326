package groupstate

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// followAssignment updates the readership of the group's topics, and the time for which each was seen working.
func (c *classifier) followAssignment() {
	m := c.tracked
	assignment, known := c.assignment()
	assignsSomething := len(assignment) > 0 || c.group.AssignedElsewhere
	if c.hasJustLeft() {
		c.countBriefRuns()
	}
	for _, topic := range m.topics {
		if m.hasMemberOn(topic.topic) {
			topic.assignedUntil = c.sample.Ended
		}
		switch {
		case known && len(assignedOn(assignment, topic.topic)) > 0:
			topic.regainMember()
		case known && assignsSomething, topic.readership != lag.ReadershipAssigned:
			c.followWithoutMember(topic)
		}
	}
	if known {
		m.assignedTopics = m.assignedTopics[:0]
		for _, assigned := range assignment {
			m.assignedTopics = append(m.assignedTopics, assigned.Topic)
		}
	}
	for _, topic := range m.topics {
		if topic.readership.Left() {
			topic.guesses.ObserveLeft(c.sample.Ended, topic.largestBacklog())
		} else {
			topic.guesses.ObserveKept(c.sample.Ended, m.hasMemberOn(topic.topic))
		}
	}
}

// assignment returns the partitions of the group's members. They are unknown during a rebalance of the
// classic protocol, and for a protocol that assigns no partitions.
func (c *classifier) assignment() (assignment []lag.TopicAssignment, known bool) {
	assignment, known = c.group.Assignment.Get()
	return assignment, known && c.group.Assigns()
}

// hasMemberOn reports whether the last known assignment includes a topic.
func (m *groupTracker) hasMemberOn(topic string) bool {
	_, found := slices.BinarySearch(m.assignedTopics, topic)
	return found
}

// followWithoutMember applies a sweep in which a topic has no member.
func (c *classifier) followWithoutMember(topic *topicCommitsTracker) {
	before := topic.readership
	topic.readership = c.readershipWithoutMember(topic)
	switch {
	case topic.readership != lag.ReadershipDropped, !c.result.Declared:
	case c.result.Empty():
		c.followAbsence(topic)
	case !before.Left():
		c.suspendWaits(topic)
	}
}

func (c *classifier) readershipWithoutMember(topic *topicCommitsTracker) lag.Readership {
	var waited time.Duration
	stuck := false
	for m := range c.tracked.partitionsOf(topic) {
		waited = max(waited, m.waited+m.unassigned)
		stuck = stuck || m.stoppedWithMember
	}
	switch {
	case topic.readership == lag.ReadershipStuck && c.declared() && c.result.Empty():
		return lag.ReadershipStuck // the whole group is dead, so its page lasts
	case c.tracked.lifespan == ephemeral, waited >= c.expectedFor+cadence.LateAfter(0, topic.guesses.UsualPause()):
		return lag.ReadershipAbandoned
	case stuck:
		return lag.ReadershipStuck
	case topic.witnessed():
		return lag.ReadershipDropped
	}
	return lag.ReadershipUnwitnessed
}

// witnessed reports whether the tracker has seen the topic assigned or committed on.
func (m *topicCommitsTracker) witnessed() bool { return !m.assignedUntil.IsZero() || m.moved }

// regainMember applies an assignment of the topic. A dropped topic keeps its time without a member until
// the next commit, because a listener in a crash loop is assigned the topic again and again.
func (m *topicCommitsTracker) regainMember() {
	if m.readership == lag.ReadershipUnwitnessed || m.readership == lag.ReadershipAbandoned {
		for i := range m.partitions {
			m.partitions[i].unassigned = 0
			m.partitions[i].suspended = 0
			m.partitions[i].stoppedWithMember = false
		}
	}
	m.readership = lag.ReadershipAssigned
}

// noteStopsWithMember marks the partitions that are stopped although their topic has a member.
func (c *classifier) noteStopsWithMember(v *lag.GroupView) {
	for i := range v.Topics {
		t := &v.Topics[i]
		if !c.tracked.hasMemberOn(t.Topic) {
			continue
		}
		for row := range t.AllPartitions {
			if row.State == lag.StateStopped {
				c.trackerOf(t.Topic, row).stoppedWithMember = true
			}
		}
	}
}

// waitWithoutMember moves the present wait to the time without a member. That time counts toward a
// ticket. It is never learned as a wait, and a member that returns gets its full time before a page.
func (m *commitTracker) waitWithoutMember() {
	m.unassigned += m.waited - min(m.busy, m.waited)
	m.waited, m.excused, m.busy = 0, 0, 0
	m.cycled = false
}
