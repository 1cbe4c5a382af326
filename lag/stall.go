package lag

import "time"

// Stall tracks how long an LSO has stayed unchanged below the HWM
// (docs/concepts/blocking-transactions.md). The zero value is not stalled.
type Stall struct {
	since time.Time // zero without a stall
	at    Offset
}

// Observe records the LSO read at a time and reports whether a new stall begins. below
// means LSO < HWM. A move to the log start offset continues the stall, because
// retention and DeleteRecords advance the LSO while the same transaction stays open.
func (s *Stall) Observe(lso Offset, logStart OptionalInt[Offset], below bool, at time.Time) (begins bool) {
	pushedByDeletion := lso > s.at && logStart == KnownInt(lso)
	sameTransaction := lso == s.at || pushedByDeletion
	switch {
	case !below:
		s.since = time.Time{}
	case !s.since.IsZero() && sameTransaction:
		// The stall continues.
	default:
		s.since, begins = at, true
	}
	s.at = lso
	return begins
}

// Lasted returns the duration of the stall at a time, or 0.
func (s *Stall) Lasted(at time.Time) time.Duration {
	if s.since.IsZero() {
		return 0
	}
	return at.Sub(s.since)
}
