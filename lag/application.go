package lag

import (
	"cmp"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/lag/cadence"
	"github.com/lso-exporter/lso-exporter/internal/lag/identity"
	"github.com/lso-exporter/lso-exporter/internal/lag/outage"
)

// unlearnedRetention is how long an application without a usual duration is kept after it last
// held a partition. Names that are used only once must not pile up.
const unlearnedRetention = time.Hour

// briefTransaction is the duration below which a single transaction gives no usual duration. That
// duration would excuse nothing with default settings, and would keep its series for days.
const briefTransaction = 10 * time.Second

// clearlyFast is more time without a stall than the end of one long transaction can explain.
const clearlyFast = 2 * time.Minute

// commonCheckpoint is the least duration assumed while the learned one is tentative. Flink takes
// its first checkpoint after a random part of the interval, and the second must not look late.
const commonCheckpoint = time.Minute

// applicationTracker learns how long an application keeps its transactions open.
//
// Only transactions that stall a partition are looked up. Time in which its partitions advance
// without a stall counts as fast transactions, so an outage of a fast producer does not become usual.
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
	lso         Offset
	open        bool
	age         time.Duration // at seen
	seen        time.Time
	deadline    time.Time
	timeout     time.Duration
}

func (h *holder) name() string { return identity.Of(h.application, h.id) }

// HolderName returns Application, or the transactional ID if the application has no name.
func (p *PartitionView) HolderName() string { return identity.Of(p.Application, p.holderID) }

// observeHolder updates the cadence of the application that holds a partition, and
// fills in the view's Application and UsualTransaction.
func (t *Tracker) observeHolder(m *partitionTracker, p *PartitionView) {
	if !p.LastStable.known {
		return
	}
	if h := m.holder; h != nil && h.open && p.releasedFrom(h.lso) {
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
	p.holderID = m.holder.id
	declared := t.declaredDuration(m.holder)
	learned := a.habit.Usual
	if a.hasOnlyOneBriefTransaction() {
		learned = 0
	}
	p.UsualTransaction = positive(cmp.Or(declared, learned))
	p.DurationDeclared = declared > 0
	learnedFromOne := learned > 0 && a.habit.Count == 1
	p.Tentative = learnedFromOne && !p.DurationDeclared
	p.ApplicationLearned = a.habit.Count > 1 || a.fast >= clearlyFast
}

// hold records the transaction that holds a partition in this sweep.
func (t *Tracker) hold(m *partitionTracker, b *Blocker) {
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
	case b.Verdict == Overdue, b.Verdict.NeedsRepair():
		m.holder.open = false
	case b.Verdict == OngoingTransaction, b.Deadline.known:
		*m.holder = holder{
			application: application, id: b.TransactionalID, lso: m.lastStable.value, open: true,
			age: b.Age, seen: m.readAt, deadline: b.Deadline.value, timeout: b.Timeout.value,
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
		declared = cmp.Or(t.settings.Policy.DurationOfID(h.id), t.settings.Policy.TransactionDuration(h.application))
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
	return a.habit.Count == 1 && a.habit.Usual < briefTransaction
}

// settleApplications ends a sweep. It learns the durations of the transactions that have ended,
// unless they are known to have been aborted, and drops idle applications.
func (t *Tracker) settleApplications(view *View) {
	t.matched = make(map[string]string)
	clear(t.declared)
	for e := range view.EndedTransactions {
		if a := t.applications[identity.Of(e.Application, e.ID)]; a != nil && e.Result != Committed {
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

// EndedTransactions yields the transactions of the transaction log, and then Fetched. A transaction
// can be in both.
func (v *View) EndedTransactions(yield func(*EndedTransaction) bool) {
	var logged []EndedTransaction
	if v.TransactionLog != nil {
		logged = v.TransactionLog.Ended
	}
	for _, list := range [][]EndedTransaction{logged, v.Fetched} {
		for i := range list {
			if !yield(&list[i]) {
				return
			}
		}
	}
}

// OpenFor returns how long the transaction that holds the partition is known to have been open.
func (p *PartitionView) OpenFor() time.Duration {
	switch b := p.Blocker; {
	case b == nil:
	case b.Verdict == Completing:
		// A marker takes a moment. That does not make a normal transaction long.
	case b.AgeSource == AgeByCoordinator, b.Timeout.known:
		return max(p.StalledFor, b.Age)
	case b.Verdict.NeedsRepair():
		// Only here do a producer's timestamps count. They may come from a backfill, and so they must never be
		// the reason why a transaction is reported.
		return max(p.StalledFor, b.Age)
	}
	return p.StalledFor
}

// Held reports whether a transaction holds the partition for longer than normal:
// for at least threshold, and beyond the usual duration for its application.
func (p *PartitionView) Held(threshold time.Duration) bool { return p.HeldAt(p.OpenFor(), threshold) }

// HeldAt is Held for a caller that knows the transaction's age from earlier views. Group
// states, conditions and metrics all follow this one decision.
func (p *PartitionView) HeldAt(age, threshold time.Duration) bool {
	if !p.Below {
		return false
	}
	var timeout time.Duration
	if b := p.Blocker; b != nil {
		if b.Verdict.NeedsRepair() || b.Verdict == Overdue {
			return true
		}
		timeout = b.Timeout.value
	}
	usual := p.UsualTransaction.value
	if p.Tentative {
		usual = max(usual, commonCheckpoint)
	}
	return age >= max(threshold, cadence.Allowance(usual, timeout))
}

// A transaction is near its timeout once it has used NearTimeoutShare of the timeout and has lasted
// NearTimeoutSlack longer than usual. From LastTimeoutShare on, its usual duration no longer matters.
// A long timeout is near three minutes before it ends, at the latest.
//
// Deprecated: the rule is internal and can change. Read the condition from a report or from
// the metric kafka_condition_seconds.
const (
	NearTimeoutShare = cadence.RiskShare
	NearTimeoutSlack = cadence.RiskSlack
	LastTimeoutShare = cadence.LastShare
)

// NearTimeout reports whether the transaction that holds the partition is at risk
// of being aborted by its timeout.
func (p *PartitionView) NearTimeout() bool {
	b := p.Blocker
	if b == nil || !b.Timeout.known {
		return false
	}
	from, _ := cadence.AtRisk(b.Timeout.value, p.UsualTransaction.value)
	return b.Age > from
}
