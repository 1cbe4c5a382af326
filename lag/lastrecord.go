package lag

// learnLastRecord recognizes a group that commits the offset of its last record. One unread record may
// be a record that fails. But a member that goes on when more records arrive, and again stays exactly
// one behind, has processed that record.
func (c *classifier) learnLastRecord(row *GroupPartitionView, p *PartitionView, m *commitTracker) {
	oneRecordWaits := row.Readable == Known(Count(1)) && m.waited >= c.tracker.settings.StillAfter
	// Retention or compaction can also leave one record, but that is a later one.
	atCommittedOffset := row.Committed.value >= p.LogStart.value && row.Empty == 0
	if oneRecordWaits && atCommittedOffset && c.group.Members.value > 0 {
		m.oneLeft = true
	}
	hasConsumed := row.Committed.value > p.LogStart.value
	caughtUpWithoutSkip := m.committed == row.Committed.value && !row.HasUnread
	if hasConsumed && caughtUpWithoutSkip {
		c.tracked.nextOffset = true
	}
	switch committed := row.Committed.value; {
	case committed > 0 && committed >= p.HighWatermark.value:
		c.tracked.lastRecord = false // such a group never reaches the end
	case m.oneLeft && m.oneLeftAgain:
		c.tracked.lastRecord = true
	}
}

// positionShift returns how many offsets after its committed offset a group has processed.
func (t *Tracker) positionShift(group string) Offset {
	m := t.groups[group]
	learned := m != nil && m.lastRecord
	if learned || t.settings.Policy.CommitsLastRecord(group) {
		return 1
	}
	return 0
}

// setPositionShift applies the result of Tracker.positionShift. A new result moves the group's positions, but is no
// commit. It must neither end the wait of a stopped group, nor teach a shorter commit interval.
func (m *groupTracker) setPositionShift(shift Offset) {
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
func (m *commitTracker) shiftBy(offsets Offset) {
	m.committed += offsets
	m.oneLeft = false
	if offsets < 0 { // no Fetch has read the new position
		m.forgetEmptyRange()
	}
}
