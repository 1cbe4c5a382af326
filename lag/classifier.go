package lag

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/cadence"
)

// classifier determines the state of one group on each of its partitions. Metrics,
// reports and the status page all show its result.
type classifier struct {
	tracker *Tracker
	view    *View
	sample  *Sample
	group   *Group
	tracked *groupTracker

	idle            bool          // no members, and no commit for lateAfter
	expected        bool          // recently seen running, and not ephemeral
	ephemeral       bool          // by configuration
	readUncommitted bool          // by configuration
	configured      bool          // the commit interval is configured
	lateAfter       time.Duration // how long the group may take to commit

	// The topic of the last call to partition.
	topic        *Topic
	topicTracker *topicTracker
}

// classify records the group's committed offsets and fills in its states.
func (t *Tracker) classify(view *View, s *Sample, g *Group, v *GroupView) {
	policy := &t.settings.Policy
	c := &classifier{
		tracker: t, view: view, sample: s, group: g, tracked: t.trackGroup(g),
		readUncommitted: t.settings.ReadUncommitted(g.Name), ephemeral: policy.Ephemeral(g.Name),
	}
	c.recordCommits()
	usual := policy.CommitInterval(g.Name)
	if c.configured = usual > 0; !c.configured {
		usual = c.tracked.commitInterval()
	}
	c.lateAfter = cadence.LateAfter(t.settings.StillAfter, usual)
	c.idle = g.Members == Known(0) && c.tracked.quiet >= c.lateAfter
	c.expected = !c.ephemeral && s.Ended.Sub(c.tracked.active) < policy.ActiveFor
	v.CommitInterval, v.QuietFor = positive(usual), c.tracked.quiet
	v.Abandoned = c.idle && !c.expected
	v.setOwners(g)
	for i := range v.Topics {
		c.classifyTopic(&v.Topics[i])
	}
	c.classifyUncommitted(v)
}

