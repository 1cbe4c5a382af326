package lag

import (
	"slices"
	"strings"
	"time"
)

// classifier determines the state of one group on each of its partitions. Metrics,
// reports and the status page all show its result.
type classifier struct {
	tracker *Tracker
	view    *View
	sample  *Sample
	group   *Group
	memory  *groupMemory

	idle            bool          // no members, and no commit for lateAfter
	expected        bool          // recently seen running, and not ephemeral
	ephemeral       bool          // by configuration
	readUncommitted bool          // by configuration
	configured      bool          // the commit interval is configured
	lateAfter       time.Duration // how long the group may take to commit

	// The topic of the last call to partition.
	topic       *Topic
	topicMemory *topicMemory
}

// classify records the group's committed offsets and fills in its states.
func (t *Tracker) classify(view *View, s *Sample, g *Group, v *GroupView) {
	policy := &t.settings.Policy
	c := &classifier{
		tracker: t, view: view, sample: s, group: g, memory: t.recallGroup(g),
		readUncommitted: t.settings.ReadUncommitted(g.Name), ephemeral: policy.Ephemeral(g.Name),
	}
	c.recordCommits()
	usual := policy.CommitInterval(g.Name)
	if c.configured = usual > 0; !c.configured {
		usual = c.memory.commitInterval()
	}
	c.lateAfter = lateAfter(t.settings.StillAfter, usual)
	c.idle = g.Members == Known(0) && c.memory.quiet >= c.lateAfter
	c.expected = !c.ephemeral && s.Ended.Sub(c.memory.active) < policy.ActiveFor
	v.CommitInterval, v.QuietFor = positive(usual), c.memory.quiet
	v.Abandoned = c.idle && !c.expected
	v.setOwners(g)
	for i := range v.Topics {
		c.classifyTopic(&v.Topics[i])
	}
	c.classifyUncommitted(v)
}

// recordCommits applies the sweep's committed offsets to the group's state.
func (c *classifier) recordCommits() {
	m, at, settings := c.memory, c.sample.Ended, &c.tracker.settings
	moved, complete := false, true
	for i := range c.group.Commits {
		for k, commit := range c.group.Commits[i].Partitions {
			committed, known := commit.Offset.Get()
			if !known {
				complete = false
				continue
			}
			memory := &m.topics[i].partitions[k]
			appeared := memory.read.IsZero() && !m.read.IsZero()
			if memory.read.IsZero() && c.firstCommit(c.group.Commits[i].Topic, commit.Partition) {
				memory.cycled = true
			}
			moved = memory.see(committed, at, settings) || appeared || moved
		}
	}
	if moved || c.group.Members.value > 0 {
		m.active = at
	}
	if members, known := c.group.Members.Get(); known {
		// The last commit of a member that leaves is seen together with its leaving.
		m.selfAssigned = members == 0 && (m.selfAssigned || moved && m.empty)
		m.empty = members == 0
	}
	m.end(moved, complete, at, settings.Period)
}

// firstCommit reports whether a committed offset that is new to the tracker was made
// within the last sweeps. It may also have been unreadable, or out of scope.
func (c *classifier) firstCommit(topic string, partition int32) bool {
	recently := c.sample.Ended.Sub(c.tracker.complete) <= 2*intervalPeriods*c.tracker.settings.Period
	return c.memory.uncommitted[topicPartition{topic, partition}] != nil || recently && c.group.Members.value == 0
}

// classifyTopic fills in the rows of one topic and their aggregates.
func (c *classifier) classifyTopic(v *GroupTopicView) {
	topic, memory := c.tracker.topic(c.view, v.Topic), c.memory.commitsOn(v.Topic)
	at := c.sample.Ended
	for i := range v.Partitions {
		row := &v.Partitions[i]
		p := topic.partition(row.Partition)
		if committed, ok := row.Committed.Get(); ok && p != nil && p.LastStable.known &&
			committed > p.LastStable.value && committed <= p.HighWatermark.value {
			memory.uncommitted = at
		}
	}
	v.ReadUncommitted = at.Sub(memory.uncommitted) < evidenceLasts
	for i := range v.Partitions {
		row := &v.Partitions[i]
		if p := topic.partition(row.Partition); p != nil && row.Committed.known && p.LogStart.known && p.LastStable.known {
			c.classifyRow(v, row, p, memory.commit(row.Partition))
		}
	}
	v.State = firstState(v.Partitions)
	v.LSOLagFor, v.HWMLagFor = maxAge(v.Partitions, lsoAge), maxAge(v.Partitions, hwmAge)
}

