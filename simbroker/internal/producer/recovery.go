package producer

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// TakeSnapshot saves the state at its end offset, unless the last snapshot is
// already there. A log calls it when it rolls or closes, and reports its end
// offset with AdvanceTo.
func (m *Manager) TakeSnapshot() {
	if m.mapEnd <= m.lastSnap {
		return
	}
	m.snapshots = append(m.snapshots, snapshotOf(m.entries, m.mapEnd))
	m.lastSnap = m.mapEnd
}

// AdvanceTo extends the state to the offset, across records without a producer
// ID.
func (m *Manager) AdvanceTo(offset kafka.Offset) { m.mapEnd = offset }

// DropSnapshot deletes the snapshot at the offset, for example when the segment
// that starts there is deleted.
func (m *Manager) DropSnapshot(offset kafka.Offset) {
	m.snapshots = slices.DeleteFunc(m.snapshots, func(s snapshot) bool { return s.offset == offset })
}

// HasSnapshots reports whether any snapshot is kept.
func (m *Manager) HasSnapshots() bool { return len(m.snapshots) > 0 }

// LogStartAdvanced removes completed transactions below the log start offset.
// It keeps the producers (rule B8).
func (m *Manager) LogStartAdvanced(logStart kafka.Offset) {
	m.Replicated(logStart)
	m.mapEnd = max(m.mapEnd, logStart)
	m.lastSnap = logStart
	if n := len(m.snapshots); n > 0 {
		m.lastSnap = m.snapshots[n-1].offset
	}
}

// Truncate prepares to replay a log that now ends at logEnd. It loads the
// newest snapshot with logStart < offset ≤ logEnd, omitting expired producers,
// and returns the offset from which the caller must replay. Nothing needs
// replaying if the state already ends at logEnd or was empty (rules C12 and
// C13).
func (m *Manager) Truncate(logStart, logEnd kafka.Offset, nowMs, expirationMs int64) (replayFrom kafka.Offset, replay bool) {
	empty := len(m.entries) == 0 && m.mapEnd >= logEnd
	m.snapshots = slices.DeleteFunc(m.snapshots, func(s snapshot) bool {
		return s.offset > logEnd || s.offset <= logStart
	})
	if logEnd == m.mapEnd {
		m.LogStartAdvanced(logStart)
		return logEnd, false
	}
	m.load(logStart, nowMs, expirationMs)
	return m.mapEnd, m.mapEnd < logEnd && !empty
}

// Recover is like Truncate after a restart. The in-memory state is lost, so it
// always loads a snapshot and requires a replay.
func (m *Manager) Recover(logStart, logEnd kafka.Offset, nowMs, expirationMs int64) (replayFrom kafka.Offset, replay bool) {
	m.snapshots = slices.DeleteFunc(m.snapshots, func(s snapshot) bool {
		return s.offset > logEnd || s.offset <= logStart
	})
	m.verifications.pending = nil
	m.load(logStart, nowMs, expirationMs)
	return m.mapEnd, m.mapEnd < logEnd
}

func (m *Manager) load(logStart kafka.Offset, nowMs, expirationMs int64) {
	m.entries = nil
	m.ongoing, m.unreplicated = nil, nil
	m.mapEnd, m.lastSnap = logStart, logStart
	if len(m.snapshots) == 0 {
		return
	}
	s := m.snapshots[len(m.snapshots)-1]
	for id, kept := range s.entries {
		if kept.expired(nowMs, expirationMs) {
			continue
		}
		e := kept
		e.batches = slices.Clone(kept.batches)
		m.enter(id, &e)
		if e.txnStart != kafka.NoOffset {
			m.ongoing = insert(m.ongoing, txn{id, e.txnStart, kafka.NoOffset})
		}
	}
	m.mapEnd, m.lastSnap = s.offset, s.offset
}

// Reset clears the state for an empty log that starts at the offset.
func (m *Manager) Reset(logStart kafka.Offset) {
	guards := m.verifications.guards // earlier guards must not match future ones
	*m = *NewManager(logStart)
	m.verifications.guards = guards
}
