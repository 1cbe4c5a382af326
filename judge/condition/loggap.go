package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// LogGap is the last time in which Kafka denied the transaction log. The records of that time are
// never read, so any producer may have committed or failed in it.
type LogGap struct {
	State GapState
	// Ended is the end of the first sweep after the gap, or zero until then.
	Ended time.Time
}

// GapState says whether a LogGap lasts.
type GapState int

// The states.
const (
	NoGap     GapState = iota // the log was never denied
	GapOpen                   // the last sweep that read the cluster was denied the log
	GapClosed                 // an earlier sweep was
)

// observe applies the next view.
func (g *LogGap) observe(view *lag.View) {
	switch {
	case view.LogAccess == lag.LogDenied:
		*g = LogGap{State: GapOpen}
	case g.State == GapOpen && view.Failure == "":
		*g = LogGap{State: GapClosed, Ended: view.Ended}
	}
}

// followsLogGap reports whether the view is the first after a gap. Aborts from before the gap then
// no longer show that a producer has not committed. An alert that is already due continues, because
// nothing has shown a recovery either.
func (s *evaluation) followsLogGap() bool {
	return s.set.LogGap.State == GapClosed && s.set.LogGap.Ended.Equal(s.Ended)
}

// unreadLogHolds is how long an unread transaction log keeps an application's failures from expiring. An ACL
// that is removed for good must not keep its alerts for good.
const unreadLogHolds = 24 * time.Hour

// awaitsLog reports whether the transaction log may have further failures of some IDs that no sweep has read.
// The lack of new failures then shows nothing. last is the time of the last known one. The records of a LogGap
// are never read, so the time after it must show that the failures have ended.
func (s *evaluation) awaitsLog(failed FailedIDs, last time.Time) bool {
	if gapEnded := s.set.LogGap.Ended; last.Before(gapEnded) && s.Ended.Sub(gapEnded) < EventLasts {
		return true
	}
	for id := range failed {
		if s.LogCoverage.Lacks(id) {
			return s.Ended.Sub(last) <= unreadLogHolds
		}
	}
	return false
}
