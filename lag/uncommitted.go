package lag

import (
	"maps"
	"slices"
	"time"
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
// place of the committed offset.
func (c *classifier) classifyUncommitted(v *GroupView) {
	assignment, known := c.group.Assignment.Get()
	if !known || c.ephemeral || c.group.Members.value > 0 && !c.group.assigns() {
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
		committed := slices.ContainsFunc(v.Topics, func(t GroupTopicView) bool { return t.Topic == assigned.Topic })
		if committed || c.tracker.topic(c.view, assigned.Topic) == nil {
			continue
		}
		t := GroupTopicView{Topic: assigned.Topic, Expectation: c.expectation(nil)}
		t.Uncommitted = c.uncommittedRows(&t, assigned.Partitions)
		t.State = firstState(t.Uncommitted)
		v.UncommittedTopics = append(v.UncommittedTopics, t)
	}
	maps.DeleteFunc(c.tracked.uncommitted, func(_ topicPartition, m *commitTracker) bool {
		return c.sample.Ended.Sub(*m.read) > baselineRetention
	})
}

// uncommittedRows returns the rows of one topic.
func (c *classifier) uncommittedRows(t *GroupTopicView, assigned []AssignedPartition) (rows []GroupPartitionView) {
	topic, commits := c.tracker.topic(c.view, t.Topic), c.tracked.commitsOn(t.Topic)
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		key := topicPartition{t.Topic, p.Number}
		if commits != nil && commits.commit(p.Number) != nil {
			delete(c.tracked.uncommitted, key)
			continue
		}
		row := GroupPartitionView{Partition: p.Number}
		row.setOwner(assigned, c.group.MemberList)
		if !c.shouldRead(t, &row) {
			continue
		}
		if !p.LogStart.known || !p.LastStable.known {
			if m := c.tracked.uncommitted[key]; m != nil && m.unread {
				rows = append(rows, row) // a known backlog that this sweep did not read
			}
			continue
		}
		m := c.baseline(key, p.HighWatermark.value)
		if p.LastStable == p.LogStart {
			continue
		}
		s := c.inputs(t, p, m, false)
		m.setUnread(!s.nothingReadable())
		row.State, row.HasUnread, row.WaitingFor, row.RecordSeen = StateUndetermined, m.unread, m.waited, s.recordSeen()
		// A group without members assigns partitions itself, and may omit some on purpose.
		if len(c.result.Topics) > 0 && c.group.Members.value > 0 && s.waited && s.recordSeen() {
			row.State = StateStopped
		}
		rows = append(rows, row)
	}
	return rows
}

// shouldRead reports whether the group is expected to read a partition on which it has no
// committed offset. A scoped exporter has only the offsets of its own members' partitions.
func (c *classifier) shouldRead(t *GroupTopicView, row *GroupPartitionView) bool {
	partial := c.tracker.settings.Policy.ReadsPartially
	switch {
	case row.Owner != nil:
		return c.tracker.settings.Assigned(*row.Owner)
	case t.Left, c.view.Coverage.Scoped, c.group.Type == ShareGroup:
		return false
	case c.group.Members.value > 0:
		return row.Unassigned
	}
	return c.expected && c.selfAssigned() && (partial == nil || !partial(c.group.Name))
}

// baseline returns the state of a partition without a committed offset, updated for
// this sweep.
func (c *classifier) baseline(key topicPartition, highWatermark Offset) *commitTracker {
	m := c.tracked.uncommitted[key]
	if m == nil || m.committed > highWatermark {
		m = &commitTracker{committed: highWatermark}
		if c.tracked.uncommitted == nil {
			c.tracked.uncommitted = make(map[topicPartition]*commitTracker)
		}
		c.tracked.uncommitted[key] = m
	}
	m.observe(m.committed, c.tracker.ended, c.tracker.settings.Period)
	return m
}
