package groupstate

import "github.com/lso-exporter/lso-exporter/lag"

// positionShift returns how many offsets after its committed offset a group has processed.
func (t *Tracker) positionShift(group string) lag.Offset {
	m := t.groups[group]
	learned := m != nil && m.guesses.CommitsLastRecord() && !t.settings.Policy.ReadsWholeLog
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
	m.style.Shift()
	if offsets < 0 { // no Fetch has read the new position
		m.records.ForgetEmptyRange()
	}
}
