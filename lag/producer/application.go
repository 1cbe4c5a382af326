package producer

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// unlearnedRetention is how long an application without a usual duration is kept after it last
// held a partition. Names that are used only once must not pile up.
const unlearnedRetention = time.Hour

// briefTransaction is the duration below which a single transaction gives no usual duration. That
// duration would excuse nothing with default settings, and would keep its series for days.
const briefTransaction = 10 * time.Second

// clearlyFast is more time without a stall than the end of one long transaction can explain.
const clearlyFast = 2 * time.Minute

// applicationTracker learns how long an application keeps its transactions open.
//
// Only transactions that stall a partition are looked up. Time in which its partitions advance
// without a stall counts as fast transactions, so an outage of a fast producer does not become usual.
//
// That time counts whoever wrote in it. After faster producers, a slow one can thus need three long transactions in
// a row instead of two, and beside a busy producer it may never be learned. A producer that writes rarely has no
// such time, so two stuck transactions that commit can become usual. A declared duration avoids both errors.
type applicationTracker struct {
	durations cadence.Waits
	habit     cadence.Habit // of durations
	seen      time.Time     // when the application last held a partition
	fast      time.Duration // the time that has counted as fast transactions

	unnamed    bool      // it is one producer of a shared application
	remembered time.Time // when a partition last had it as its latest holder

	// candidate is the duration of the longest transaction that has ended in this sweep, or 0.
	// ended is when that transaction was last seen open.
	candidate time.Duration
	ended     time.Time
}

// end records a transaction that ended before its deadline. Parallel transactions
// make one cycle, as long as the longest of them.
func (a *applicationTracker) end(h *holder) {
	a.candidate, a.ended = max(a.candidate, h.age), h.seen
}

// learn updates the habit. Unlike a group's wait, a transaction needs no confirmation.
func (a *applicationTracker) learn(now time.Time) {
	a.durations.Advance(now, func(int32) int64 { return 0 })
	a.habit = a.durations.Rhythm().Habits[cadence.WithoutMembers]
}

func (a *applicationTracker) hasOnlyOneBriefTransaction() bool {
	return a.habit.Count == 1 && a.habit.Longest < briefTransaction
}

// settleApplications learns the durations of the transactions that have ended,
// unless they are known to have been aborted, and drops idle applications.
func (t *Tracker) settleApplications(view *lag.View) {
	for e := range view.EndedTransactions {
		if a := t.applications[identity.Of(e.Application, e.ID)]; a != nil && e.Result != lag.Committed {
			a.candidate = 0
		}
	}
	for name, a := range t.applications {
		if a.candidate > 0 {
			a.durations.Add(cadence.Wait{Ended: a.ended, Length: a.candidate})
			a.learn(a.ended)
			a.candidate = 0
		}
		retention := cadence.Remembered
		if a.habit.Count == 0 || a.hasOnlyOneBriefTransaction() {
			retention = unlearnedRetention
		}
		// An unnamed producer may take a new ID for each run.
		replaced := a.unnamed && view.Ended.Sub(a.remembered) > unlearnedRetention
		if view.Ended.Sub(a.seen) > retention || replaced {
			delete(t.applications, name)
		}
	}
}
