package tracker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// A schedule learns the pauses of a listener that its application starts only at certain times. They are
// kept apart from the topic's waits, which set the limits of the whole group.
//
// A pause lasts from one run to the next, whenever its first record arrives. A listener that replays a few
// dead letters each day is thus learned as soon as a busy one.
type schedule struct {
	pauses cadence.Waits
	// pausedAt is when the present pause began. It is zero while the listener runs.
	pausedAt time.Time
	// backlog is the partition and the offset that the listener must reach for that pause to count.
	backlog cadence.Wait
}

// notePause applies a sweep in which the group has left the topic.
func (m *topicCommitsTracker) notePause(at time.Time) {
	if m.schedule == nil {
		m.schedule = &schedule{}
		m.schedule.pauses.Idled(at, m.work.length())
	}
	s := m.schedule
	if s.pausedAt.IsZero() {
		s.pausedAt = at
	}
	s.backlog = cadence.Wait{}
	var largest lag.Offset
	for i := range m.partitions {
		if p := &m.partitions[i]; p.end-p.committed > largest {
			largest = p.end - p.committed
			s.backlog = cadence.Wait{Partition: p.partition, Until: int64(p.backlogEnd())}
		}
	}
}

// noteWork applies a sweep in which the group committed on the topic, or had a member for which nothing waited.
func (m *topicCommitsTracker) noteWork(at time.Time) {
	switch s := m.schedule; {
	case s == nil:
	case s.pausedAt.IsZero():
		s.pauses.Idled(at, at.Sub(m.work.last))
	default:
		pause := s.backlog
		pause.Ended, pause.Length = at, at.Sub(s.pausedAt)
		s.pauses.Interrupt() // the time since the last pause is already counted
		s.pauses.Add(pause)
		s.pausedAt = time.Time{}
	}
	m.work.extend(at)
}

// learnPauses counts the pauses whose backlog has been read, and updates the usual pause.
func (m *topicCommitsTracker) learnPauses(at time.Time) {
	if s := m.schedule; s != nil {
		s.pauses.Advance(at, m.readUntil)
		m.usualPause = s.pauses.UsualPause()
	}
}
