package producer

import (
	"cmp"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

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
// fills in the view's Application and UsualTransaction. at is when the LSO was read.
func (t *Tracker) observeHolder(m *partition, p *lag.PartitionView, at time.Time, outages *outage.Set) {
	if h := m.holder; h != nil && h.open && p.ReleasedFrom(h.lso) {
		h.open = false
		interrupted := outages.Clock(outage.Application(h.name())).PausedWithin(at.Sub(h.seen)+h.age) > 0
		endedNormally := at.Before(h.deadline) && !interrupted
		if a := t.applications[h.name()]; a != nil && endedNormally {
			a.end(h)
		}
	}
	if b := p.Blocker; b != nil && b.TransactionalID != "" {
		t.hold(m, b, at)
	}
	if m.holder == nil {
		return
	}
	a := t.applications[m.holder.name()]
	if a == nil {
		m.holder = nil
		return
	}
	a.remembered = at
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
func (t *Tracker) hold(m *partition, b *lag.Blocker, at time.Time) {
	application := t.ApplicationOf(b.TransactionalID)
	name := identity.Of(application, b.TransactionalID)
	a := t.applications[name]
	if a == nil {
		a = &applicationTracker{unnamed: identity.Shared(application)}
		t.applications[name] = a
	}
	if flowed := min(m.flowed, at.Sub(a.seen)); flowed > 0 {
		a.fast += flowed
		a.durations.Idled(at, flowed)
		a.learn(at)
	}
	a.seen, m.flowed = at, 0
	if m.holder == nil || m.holder.name() != name {
		m.holder = &holder{application: application, id: b.TransactionalID}
	}
	switch {
	case b.Verdict == lag.Overdue, b.Verdict.NeedsRepair():
		m.holder.open = false
	case b.Verdict == lag.OngoingTransaction, b.Deadline.IsKnown():
		*m.holder = holder{
			application: application, id: b.TransactionalID, lso: m.last.lso.OrZero(), open: true,
			age: b.Age, seen: at, deadline: b.Deadline.OrZero(), timeout: b.Timeout.OrZero(),
		}
	}
}

// ApplicationOf returns a transactional ID's application. It matches an ID once per sweep, however many
// partitions it holds.
func (t *Tracker) ApplicationOf(id string) string {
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

// Open is a transaction that was open when its partition was last read.
type Open struct {
	ID             string
	Partition      outage.Key
	Seen, Deadline time.Time
	Timeout        time.Duration
}

// OpenTransactions yields them in no order.
func (t *Tracker) OpenTransactions(yield func(Open) bool) {
	for name, topic := range t.topics.All() {
		for i := range topic.Partitions {
			h, key := topic.Partitions[i].holder, outage.Key{Topic: name, Partition: topic.Number(i)}
			if h != nil && h.open && !yield(Open{h.id, key, h.seen, h.deadline, h.timeout}) {
				return
			}
		}
	}
}
