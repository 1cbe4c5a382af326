package tracker

import "github.com/lso-exporter/lso-exporter/lag"

// commitStyle is which offset a group commits after it has processed a record.
type commitStyle uint8

const (
	styleUnknown commitStyle = iota
	// styleLastRecord: the offset of that record. This is a guess, which excuses one unread record.
	styleLastRecord
	// styleNextOffset: a member has committed a partition's end. This is final.
	// A client that commits its last record's offset can do that once, as in a rebalance. It then pages whenever its
	// topic is quiet, unless Policy.CommitsLastRecord names it.
	styleNextOffset
)

// isProgress reports whether a member has reached a new committed offset by reading, and not by a reset.
// m is the state before that commit.
//
// A reset by auto.offset.reset is no progress either. But any commit of the member's position looks like
// reading, for example during a rebalance or after seekToEnd.
func (c *classifier) isProgress(m *commitTracker, position lag.Offset) bool {
	members, _ := c.group.LeastMembers()
	if members == 0 || position < m.committed {
		return false
	}
	// A tool can reset an empty group just before its members return. A worker that scales up from zero
	// looks the same, but it was at the end before.
	hadMembers := !c.tracked.joined.IsZero() && lag.ObservedTime(*m.read, c.sample.Ended, c.tracker.settings.Period) > 0
	switch m.place {
	case outsideLog:
		return false // auto.offset.reset has chosen the new offset
	case atLogEnd:
		return true
	default:
		return hadMembers
	}
}

// place is where a committed offset was seen in its log. It stays atLogEnd when more records arrive.
type place uint8

const (
	withinLog place = iota
	atLogEnd
	outsideLog
)

// learnLastRecord recognizes a group that commits the offset of its last record. One unread record may
// be a record that fails. But a member that goes on when more records arrive, and again stays exactly
// one behind, has processed that record.
func (c *classifier) learnLastRecord(row *lag.GroupPartitionView, p *lag.PartitionView, m *commitTracker) {
	oneRecordWaits := row.Readable == lag.KnownInt(lag.Count(1)) && m.waited >= c.tracker.settings.StillAfter
	// Retention or compaction can also leave one record, but that is a later one.
	atCommittedOffset := row.Committed.OrZero() >= p.LogStart.OrZero() && row.Empty == 0
	if oneRecordWaits && atCommittedOffset && c.group.Members.OrZero() > 0 {
		m.oneLeft = true
	}
	hasConsumed := row.Committed.OrZero() > p.LogStart.OrZero()
	caughtUpWithoutSkip := m.committed == row.Committed.OrZero() && !row.HasUnread
	if hasConsumed && caughtUpWithoutSkip {
		c.tracked.nextOffset = true
	}
	switch committed := row.Committed.OrZero(); {
	case committed < p.LogStart.OrZero(), committed > p.HighWatermark.OrZero():
		m.place = outsideLog
	case committed > 0 && committed == p.HighWatermark.OrZero(), hasConsumed && caughtUpWithoutSkip:
		m.place = atLogEnd
	}
	switch style := &c.tracked.style; {
	case *style == styleNextOffset:
	case m.place == atLogEnd && m.progressed:
		*style = styleNextOffset
	case row.Committed.OrZero() > 0 && row.Committed.OrZero() >= p.HighWatermark.OrZero():
		*style = styleUnknown // it was reset, or its client was fixed
	case m.oneLeft && m.oneLeftAgain:
		*style = styleLastRecord
	}
}

// positionShift returns how many offsets after its committed offset a group has processed.
func (t *Tracker) positionShift(group string) lag.Offset {
	m := t.groups[group]
	learned := m != nil && m.style == styleLastRecord && !t.settings.Policy.ReadsWholeLog
	if learned || t.settings.Policy.CommitsLastRecord(group) {
		return 1
	}
	return 0
}

// setPositionShift applies the result of Tracker.positionShift. A new result moves the group's positions, but is no
// commit. It must neither end the wait of a stopped group, nor teach a shorter commit interval.
func (m *groupTracker) setPositionShift(shift lag.Offset) {
	if shift == m.shift {
		return
	}
	for _, topic := range m.topics {
		for i := range topic.partitions {
			topic.partitions[i].shiftBy(shift - m.shift)
		}
	}
	m.shift = shift
}

// shiftBy moves the position without a commit. It modifies nothing that a copy of m shares.
func (m *commitTracker) shiftBy(offsets lag.Offset) {
	m.committed += offsets
	m.oneLeft = false
	if offsets < 0 { // no Fetch has read the new position
		m.records.ForgetEmptyRange()
	}
}
