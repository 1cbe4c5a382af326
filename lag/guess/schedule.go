package guess

import (
	"time"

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

// UsualPause returns how long the topic usually has no member, if its listener runs on a schedule, or else 0.
func (m *Topic) UsualPause() time.Duration { return m.usualPause }

// ObserveLeft applies a sweep in which the group has left the topic. backlog is its largest one there.
func (m *Topic) ObserveLeft(at time.Time, backlog cadence.Wait) {
	if m.schedule == nil {
		m.schedule = &schedule{}
		m.schedule.pauses.Idled(at, m.work.length())
	}
	if m.schedule.pausedAt.IsZero() {
		m.schedule.pausedAt = at
	}
	m.left, m.schedule.backlog = true, backlog
}

// ObserveKept applies any other sweep.
func (m *Topic) ObserveKept(at time.Time, hasMember bool) {
	m.left = false
	if hasMember && m.longestWait == 0 {
		m.noteWork(at)
	}
}

// noteWork applies a sweep in which the group committed on the topic, or had a member for which nothing waited.
func (m *Topic) noteWork(at time.Time) {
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
