package lag

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Readership says whether a group's members are assigned a topic on which the group has committed
// offsets, and otherwise what the tracker saw before the topic lost its last member.
//
// For example, a service has one listener for orders and one for refunds, both in one group. If refunds
// disappears from the assignment, its listener has died or a deployment has removed it. Kafka shows the
// same in both cases, so only the time before tells them apart.
//
// Only an assignment of other topics takes a topic out of ReadershipAssigned, and only an assignment of
// the topic or a commit brings it back. A rebalance changes nothing. Nor does a time without members,
// unless the group is declared; see recall.go.
type Readership uint8

// The readerships.
const (
	// ReadershipAssigned: the group's last assignment included the topic, or none is known. Or a declared
	// group without members has recalled it.
	ReadershipAssigned Readership = iota
	// ReadershipStuck: a partition was stopped while the topic had a member, and has had no commit since.
	// The topic is judged as if it were still assigned.
	ReadershipStuck
	// ReadershipDropped: the topic was being read until it lost its member.
	ReadershipDropped
	// ReadershipUnwitnessed: the tracker has never seen the topic assigned or committed on.
	ReadershipUnwitnessed
	// ReadershipAbandoned: records have waited without a member for Policy.GroupSeen, or the group is
	// ephemeral by configuration.
	ReadershipAbandoned
)

// Left is the value of GroupTopicView.Left.
func (r Readership) Left() bool { return r != ReadershipAssigned && r != ReadershipStuck }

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
		case known && assignsSomething, topic.readership != ReadershipAssigned:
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
		switch {
		case topic.readership.Left():
			topic.notePause(c.sample.Ended)
		case topic.longestWait == 0 && m.hasMemberOn(topic.topic):
			topic.noteWork(c.sample.Ended)
		}
	}
}

// assignment returns the partitions of the group's members. They are unknown during a rebalance of the
// classic protocol, and for a protocol that assigns no partitions.
func (c *classifier) assignment() (assignment []TopicAssignment, known bool) {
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
	case topic.readership != ReadershipDropped, !c.result.Rhythm.Declared:
	case c.result.Empty():
		c.followAbsence(topic)
	case !before.Left():
		c.suspendWaits(topic)
	}
}

func (c *classifier) readershipWithoutMember(topic *topicCommitsTracker) Readership {
	var waited time.Duration
	stuck := false
	for m := range c.tracked.partitionsOf(topic) {
		waited = max(waited, m.waited+m.unassigned)
		stuck = stuck || m.stoppedWithMember
	}
	switch {
	case topic.readership == ReadershipStuck && c.declared() && c.result.Empty():
		return ReadershipStuck // the whole group is dead, so its page lasts
	case c.tracked.lifespan == ephemeral, waited >= c.expectedFor+cadence.LateAfter(0, topic.usualPause):
		return ReadershipAbandoned
	case stuck:
		return ReadershipStuck
	case topic.witnessed():
		return ReadershipDropped
	}
	return ReadershipUnwitnessed
}

// witnessed reports whether the tracker has seen the topic assigned or committed on.
func (m *topicCommitsTracker) witnessed() bool { return !m.assignedUntil.IsZero() || m.moved }

// regainMember applies an assignment of the topic. A dropped topic keeps its time without a member until
// the next commit, because a listener in a crash loop is assigned the topic again and again.
func (m *topicCommitsTracker) regainMember() {
	if m.readership == ReadershipUnwitnessed || m.readership == ReadershipAbandoned {
		for i := range m.partitions {
			m.partitions[i].unassigned = 0
			m.partitions[i].suspended = 0
			m.partitions[i].stoppedWithMember = false
		}
	}
	m.readership = ReadershipAssigned
}

// noteStopsWithMember marks the partitions that are stopped although their topic has a member.
func (c *classifier) noteStopsWithMember(v *GroupView) {
	for i := range v.Topics {
		t := &v.Topics[i]
		if !c.tracked.hasMemberOn(t.Topic) {
			continue
		}
		for row := range t.AllPartitions {
			if row.State == StateStopped {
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

// timeRange is the time from the first to the last occurrence of something.
type timeRange struct{ first, last time.Time }

func (s *timeRange) extend(to time.Time) {
	if s.first.IsZero() {
		s.first = to
	}
	s.last = to
}

func (s timeRange) length() time.Duration { return s.last.Sub(s.first) }
