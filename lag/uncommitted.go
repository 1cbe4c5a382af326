package lag

import (
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
)

// classifyUncommitted classifies the partitions that are assigned to a member, hold
// records and have no committed offset.
//
// Such a partition has no lag: with auto.offset.reset=latest the member skips the
// records that were there before it. Records that arrive later must be consumed
// under any reset policy. The high watermark at first sight therefore takes the
// place of the committed offset.
func (c *classifier) classifyUncommitted(v *GroupView) {
	assignment, known := c.group.Assignment.Get()
	if !known || !c.group.assigns() || c.ephemeral {
		return // during a rebalance the state is kept for later
	}
	for _, assigned := range assignment {
		topic := c.tracker.topic(c.view, assigned.Topic)
		if topic == nil {
			continue
		}
		rows := c.uncommittedRows(topic, assigned.Partitions, len(v.Topics) > 0)
		if len(rows) == 0 {
			continue
		}
		if i := slices.IndexFunc(v.Topics, func(t GroupTopicView) bool { return t.Topic == topic.Name }); i >= 0 {
			t := &v.Topics[i]
			t.Uncommitted, t.State = rows, firstState(slices.Concat(t.Partitions, rows))
		} else {
			v.UncommittedTopics = append(v.UncommittedTopics, GroupTopicView{Topic: topic.Name, Uncommitted: rows, State: firstState(rows)})
		}
	}
	// A member that is stuck on its first record is expelled and joins again.
	maps.DeleteFunc(c.tracked.uncommitted, func(_ topicPartition, m *commitTracker) bool {
		return c.sample.Ended.Sub(*m.read) > cadence.LongestCycle
	})
}

// uncommittedRows returns the rows of one topic.
func (c *classifier) uncommittedRows(topic *TopicView, assigned []AssignedPartition, commitsElsewhere bool) []GroupPartitionView {
	var rows []GroupPartitionView
	commits := c.tracked.commitsOn(topic.Name)
	for _, a := range assigned {
		key, p := topicPartition{topic.Name, a.Partition}, topic.partition(a.Partition)
		if commits != nil && commits.commit(a.Partition) != nil {
			delete(c.tracked.uncommitted, key)
			continue
		}
		if p == nil || a.Member < 0 || a.Member >= len(c.group.MemberList) || !c.tracker.settings.Assigned(c.group.MemberList[a.Member]) {
			continue
		}
		row := GroupPartitionView{Partition: a.Partition, Owner: &c.group.MemberList[a.Member]}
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
		s := c.inputs(topic.Name, p, m, false)
		m.setUnread(!s.nothingReadable())
		row.State, row.HasUnread, row.WaitingFor = StateUndetermined, m.unread, m.waited
		if commitsElsewhere && s.waited && s.recordSeen() {
			row.State = StateStopped
		}
		rows = append(rows, row)
	}
	return rows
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
	m.observe(m.committed, c.tracker.ended, &c.tracker.settings, 0)
	return m
}
