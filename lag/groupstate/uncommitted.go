package groupstate

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/guess"
)

// baselineRetention is how long a baseline outlasts the assignment of its partition. A member
// that is stuck on its first record is expelled and joins again.
const baselineRetention = 20 * time.Minute

// classifyUncommitted classifies the partitions that hold records and have no committed
// offset, in the topics that the group reads.
//
// Such a partition has no lag: with auto.offset.reset=latest the member skips the
// records that were there before it. Records that arrive later must be consumed
// under any reset policy. The high watermark at first sight therefore takes the
// place of the committed offset. With Policy.ReadsWholeLog, the log start offset does.
//
// Without new records, the partition is caught up if the group commits elsewhere.
func (c *classifier) classifyUncommitted(v *lag.GroupView) {
	assignment, known := c.group.Assignment.Get()
	otherProtocol := c.group.Members.OrZero() > 0 && !c.group.Assigns()
	if c.result.Ephemeral || otherProtocol {
		return
	}
	if len(v.Topics) == 0 && len(assignment) == 0 {
		assignment, known = c.lastAssignment(), true
	} else if len(v.Topics) == 0 {
		c.tracked.assigned = withoutOwners(assignment)
	}
	if !known {
		c.addHiddenBacklogs(v)
		return // during a rebalance the state is kept for later
	}
	for i := range v.Topics {
		t := &v.Topics[i]
		t.Uncommitted = c.uncommittedRows(t, assignedOn(assignment, t.Topic))
		if len(t.Uncommitted) > 0 {
			t.State = firstState(slices.Concat(t.Partitions, t.Uncommitted))
		}
	}
	for _, assigned := range assignment {
		committed := slices.ContainsFunc(v.Topics, func(t lag.GroupTopicView) bool { return t.Topic == assigned.Topic })
		if committed || c.view.Topic(assigned.Topic) == nil {
			continue
		}
		t := lag.GroupTopicView{Topic: assigned.Topic}
		c.expectOn(&t, &guess.Topic{})
		t.Uncommitted = c.uncommittedRows(&t, assigned.Partitions)
		t.State = firstState(t.Uncommitted)
		v.UncommittedTopics = append(v.UncommittedTopics, t)
	}
	maps.DeleteFunc(c.tracked.uncommitted, func(_ lag.TopicPartition, m *commitTracker) bool {
		return c.sample.Ended.Sub(*m.read) > baselineRetention
	})
}

