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
