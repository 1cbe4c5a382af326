package cadence

import (
	"slices"
	"time"
)

const (
	// A wait continues a streak if it is streakRatio times as long as the healthy time before it.
	// A service that works for a while between its outages has no streak.
	streakRatio = 4
	// outgrownAfter is the healthy time after which a streak no longer counts. It exceeds a day's
	// work, so a service that scales to zero at night keeps its rhythm.
	outgrownAfter = day
)

// A streak learns a rhythm from long waits that follow each other. Suppose that a service has run for a
// week, and then becomes an hourly job. Its pauses would need days to fill a third of all time. As a streak,
// they are usual after three hours.
type streak struct {
	last [sampleSize]time.Duration // newest first; 0 for none

	// usual is the greatest median of last. Rare input shows only parts of a cycle, so a lower
	// median does not replace it.
	usual   time.Duration
	day     int32         // when a median last came close to usual
	healthy time.Duration // since then
}

// add applies a confirmed wait.
func (s *streak) add(w longWait) {
	if streakRatio*w.after > w.Length {
		clear(s.last[:])
	}
	copy(s.last[1:], s.last[:])
	s.last[0] = w.Length
	sorted := s.last
	slices.Sort(sorted[:])
	switch median := sorted[len(sorted)/2]; {
	case sorted[0] > 0 && similar*float64(median) >= float64(s.usual):
		s.usual, s.day, s.healthy = max(s.usual, median), dayOf(w.Ended), 0
	case LateAfter(0, w.Length) < s.usual:
		s.outgrow(w.Length)
	}
}

// outgrow applies time in which waits were clearly shorter than usual.
func (s *streak) outgrow(length time.Duration) {
	s.healthy += length
	if s.healthy > outgrownAfter {
		s.usual = 0
	}
}

func (s *streak) expire(now time.Time) {
	if expired(s.day, now) {
		s.usual = 0
	}
}