// classifyRow fills in one row whose offsets are all known.
func (c *classifier) classifyRow(topic *GroupTopicView, row *GroupPartitionView, p *PartitionView, m *commitMemory) {
	s := c.standing(topic.Topic, p, m, c.readUncommitted || topic.ReadUncommitted)
	s.ahead = row.Ahead.value > 0
	position := s.position()
	if s.found.whole && position < s.lastStable {
		row.Readable = Known(s.found.committed)
		row.recordless = s.found.all == 0 && s.lastStable == s.highWatermark
		if s.found.committed == 0 {
			m.readableFrom = m.emptyUntil
		}
	}
	read, memory := c.partition(topic.Topic, row.Partition)
	row.setAges(&s, c.history(memory, read, position), memory.readAt, c.tracker.settings.Period)
	if row.LSOLagFor.known && m.readableFrom > position {
		// The oldest readable record lies after the markers and aborted records.
		if age, known := memory.history.age(m.readableFrom, memory.readAt, c.tracker.settings.Period); known {
			row.LSOLagFor = Known(min(age, row.LSOLagFor.value))
		}
	}
	if age, known := row.LSOLagFor.Get(); known && c.configured && age < c.lateAfter {
		s.works = true // no commit was seen yet, but none is due
	}
	m.setUnread(!s.nothingReadable())
	row.State, row.HasUnread, row.WaitingFor = s.state(), m.unread, m.waited
	row.LostNoRecords = s.committed < s.logStart && s.lostNoRecords
	row.setBlocked(m, c.sample.Ended, p.StalledFor)
}

// standing applies the sweep's fetches and returns the inputs of a group's state.
func (c *classifier) standing(topic string, p *PartitionView, m *commitMemory, readUncommitted bool) standing {
	s := standingAt(m.committed, p)
	s.still, s.waited, s.works = m.watched >= c.lateAfter, m.waited >= c.lateAfter, m.works
	s.idle, s.expected = c.idle, c.expected
	s.selfAssigned = !c.ephemeral && (c.group.ProtocolType == "" || c.memory.selfAssigned)
	s.stalled, s.readUncommitted = p.Held(c.tracker.settings.Policy.HeldAfter), readUncommitted

	read, memory := c.partition(topic, p.Number)
	for i := range read.Fetches {
		m.fetched.record(&read.Fetches[i], &s, c.tracker.sweeps)
	}
	s.found, s.recordAhead = m.fetched.found(&s), memory.hasRecordFrom(s.position())
	if m.fetched.covers(&s) && !s.recordSeen() && m.fetched.from <= max(m.committed, m.emptyUntil) {
		m.emptyUntil = m.fetched.until
	}
	s.lostNoRecords = m.emptyUntil >= s.logStart
	return s
}

// partition returns a partition of the sample and its state.
func (c *classifier) partition(topic string, number int32) (*Partition, *partitionMemory) {
	if c.topic == nil || c.topic.Name != topic {
		c.topic, c.topicMemory = c.sample.topic(topic), c.tracker.topics[topic]
	}
	return partitionOf(c.topic, number), c.topicMemory.partition(number)
}

// history returns the history of a partition, which begins with the first
// group that commits there, and notes what the group needs of it.
func (c *classifier) history(m *partitionMemory, read *Partition, position Offset) *history {
	if m.history == nil {
		m.history = &history{}
		c.view.Skewed += m.history.take(read)
	}
	if m.neededIn != c.tracker.sweeps {
		m.neededIn, m.needed = c.tracker.sweeps, position
	}
	m.needed = min(m.needed, position)
	return m.history
}

// setOwners fills in who is assigned the partitions on which the group has
// commits.
func (g *GroupView) setOwners(of *Group) {
	assignment, known := of.Assignment.Get()
	if !known || !of.assigns() {
		return
	}
	for i := range g.Topics {
		var assigned []AssignedPartition
		at, found := slices.BinarySearchFunc(assignment, g.Topics[i].Topic,
			func(a TopicAssignment, name string) int { return strings.Compare(a.Topic, name) })
		if found {
			assigned = assignment[at].Partitions
		}
		for k := range g.Topics[i].Partitions {
			row := &g.Topics[i].Partitions[k]
			at, found := slices.BinarySearchFunc(assigned, row.Partition,
				func(a AssignedPartition, number int32) int { return int(a.Partition) - int(number) })
			switch {
			case !found:
				row.Unassigned = len(g.MemberList) > 0
			case assigned[at].Member >= 0:
				row.Owner = &g.MemberList[assigned[at].Member]
			}
		}
	}
}

// assigns says whether the group's protocol assigns partitions to members.
func (g *Group) assigns() bool {
	switch g.Type {
	case ConsumerGroup, StreamsGroup:
		return true
	case ShareGroup:
		return false
	default:
		return g.ProtocolType == "consumer"
	}
}

// setBlocked fills in since when the group is blocked here: no longer than what
// holds it has stood still, as it may have come on in a sweep that did not see it.
func (r *GroupPartitionView) setBlocked(m *commitMemory, at time.Time, stalledFor time.Duration) {
	if r.State != StateBlocked {
		m.blocked = time.Time{}
		return
	}
	if m.blocked.IsZero() || m.blocked.Before(at.Add(-stalledFor)) {
		m.blocked = at
	}
	r.BlockedFor = Known(at.Sub(m.blocked))
}

// dropHistories drops of the histories what no group needs any more. A sweep
// that lacks something says nothing about what groups need.
func (t *Tracker) dropHistories(s *Sample) {
	if len(s.Missed) > 0 || !s.Cluster.IsKnown() {
		return
	}
	for _, topic := range t.topics {
		for i := range topic.partitions {
			switch m := &topic.partitions[i]; {
			case m.history == nil:
			case m.neededIn == t.sweeps:
				m.history.forgetBelow(m.needed)
			case t.sweeps-m.neededIn > historyUnneeded:
				m.history = nil
			}
		}
	}
}

// historyUnneeded is how many sweeps a history outlasts the last commit on its
// partition.
const historyUnneeded = 1000
