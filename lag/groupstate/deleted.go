package groupstate

import "github.com/lso-exporter/lso-exporter/lag"

// observeDeletion sets gapHeldRecord. It must precede the sweep's fetches, which begin at the new log start.
//
// Most clients commit their last record's offset plus one, and leave the markers and aborted records behind
// it. Those can expire in every pause of a job, which is no loss.
//
// A gap counts as holding a record if one was seen there, or if it exceeds MostMarkers. So does one with
// offsets that arrived after the consumer had left, or after the first deletion.
func (m *commitTracker) observeDeletion(s *stateInputs, attendance lag.Attendance) {
	mayBeReading := attendance == lag.Attended && s.LogStart <= s.Committed
	if m.watched == 0 || mayBeReading {
		m.leftBehind = s.LastStable
	}
	arrivedLater := s.LogStart > m.leftBehind
	heldRecord := m.gapHeldRecord || arrivedLater || s.LogStart-s.Committed > lag.MostMarkers || m.records.SawDeletedRecord(&s.Range)
	m.gapHeldRecord = s.LogStart > s.Committed && heldRecord
}

// awaitsCommitOfGap reports whether deleted offsets count as a wait. Those that were gone before the
// tracker's first sweep do not. They may be markers, and the next record would then seem to be late at once.
func (m *commitTracker) awaitsCommitOfGap(s *stateInputs) bool {
	justArrived := m.end > 0 && s.LastStable > m.end
	return s.gapAwaitsCommit() && (m.unread || justArrived)
}
