package lag

import (
	"cmp"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
)

// applicationRetention is how long a transaction duration is kept after the
// application last held a partition.
const applicationRetention = time.Hour

// applicationTracker learns how long an application keeps its transactions open.
//
// Only transactions that stall a partition are looked up. The one long transaction
// of an otherwise fast application would therefore be its only sample. A duration
// counts only if the next long transaction follows soon, as with checkpoints.
type applicationTracker struct {
	duration cadence.Cycles
	seen     time.Time // when it last held a partition

	// candidate is the duration of the transaction that was last seen open at
	// ended. It is 0 once it was learned or discarded.
	candidate time.Duration
	ended     time.Time
}

// holder is the last transaction that was seen open on a partition.
type holder struct {
	application string
	open        bool
	age         time.Duration // at seen
	seen        time.Time
	deadline    time.Time
}

// observeHolder updates the cadence of the application that holds a partition, and
// fills in the view's Application and UsualTransaction.
func (t *Tracker) observeHolder(m *partitionTracker, p *PartitionView) {
	if !p.LastStable.known {
		return
	}
	if h := m.holder; h != nil && h.open && p.StalledFor == 0 {
		h.open = false
		if a := t.applications[h.application]; a != nil && m.readAt.Before(h.deadline) {
			a.end(h)
		}
	}
	if b := p.Blocker; b != nil && b.TransactionalID != "" {
		t.hold(m, b)
	}
	if m.holder == nil {
		return
	}
	a := t.applications[m.holder.application]
	if a == nil {
		m.holder = nil
		return
	}
	p.Application = m.holder.application
	p.UsualTransaction = positive(cmp.Or(t.settings.Policy.TransactionDuration(p.Application), a.duration.Usual()))
}

// hold records the transaction that holds a partition in this sweep.
func (t *Tracker) hold(m *partitionTracker, b *Blocker) {
	name := t.settings.Application(b.TransactionalID)
	a := t.applications[name]
	if a == nil {
		a = &applicationTracker{duration: cadence.Cycles{ShortStart: true}} // Flink delays its first checkpoint at random
		t.applications[name] = a
	}
	a.seen = m.readAt
	if m.holder == nil || m.holder.application != name {
		m.holder = &holder{application: name}
	}
	switch b.Verdict {
	case OngoingTransaction:
		*m.holder = holder{application: name, open: true, age: b.Age, seen: m.readAt, deadline: b.Deadline.value}
		a.begin(m.readAt.Add(-b.Age), t.settings.StillAfter)
	case Overdue, Hanging, Ownerless:
		m.holder.open = false
	}
}

// end records a transaction that ended before its deadline. Parallel transactions
// make one cycle, as long as the longest of them.
func (a *applicationTracker) end(h *holder) {
	a.candidate, a.ended = max(a.candidate, h.age), h.seen
}

// begin records an open transaction by its start time. A two-phase sink starts the
// next transaction shortly before it commits the previous one.
func (a *applicationTracker) begin(started time.Time, threshold time.Duration) {
	pause := started.Sub(a.ended)
	if a.candidate == 0 || pause < -a.candidate/2 {
		return // a parallel transaction of the same cycle
	}
	late := a.duration.Established() && a.candidate > cadence.LateAfter(threshold, a.duration.Usual())
	if pause <= max(time.Minute, a.candidate/4) && !late {
		a.duration.Learn(a.candidate)
	}
	a.candidate = 0
}

// forgetApplications drops idle applications, and the candidates that the
// transaction log shows to have been aborted.
func (t *Tracker) forgetApplications(view *View) {
	for name, a := range t.applications {
		if view.Ended.Sub(a.seen) > applicationRetention {
			delete(t.applications, name)
		}
	}
	if view.TransactionLog == nil {
		return
	}
	for _, e := range view.TransactionLog.Ended {
		if a := t.applications[e.Application]; a != nil && e.Result != Committed {
			a.candidate = 0
		}
	}
}

// Held reports whether a transaction holds the partition for longer than normal:
// for at least threshold, and beyond the usual duration for its application.
func (p *PartitionView) Held(threshold time.Duration) bool {
	if !p.Below {
		return false
	}
	lasted := p.StalledFor
	if b := p.Blocker; b != nil {
		switch {
		case b.Verdict == Hanging, b.Verdict == Ownerless, b.Verdict == Overdue, p.NearTimeout() && b.Age >= threshold:
			return true
		case b.Verdict != Completing && b.AgeSource == AgeByCoordinator:
			// A producer's timestamps prove nothing: they may be those of a backfill.
			lasted = max(lasted, b.Age)
		}
	}
	return lasted >= cadence.LateAfter(threshold, p.UsualTransaction.value)
}

// A transaction is near its timeout once it has used NearTimeoutShare of it and has
// lasted NearTimeoutSlack longer than usual. From LastTimeoutShare on, its usual
// duration no longer matters. A long timeout is near three minutes before it ends, at
// the latest.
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
