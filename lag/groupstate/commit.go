package groupstate

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/guess"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// commitTracker is the state of one committed offset. A cluster can have millions, so what
// only a few of them need is behind a pointer.
type commitTracker struct {
	committed    lag.Offset
	read         *time.Time    // the end of the sweep that last read the offset; nil: never
	beforeCommit *time.Time    // the last such read before the offset changed; nil: it was not seen to change
	watched      time.Duration // how long the offset was observed unchanged
	waited       time.Duration // the last part of watched in which there was something to read
	excused      time.Duration // what waited leaves out, because Kafka did not serve the group
	busy         time.Duration // the first part of waited, in which its member worked elsewhere
	unassigned   time.Duration // what waited leaves out, because the group had left the topic
	suspended    time.Duration // the part of unassigned that can count toward a page; see recall.go
	unobserved   time.Duration // what waited leaves out so far, because the brokers rejected the exporter
	blocked      *time.Time    // since when the group is blocked here; nil if it is not
	records      readable.Lag
	// end is the LSO of the previous sweep, and endAtCommit the LSO before the last commit.
	end, endAtCommit  lag.Offset
	leftBehind        lag.Offset // the LSO when a consumer last committed, or was seen within the log
	partition         int32
	unread            bool // the previous sweep saw something to commit
	paused            bool // Kafka cannot serve the group here, or has only just recovered
	cycled            bool // the start of the current cycle was seen
	advanced          bool // the offset's last change was no rewind
	works             bool // the offset was seen to move, or with nothing to read
	stoppedWithMember bool // in the present wait, the partition was stopped while its topic had a member
	gapHeldRecord     bool // see GroupPartitionView.LostRecord
	style             guess.Offset
}

// observe applies the committed offset that a sweep read. Only observed time counts: a
// gap of more than three periods does not. It modifies nothing that a copy of m shares.
func (m *commitTracker) observe(committed lag.Offset, at *time.Time, period time.Duration) {
	switch {
	case m.read == nil:
	case committed != m.committed:
		m.beforeCommit = m.read
		m.works, m.cycled = true, true
		m.advanced = committed > m.committed
		m.watched = 0
		m.endWait()
		if lag.ObservedTime(*m.read, *at, period) > 0 { // otherwise the commit may be from the start of the gap
			m.unobserved = 0
		}
		m.endAtCommit = m.end
		m.records.AfterCommit()
	default:
		elapsed := lag.ObservedTime(*m.read, *at, period)
		m.watched += elapsed
		if m.unread && m.paused {
			m.excused += elapsed
		} else if m.unread {
			m.waited += elapsed
		}
	}
	m.cycled = m.cycled && !m.paused // a wait that includes an outage is never learned
	m.busy = min(m.busy, m.waited)
	m.committed, m.read = committed, at
}

// setUnread records whether there is something to commit.
func (m *commitTracker) setUnread(unread bool) {
	m.unread = unread
	if !unread {
		m.works, m.cycled = true, !m.paused
		m.endWait()
		m.unobserved = 0
		m.style.CaughtUp()
	}
}

// endWait applies a commit, or a sweep with nothing to read.
func (m *commitTracker) endWait() {
	m.waited, m.excused = 0, 0
	m.unassigned, m.suspended = 0, 0
	m.stoppedWithMember = false
}

// atWork reports whether a consuming group is taken to work on records, and not on aborted ones. That is so if it
// has just committed, or if its last commit left more than a marker. A busy group would otherwise always be in
// doubt, because one that commits in every sweep gets no Fetch.
func (m *commitTracker) atWork(position lag.Offset) bool {
	const marker = 1
	return m.watched == 0 || m.endAtCommit-position > marker
}

// leastRead is how many offsets a group must read after a wait, if that many were waiting.
// It keeps a crash loop on an idle topic from passing for a rhythm.
const leastRead = 100

// wait returns the wait that a commit in this sweep ends. Its length is 0 if its start was not
// observed. m is the state before the commit.
func (m *commitTracker) wait(at time.Time, period time.Duration) cadence.Wait {
	if !m.cycled || m.paused {
		return cadence.Wait{}
	}
	length := m.waited
	if m.watched-m.waited < 2*period {
		length = m.watched // records arrived before the first sweep of the cycle could see them
	}
	return cadence.Wait{
		Ended: at, Length: length + lag.ObservedTime(*m.read, at, period), Resolution: 2 * period,
		Partition: m.partition, Until: int64(m.backlogEnd()),
	}
}

// backlogEnd returns the offset that the group must reach to have read what was waiting. A group that
// replays an older backlog works if it reads as much as has arrived.
func (m *commitTracker) backlogEnd() lag.Offset {
	return min(m.end, m.committed+max(m.end-m.endAtCommit, leastRead))
}

// backdate applies the age of the next record to a wait that began before the tracker, as the pause of
// a nightly job does. Timestamps can come from a backfill, so they count only once the observed part
// of the wait is longer than any checkpoint or hourly pause.
func (m *commitTracker) backdate(age time.Duration) {
	if !m.cycled && m.waited >= cadence.LateAfter(0, cadence.ProvisionalWait) {
		m.waited = max(m.waited, age)
		m.watched, m.cycled = m.waited, true
	}
}
