package tracker

import (
	"cmp"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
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

	unnamed    bool      // it is one transactional ID without an application name
	remembered time.Time // when a partition last had it as its latest holder

	// candidate is the duration of the longest transaction that has ended in this sweep, or 0.
	// ended is when that transaction was last seen open.
	candidate time.Duration
	ended     time.Time
}

// holder is the last transaction that was seen open on a partition.
type holder struct {
	application string
	id          string
	lso         lag.Offset
	open        bool
	age         time.Duration // at seen
	seen        time.Time
	deadline    time.Time
	timeout     time.Duration
}

func (h *holder) name() string { return identity.Of(h.application, h.id) }

// observeHolder updates the cadence of the application that holds a partition, and
// fills in the view's Application and UsualTransaction.
func (t *Tracker) observeHolder(m *partitionTracker, p *lag.PartitionView) {
	if !p.LastStable.IsKnown() {
		return
	}
	if h := m.holder; h != nil && h.open && p.ReleasedFrom(h.lso) {
		h.open = false
		interrupted := t.outages.Clock(outage.Application(h.name())).PausedWithin(m.readAt.Sub(h.seen)+h.age) > 0
		endedNormally := m.readAt.Before(h.deadline) && !interrupted
		if a := t.applications[h.name()]; a != nil && endedNormally {
			a.end(h)
		}
	}
	if b := p.Blocker; b != nil && b.TransactionalID != "" {
		t.hold(m, b)
	}
	if m.holder == nil {
		return
	}
	a := t.applications[m.holder.name()]
	if a == nil {
		m.holder = nil
		return
	}
	a.remembered = m.readAt
	p.Application = m.holder.application
	p.HolderID = m.holder.id
	declared := t.declaredDuration(m.holder)
	learned := a.habit.Usual
	if a.hasOnlyOneBriefTransaction() {
		learned = 0
	}
	p.UsualTransaction = lag.Positive(cmp.Or(declared, learned))
	p.DurationDeclared = declared > 0
	p.ApplicationLearned = a.habit.Measured() || a.fast >= clearlyFast
	learnedFromOne := learned > 0 && a.habit.Count == 1
	awaitsRecurrence := a.habit.Longest > cadence.ShortWait && !p.ApplicationLearned
	p.Tentative = (learnedFromOne || awaitsRecurrence) && !p.DurationDeclared
}

// hold records the transaction that holds a partition in this sweep.
func (t *Tracker) hold(m *partitionTracker, b *lag.Blocker) {
	application := t.applicationOf(b.TransactionalID)
	name := identity.Of(application, b.TransactionalID)
	a := t.applications[name]
	if a == nil {
		a = &applicationTracker{unnamed: application == identity.Unnamed}
		t.applications[name] = a
	}
	if flowed := min(m.flowed, m.readAt.Sub(a.seen)); flowed > 0 {
		a.fast += flowed
		a.durations.Idled(m.readAt, flowed)
		a.learn(m.readAt)
	}
	a.seen, m.flowed = m.readAt, 0
	if m.holder == nil || m.holder.name() != name {
		m.holder = &holder{application: application, id: b.TransactionalID}
	}
	switch {
	case b.Verdict == lag.Overdue, b.Verdict.NeedsRepair():
		m.holder.open = false
	case b.Verdict == lag.OngoingTransaction, b.Deadline.IsKnown():
		*m.holder = holder{
			application: application, id: b.TransactionalID, lso: m.lastStable.OrZero(), open: true,
			age: b.Age, seen: m.readAt, deadline: b.Deadline.OrZero(), timeout: b.Timeout.OrZero(),
		}
	}
}

// applicationOf matches an ID once per sweep, however many partitions it holds.
func (t *Tracker) applicationOf(id string) string {
	name, matched := t.matched[id]
	if !matched {
		name = t.settings.Application(id)
		t.matched[id] = name
	}
	return name
}

// declaredDuration returns the configured duration of a holder's transactions, or 0. It matches an ID
// once per sweep.
func (t *Tracker) declaredDuration(h *holder) time.Duration {
	declared, matched := t.declared[h.id]
	if !matched {
		declared = t.settings.Policy.DurationOfID(h.id)
		t.declared[h.id] = declared
	}
	return declared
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

// settleApplications ends a sweep. It learns the durations of the transactions that have ended,
// unless they are known to have been aborted, and drops idle applications.
func (t *Tracker) settleApplications(view *lag.View) {
	t.matched = make(map[string]string)
	clear(t.declared)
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
