package stall

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Timer tracks how long an LSO has stayed unchanged below the HWM
// (docs/concepts/blocking-transactions.md). The zero value is not stalled.
type Timer struct {
	since time.Time // zero without a stall
	at    lag.Offset
}

// Observe records the LSO read at a time and reports whether a new stall begins. below
// means LSO < HWM. A move to the log start offset continues the stall, because
// retention and DeleteRecords advance the LSO while the same transaction stays open.
func (t *Timer) Observe(lso lag.Offset, logStart lag.OptionalInt[lag.Offset], below bool, at time.Time) (begins bool) {
	pushedByDeletion := lso > t.at && logStart == lag.KnownInt(lso)
	sameTransaction := lso == t.at || pushedByDeletion
	switch {
	case !below:
		t.since = time.Time{}
	case !t.since.IsZero() && sameTransaction:
		// The stall continues.
	default:
		t.since, begins = at, true
	}
	t.at = lso
	return begins
}

// Lasted returns the duration of the stall at a time, or 0.
func (t *Timer) Lasted(at time.Time) time.Duration {
	if t.since.IsZero() {
		return 0
	}
	return at.Sub(t.since)
}
