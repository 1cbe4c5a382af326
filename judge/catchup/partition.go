package catchup

import (
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A cause says why a group has not caught up. A report leads with the first that applies.
type cause uint8

const (
	none cause = iota

	deleted     // Kafka has deleted records that the group had not committed, and none that it must commit is left
	abandoned   // a record waits, and Kafka has removed the group
	unassigned  // a record waits on a topic that no member is assigned
	stopped     // a record waits, and the group does not commit
	uncommitted // the same, on a partition without a committed offset
	fewMembers  // the group has fewer than Goal.MinMembers
	blocked     // the group has read everything up to an open transaction
	slow        // the group commits, but has not reached the records of the start
	lagging     // it has passed those, but is more than Goal.MaxLag behind

	groupMissing    // no broker knows the group, or an ACL hides it
	groupRemoved    // Kafka has removed the group, which had nothing to read
	groupUnread     // a request for the group has failed
	noTopics        // the group has neither a committed offset nor an assignment
	topicMissing    // the view lacks one of its topics
	recreated       // the topic was deleted during the wait, with any unread records
	truncated       // the end of the log was removed, and the group had not been seen to commit it
	partitionUnread // a request for an offset has failed
	ahead           // the committed offset is or was above the HWM, so it says nothing about this log
	notStarted      // the partition is not empty, and the group has no offset there and no member that could read it now
	unverified      // the group does not commit, but its lag may hold no record
	gap             // like deleted, but the offsets may have held no record
	unreplicated    // the group has read everything, but the HWM is below the log end that it must reach
	unconfirmed     // a share group has acknowledged everything, but perhaps after the end offsets were read
	membersUnread   // members are required, and the request for them has failed
	topicsUncertain // the group may have further topics
	topicsHidden    // the same, because only its offsets show them, and Kafka omits those that the principal may not describe
)

func (c cause) status() Status {
	switch c {
	case deleted, abandoned, unassigned, stopped, uncommitted, fewMembers:
		return Stopped
	case blocked:
		return Blocked
	case slow, lagging:
		return Slow
	}
	return Unknown
}

// A finding is one reason why a group has not caught up. It has a partition unless it is on a whole topic or group.
type finding struct {
	cause     cause
	topic     string
	partition *lag.PartitionView
	row       *lag.GroupPartitionView
	required  lag.OptionalInt[lag.Offset]
	// behind counts the readable offsets after the group's position.
	behind lag.Count
}

// A reader is a group on one topic of a view.
type reader struct {
	group   *lag.GroupView
	topic   *lag.GroupTopicView
	tracked *group
	drains  bool // see Watch.drains
}

// judge returns the finding on one partition. row is empty if the view has none.
func (r reader) judge(p *lag.PartitionView, row *lag.GroupPartitionView, e *ends) finding {
	f := finding{topic: r.topic.Topic, partition: p, row: row}
	offsetUnread := r.hasOffset(p.Number) && !row.Committed.IsKnown()
	if offsetUnread || !wasRead(p) {
		f.cause = partitionUnread
		return f
	}
	readUncommitted := r.readsUncommitted()
	readable := point{lastStable: p.LastStable.OrZero(), highWatermark: p.HighWatermark.OrZero()}.readable(readUncommitted)
	required, next := r.required(e), r.next(p, row, readable)
	key := lag.TopicPartition{Topic: f.topic, Partition: p.Number}
	reachedBefore := r.tracked.reached[key]
	r.tracked.reached[key] = next
	f.required, f.behind = lag.KnownInt(required), lag.Count(max(0, readable-next))
	if most, known := row.HWMLag.Get(); known {
		f.behind = min(f.behind, most) // a share group's start offset omits its last acknowledgement
	}

	switch {
	case r.tracked.truncated[key]:
		f.cause = truncated
	case row.Committed.OrZero() > p.HighWatermark.OrZero(), r.tracked.ahead[key]:
		f.cause = ahead
	case next >= required && (e.first.provisional || r.drains && e.last.provisional):
		f.cause = partitionUnread
	case next >= required && reachedBefore < required && r.drains && r.group.Type == lag.ShareGroup:
		f.cause = unconfirmed // a sweep reads a share group's offsets last
	case next >= required:
		f.cause = r.loss(p, row, e)
	case next >= readable && p.Below:
		f.cause = blocked
	case next >= readable:
		f.cause = unreplicated
	case !row.Committed.IsKnown() && row.State == lag.StateUnknown:
		f.cause = notStarted
	case r.works(row) && next >= e.first.offset:
		f.cause = lagging
	case r.works(row):
		f.cause = slow
	case !history.HasRecord(row) || row.Checking:
		f.cause = unverified
	case r.topic.Left:
		f.cause = unassigned
	case !row.Committed.IsKnown():
		f.cause = uncommitted
	default:
		f.cause = stopped
	}
	return f
}

// required returns the offset below which the group must have committed every record.
func (r reader) required(e *ends) lag.Offset {
	switch {
	case r.drains: // a stage's commit can show before its output has a marker, or is replicated
		return e.last.offset
	case r.tracked.arrival != nil:
		return e.first.offset
	}
	return e.due(r.readsUncommitted())
}

func (r reader) readsUncommitted() bool { return r.group.ReadUncommitted || r.topic.ReadUncommitted }

// hasOffset reports whether the group has a committed offset on a partition, even if that could not be read.
func (r reader) hasOffset(partition int32) bool {
	return history.Row(r.topic.Partitions, partition) != nil
}

// next returns the first offset that may hold a record which the group has not committed.
//
// Without a committed offset, that is the log start offset. The group may skip those records because of
// auto.offset.reset, but Kafka does not show that setting.
func (r reader) next(p *lag.PartitionView, row *lag.GroupPartitionView, readable lag.Offset) lag.Offset {
	if start, possible := r.group.UnacknowledgedFrom(r.topic, row, p); possible {
		return start
	}
	position := max(row.Committed.OrZero(), p.LogStart.OrZero())
	nothingToRead := row.State != lag.StateUnknown && !row.HasUnread
	switch {
	case nothingToRead && row.Committed.IsKnown():
		return max(position+lag.Offset(row.Empty), readable)
	case nothingToRead && !r.readsUncommitted(): // lag judges a row without a commit as read_committed
		return p.LastStable.OrZero()
	}
	return position + lag.Offset(row.Empty)
}

// loss returns the cause, if any, for offsets that were deleted before the group committed them. Most clients
// leave the last marker uncommitted, and retention deletes it from an idle partition. So one such offset
// does not hold up a group that is running.
func (r reader) loss(p *lag.PartitionView, row *lag.GroupPartitionView, e *ends) cause {
	lost := row.Lost.OrZero()
	switch {
	case !row.Committed.IsKnown():
		lost = lag.Count(p.LogStart.OrZero() - e.firstStart)
	case r.group.CommitsLastRecord:
		lost--
	}
	switch {
	case lost <= 0, row.LostNoRecords:
		return none
	case lost == 1 && !row.LostRecord && r.group.Running:
		return none
	case row.LostRecord:
		return deleted
	}
	return gap
}

// works reports whether a group that has something to read on a partition is on its way.
func (r reader) works(row *lag.GroupPartitionView) bool {
	g := r.group
	usesMembers := g.ProtocolType != ""
	membersLeft := usesMembers && g.Empty() && g.QuietFor >= g.EmptyFor
	late := row.IdleFor() >= r.topic.Expectation.LateAfter
	if membersLeft || late || r.topic.Left {
		return false
	}
	return r.tracked.hasCommitted || g.Rhythm.Declared
}