// recordCommits applies the sweep's committed offsets to the group's state.
func (c *classifier) recordCommits() {
	m, at, settings := c.tracked, c.sample.Ended, &c.tracker.settings
	moved, complete := false, true
	for i := range c.group.Commits {
		for k, commit := range c.group.Commits[i].Partitions {
			committed, known := commit.Offset.Get()
			if !known {
				complete = false
				continue
			}
			tracked := &m.topics[i].partitions[k]
			appeared := tracked.read.IsZero() && !m.read.IsZero()
			if tracked.read.IsZero() && c.firstCommit(c.group.Commits[i].Topic, commit.Partition) {
				tracked.cycled = true
			}
			moved = tracked.observe(committed, at, settings) || appeared || moved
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
	m.endSweep(moved, complete, at, settings.Period)
}

// firstCommit reports whether a committed offset that is new to the tracker was made
// within the last sweeps. It may also have been unreadable, or out of scope.
func (c *classifier) firstCommit(topic string, partition int32) bool {
	recently := c.sample.Ended.Sub(c.tracker.complete) <= 2*intervalPeriods*c.tracker.settings.Period
	return c.tracked.uncommitted[topicPartition{topic, partition}] != nil || recently && c.group.Members.value == 0
}

// classifyTopic fills in the rows of one topic and their aggregates.
func (c *classifier) classifyTopic(v *GroupTopicView) {
	topic, tracked := c.tracker.topic(c.view, v.Topic), c.tracked.commitsOn(v.Topic)
	at := c.sample.Ended
	for i := range v.Partitions {
		row := &v.Partitions[i]
		p := topic.partition(row.Partition)
		if committed, ok := row.Committed.Get(); ok && p != nil && p.LastStable.known &&
			committed > p.LastStable.value && committed <= p.HighWatermark.value {
			tracked.uncommitted = at
		}
	}
	v.ReadUncommitted = at.Sub(tracked.uncommitted) < readUncommittedRetention
	for i := range v.Partitions {
		row := &v.Partitions[i]
		if p := topic.partition(row.Partition); p != nil && row.Committed.known && p.LogStart.known && p.LastStable.known {
			c.classifyRow(v, row, p, tracked.commit(row.Partition))
		}
	}
	v.State = firstState(v.Partitions)
	v.LSOLagFor, v.HWMLagFor = maxAge(v.Partitions, lsoAge), maxAge(v.Partitions, hwmAge)
}

// classifyRow fills in one row whose offsets are all known.
func (c *classifier) classifyRow(topic *GroupTopicView, row *GroupPartitionView, p *PartitionView, m *commitTracker) {
	s := c.inputs(topic.Topic, p, m, c.readUncommitted || topic.ReadUncommitted)
	s.ahead = row.Ahead.value > 0
	position := s.position()
	if s.found.whole && position < s.lastStable {
		row.Readable = Known(s.found.committed)
		row.recordless = s.found.all == 0 && s.lastStable == s.highWatermark
		if s.found.committed == 0 {
			m.readableFrom = m.emptyUntil
		}
	}
	read, tracked := c.partition(topic.Topic, row.Partition)
	row.setAges(&s, c.history(tracked, read, position), tracked.readAt, c.tracker.settings.Period)
	if row.LSOLagFor.known && m.readableFrom > position {
		// The oldest readable record lies after the markers and aborted records.
		if age, known := tracked.history.age(m.readableFrom, tracked.readAt, c.tracker.settings.Period); known {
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

// inputs applies the sweep's fetches and returns the inputs of a group's state.
func (c *classifier) inputs(topic string, p *PartitionView, m *commitTracker, readUncommitted bool) stateInputs {
	s := inputsAt(m.committed, p)
	s.still, s.waited, s.works = m.watched >= c.lateAfter, m.waited >= c.lateAfter, m.works
	s.idle, s.expected = c.idle, c.expected
	s.selfAssigned = !c.ephemeral && (c.group.ProtocolType == "" || c.tracked.selfAssigned)
	s.stalled, s.readUncommitted = p.Held(c.tracker.settings.Policy.HeldAfter), readUncommitted

	read, tracked := c.partition(topic, p.Number)
	for i := range read.Fetches {
		m.fetched.record(&read.Fetches[i], &s, c.tracker.sweeps)
	}
	s.found, s.recordAhead = m.fetched.found(&s), tracked.hasRecordFrom(s.position())
	if m.fetched.covers(&s) && !s.recordSeen() && m.fetched.from <= max(m.committed, m.emptyUntil) {
		m.emptyUntil = m.fetched.until
	}
	s.lostNoRecords = m.emptyUntil >= s.logStart
	return s
}

// partition returns a partition of the sample and its state.
func (c *classifier) partition(topic string, number int32) (*Partition, *partitionTracker) {
	if c.topic == nil || c.topic.Name != topic {
		c.topic, c.topicTracker = c.sample.topic(topic), c.tracker.topics[topic]
	}
	return partitionOf(c.topic, number), c.topicTracker.partition(number)
}

// history returns a partition's history and records the lowest position that needs it.
// The history starts when a group first has a committed offset on the partition.
func (c *classifier) history(m *partitionTracker, read *Partition, position Offset) *history {
	if m.history == nil {
		m.history = &history{}
		c.view.Skewed += m.history.record(read)
	}
	if m.neededIn != c.tracker.sweeps {
		m.neededIn, m.needed = c.tracker.sweeps, position
	}
	m.needed = min(m.needed, position)
	return m.history
}

// setOwners sets the assigned member of each partition with a committed offset.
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

// assigns reports whether the group's protocol assigns partitions to members.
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

// setBlocked sets BlockedFor. The timer restarts if it predates the stall, because the
// group may have advanced between sweeps.
func (r *GroupPartitionView) setBlocked(m *commitTracker, at time.Time, stalledFor time.Duration) {
	if r.State != StateBlocked {
		m.blocked = time.Time{}
		return
	}
	if m.blocked.IsZero() || m.blocked.Before(at.Add(-stalledFor)) {
		m.blocked = at
	}
	r.BlockedFor = Known(at.Sub(m.blocked))
}

// dropHistories drops the history that no group needs. It skips incomplete sweeps,
// which may lack groups.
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
			case t.sweeps-m.neededIn > historyRetentionSweeps:
				m.history = nil
			}
		}
	}
}

// historyRetentionSweeps is how many sweeps a history is kept after the partition's last
// committed offset disappears.
const historyRetentionSweeps = 1000