// missingOffsets returns GroupView.MissingOffsets.
func (c *classifier) missingOffsets(v *lag.GroupView) (topics []string) {
	add := func(name string) {
		topic, commits := c.view.Topic(name), c.tracked.commitsOn(name)
		if topic == nil {
			return
		}
		if commits == nil || len(commits.partitions) < len(topic.Partitions) {
			topics = append(topics, name)
		}
	}
	assignment, known := c.group.Assignment.Get()
	for _, assigned := range assignment {
		add(assigned.Topic)
	}
	if !known { // a rebalance rarely changes the subscription
		for _, name := range c.tracked.assignedTopics {
			add(name)
		}
	}
	for i := range v.UncommittedTopics {
		add(v.UncommittedTopics[i].Topic)
	}
	for i := range v.Topics {
		if t := &v.Topics[i]; !t.Left && c.shouldRead(t, &lag.GroupPartitionView{Unassigned: true}) {
			add(t.Topic)
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// addHiddenBacklogs adds a row of unknown state for each backlog that a rebalance or a failed description
// hides. Without it, the topic would be caught up and its alert would end.
func (c *classifier) addHiddenBacklogs(v *lag.GroupView) {
	for i := range v.Topics {
		t := &v.Topics[i]
		commits := c.tracked.commitsOn(t.Topic)
		for _, p := range c.view.Topic(t.Topic).Partitions {
			m := c.tracked.uncommitted[lag.TopicPartition{Topic: t.Topic, Partition: p.Number}]
			if m == nil || commits.commit(p.Number) != nil {
				continue
			}
			if hasGrown := p.LastStable.OrZero() > max(m.committed, m.end); m.unread || hasGrown {
				t.Uncommitted = append(t.Uncommitted, lag.GroupPartitionView{Partition: p.Number})
			}
			if rebalances := c.group.Members.IsKnown(); rebalances && p.HighWatermark.IsKnown() {
				c.baseline(lag.TopicPartition{Topic: t.Topic, Partition: p.Number}, &p) // the wait goes on
			}
		}
		t.State = firstState(slices.Concat(t.Partitions, t.Uncommitted))
	}
}

// lastAssignment returns the partitions of a group that has never committed and is between two
// assignments. Nothing else shows which topics a service reads that crashes on its first record.
func (c *classifier) lastAssignment() []lag.TopicAssignment {
	if c.sample.Ended.Sub(c.tracked.seen.Active) > activity.LongestBackoff {
		c.tracked.assigned = nil
	}
	return c.tracked.assigned
}

// withoutOwners copies an assignment, as if every partition were moving to another member.
func withoutOwners(assignment []lag.TopicAssignment) []lag.TopicAssignment {
	copied := make([]lag.TopicAssignment, len(assignment))
	for i, topic := range assignment {
		copied[i].Topic = topic.Topic
		for _, p := range topic.Partitions {
			copied[i].Partitions = append(copied[i].Partitions, lag.AssignedPartition{Partition: p.Partition, Member: -1})
		}
	}
	return copied
}

// uncommittedRows returns the rows of one topic.
func (c *classifier) uncommittedRows(t *lag.GroupTopicView, assigned []lag.AssignedPartition) (rows []lag.GroupPartitionView) {
	topic, commits := c.view.Topic(t.Topic), c.tracked.commitsOn(t.Topic)
	if len(t.Partitions) == len(topic.Partitions) && len(c.tracked.uncommitted) == 0 {
		return nil
	}
	records := c.recordsOf(t.Topic)
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		key := lag.TopicPartition{Topic: t.Topic, Partition: p.Number}
		if commits != nil && commits.commit(p.Number) != nil {
			delete(c.tracked.uncommitted, key)
			continue
		}
		row := lag.GroupPartitionView{Partition: p.Number, Paused: c.paused(t.Topic, p.Number)}
		setOwner(&row, assigned, c.group.MemberList)
		failedHere := len(c.result.Topics) == 0 && c.tracked.uncommitted[key] != nil
		alwaysListed := failedHere || c.tracker.settings.Policy.ReadsWholeLog
		if !alwaysListed && !c.shouldRead(t, &row) {
			continue
		}
		if !p.LogStart.IsKnown() || !p.LastStable.IsKnown() {
			if m := c.tracked.uncommitted[key]; m != nil && m.unread {
				rows = append(rows, row) // a known backlog that this sweep did not read
			}
			continue
		}
		m := c.baseline(key, p)
		if p.LastStable == p.LogStart {
			continue
		}
		s := c.inputs(t, p, m, false)
		m.records.ApplyFetches(&s.Range, &records, p.Number)
		implied := m.records.ImpliesRecord(&s.Range, p)
		m.records.ForgetEnd()
		m.end = s.LastStable
		m.setUnread(!s.NothingReadable())
		if t.Left {
			m.waitWithoutMember()
		}
		if !m.unread && !alwaysListed && !c.hasReader(t) {
			continue // the partition has not grown, and says nothing about a group that does not run
		}
		row.UnassignedFor = m.unassigned
		row.HasUnread, row.WaitingFor = m.unread, m.waited
		s.RecordImplied = implied && s.waitedTooLong
		row.RecordSeen = s.HasRecord()
		memberIsLate := c.group.Members.OrZero() > 0 && s.waitedTooLong
		c.hasLongWait = c.hasLongWait || m.waited >= c.tracker.settings.StillAfter
		switch commitsElsewhere := len(c.result.Topics) > 0; {
		case t.Left:
			row.State = lag.StateInactive
		case commitsElsewhere && !m.unread:
			row.State = lag.StateCaughtUp // librdkafka commits only where it has consumed a record
		case commitsElsewhere && memberIsLate && row.RecordSeen:
			row.State = lag.StateStopped
		default: // the group may store its offsets elsewhere, or omit the partition on purpose
			row.State = lag.StateUndetermined
		}
		rows = append(rows, row)
	}
	return rows
}

// shouldRead reports whether the group is expected to read a partition on which it has no
// committed offset. A scoped exporter has only the offsets of its own members' partitions.
func (c *classifier) shouldRead(t *lag.GroupTopicView, row *lag.GroupPartitionView) bool {
	switch {
	case row.Owner != nil:
		return c.tracker.settings.Assigned(*row.Owner)
	case t.Left && t.Readership != lag.ReadershipDropped, c.view.Coverage.Scoped, c.group.Type == lag.ShareGroup:
		return false
	case c.group.Members.OrZero() > 0:
		return row.Unassigned
	}
	awaited := c.result.Duty.Awaited() || c.result.Duty == lag.DutyReplaced
	commits := len(c.result.Topics) > 0 || c.selfAssigned
	return awaited && commits && !c.result.ReadsPartially
}

// hasReader reports whether a member, or a job without members, may be reading a topic now.
func (c *classifier) hasReader(t *lag.GroupTopicView) bool {
	return !t.Left && (c.group.Members.OrZero() > 0 || c.selfAssigned)
}

// baseline returns the state of a partition without a committed offset, updated for
// this sweep.
func (c *classifier) baseline(key lag.TopicPartition, p *lag.PartitionView) *commitTracker {
	start := p.HighWatermark.OrZero()
	if c.tracker.settings.Policy.ReadsWholeLog {
		start = p.LogStart.OrZero()
	}
	m := c.tracked.uncommitted[key]
	if m == nil || m.committed > start {
		m = &commitTracker{committed: start}
		if c.tracked.uncommitted == nil {
			c.tracked.uncommitted = make(map[lag.TopicPartition]*commitTracker)
		}
		c.tracked.uncommitted[key] = m
	}
	m.paused = c.paused(key.Topic, key.Partition)
	m.observe(m.committed, c.tracker.ended, c.tracker.settings.Period)
	return m
}
