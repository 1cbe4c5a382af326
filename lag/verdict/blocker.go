package verdict

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// blockerTracker tracks one blocker across sweeps.
type blockerTracker struct {
	producer lag.ProducerID
	start    lag.Offset
	epoch    lag.ProducerEpoch // when first seen
	since    time.Time         // first seen by this tracker
	lso      lag.Offset        // when last seen

	// The latest responses of the leader and the coordinator.
	last            lag.Producer
	transactionalID string
	coordinator     lag.BrokerID

	// startedAt is the transaction's start by the coordinator's clock. startSeenAt is
	// when the tracker first saw that start, which bounds it if that clock is ahead.
	startedAt, startSeenAt time.Time

	// suspected is the verdict that the last lookup up to sweep suspectedIn supported, if any. For Ownerless,
	// suspectedTerms are the coordinators' leader epochs in that lookup.
	suspected      lag.Verdict
	suspectedIn    uint64
	suspectedTerms []lag.Term

	// proven is Hanging, Ownerless or empty.
	proven lag.Verdict

	// unshown is the finding of sweep unshownIn, which had no offsets and so no blocker in its view.
	unshown   finding
	unshownIn uint64
}

// classifyBlocker sets the view's Blocker.
func (m *partition) classifyBlocker(v *lag.PartitionView, e evidence) {
	if !v.LastStable.IsKnown() {
		m.continueLookup(e)
		return
	}
	if !v.Below {
		m.blocker = nil
		return
	}
	if m.blocker != nil && v.ReleasedFrom(m.blocker.lso) {
		m.blocker = nil // the transaction ended
	}
	if e.partition.Lookup == nil {
		return
	}
	e.lso, e.logStart, e.at = v.LastStable.OrZero(), v.LogStart, e.partition.LastStable.Within.Answered
	e.tracked, e.stalled = m.blocker, v.StalledFor
	f := e.find()
	if f.verdict == "" {
		return
	}
	b := m.trackBlocker(f, e)
	if f.outOfTime() && b.unshown.verdict != "" && b.unshownIn+1 == e.sweep {
		f = b.unshown
	}
	b.unshown = finding{} // it refers to its sample
	b.recordStart(f, e)
	v.Blocker = b.conclude(f, e, v.StalledFor)
}

// continueLookup applies the lookup of a partition whose offsets were not read, if there is one. The next
// view shows its finding, unless that sweep has time for a lookup of its own.
func (m *partition) continueLookup(e evidence) {
	l := e.partition.Lookup
	if l == nil || m.blocker == nil || l.HeldAt != lag.KnownInt(m.blocker.lso) {
		return
	}
	e.lso, e.logStart, _ = e.partition.LookedUpAt()
	e.tracked = m.blocker
	if l.LastStableFailed == lag.ReasonNone {
		e.at = l.LastStable.Within.Answered
	}
	if f := e.find(); f.verdict != "" {
		b := m.trackBlocker(f, e)
		b.unshown, b.unshownIn = f, e.sweep
	}
}

// trackBlocker applies a finding and returns the state of its transaction. The state is
// reset when a different transaction holds the partition.
func (m *partition) trackBlocker(f finding, e evidence) *blockerTracker {
	b, holder := m.blocker, f.producer
	if holder != nil && !holder.Start.IsKnown() {
		holder = nil // the producer's transaction has ended
	}
	switch {
	case holder == nil && b != nil && b.lso == e.lso:
		// The producer is unknown, but an unchanged LSO means the same blocker.
	case holder == nil:
		fresh := &blockerTracker{producer: -1, since: e.at, lso: e.lso, coordinator: lag.NoBroker}
		if b == nil {
			m.blocker = fresh
		}
		// The LSO moved to the log start offset. Keep the old state, because the next sweep
		// may find the same transaction there.
		return fresh
	case b == nil || !b.isOf(*holder):
		b = &blockerTracker{producer: holder.ID, start: holder.Start.OrZero(), epoch: holder.Epoch, since: e.at, coordinator: lag.NoBroker}
		m.blocker = b
	}
	b.lso = e.lso
	if holder != nil {
		b.last = *holder
		if f.transaction != nil {
			b.transactionalID, b.coordinator = f.transaction.ID, f.transaction.Coordinator
		}
	}
	b.updateProof(f, e)
	return b
}

// identified reports whether some sweep has found the blocker's producer. b may be nil.
func (b *blockerTracker) identified() bool { return b != nil && b.producer >= 0 }

// seemsToHang reports whether the verdict Hanging is proven or awaits its second sweep.
func (b *blockerTracker) seemsToHang() bool {
	return b.proven == lag.Hanging || b.suspected == lag.Hanging
}

// isOf reports whether b tracks the producer's open transaction.
func (b *blockerTracker) isOf(p lag.Producer) bool {
	return p.ID == b.producer && p.Start == lag.KnownInt(b.start)
}

// recordStart records the start time of the finding's transaction.
func (b *blockerTracker) recordStart(f finding, e evidence) {
	if !f.startValid || !f.transaction.Start.IsKnown() {
		return
	}
	if start := f.transaction.Start.OrZero(); !start.Equal(b.startedAt) {
		b.startedAt, b.startSeenAt = start, e.at
	}
}

// startedBy returns the latest possible start time and its source: the coordinator's
// clock, unless that is ahead.
func (b *blockerTracker) startedBy() (time.Time, lag.AgeSource) {
	if b.startedAt.After(b.startSeenAt) {
		return b.startSeenAt, lag.AgeByObservation
	}
	return b.startedAt, lag.AgeByCoordinator
}

// updateProof tracks the two consecutive lookups that prove Hanging or Ownerless. A lookup for which a sweep
// had no time does not count, because only some sweeps have time for a slow coordinator.
//
// Ownerless requires the same leader epochs for all coordinators in both lookups. Each
// coordinator had loaded its partition by the end of the first lookup, so the second
// listing was complete.
//
// The second sweep also needs a majority of brokers to confirm the leaders
// (Lookup.Confirmed). Brokers that are partitioned from the controller return the same
// stale metadata.
//
// Kafka silently omits IDs from a listing during a failover or for a missing ACL, so for Ownerless every
// coordinator must also show that it hides none. A proven verdict stays while the same transaction holds
// the LSO, even if later lookups fail; but see contradictsOwnerless.
func (b *blockerTracker) updateProof(f finding, e evidence) {
	if b.proven == lag.Ownerless && e.contradictsOwnerless(f) {
		b.proven = ""
	}
	if f.suspect == "" && f.outOfTime() && b.suspectedIn+1 == e.sweep {
		b.suspectedIn = e.sweep
		return
	}
	if f.suspect == "" {
		b.suspected = ""
		if f.verdict != lag.Unknown {
			b.proven = ""
		}
		return
	}
	if b.completes(f, e) && e.partition.Lookup.Confirmed == lag.ReasonNone {
		b.proven = f.suspect
	}
	b.suspected, b.suspectedIn = f.suspect, e.sweep
	if f.suspect == lag.Ownerless {
		b.suspectedTerms = e.transactions.Terms
	}
}

// completes reports whether a finding is the second half of a new proof.
func (b *blockerTracker) completes(f finding, e evidence) bool {
	switch {
	case f.suspect == "" || f.suspect == b.proven:
		return false // there is nothing new to prove
	case b.suspected != f.suspect || b.suspectedIn+1 != e.sweep:
		return false // the previous lookup did not find the same
	case f.suspect == lag.Ownerless:
		return b.proven == "" && slices.Equal(b.suspectedTerms, e.transactions.Terms)
	}
	return true
}

// contradictsOwnerless reports whether a coordinator knows the transaction, or a
// partition of __transaction_state has no working coordinator.
func (e *evidence) contradictsOwnerless(f finding) bool {
	if f.transaction != nil {
		return true
	}
	if e.transactions == nil {
		return false
	}
	switch e.transactions.Uncovered {
	case lag.ReasonCoordinatorLoading, lag.ReasonCoordinatorUnavailable, lag.ReasonCoordinatorUnreachable:
		return true
	}
	return false
}

// conclude combines this sweep's finding with the earlier findings.
func (b *blockerTracker) conclude(f finding, e evidence, stalled time.Duration) *lag.Blocker {
	v := &lag.Blocker{Verdict: f.verdict, Reason: f.reason, Continued: f.continued, Coordinator: lag.NoBroker}
	if v.Verdict == lag.Unknown && b.proven != "" {
		v.Verdict, v.Reason = b.proven, lag.ReasonNone
	}
	if producer := b.producerOf(f); producer != nil {
		v.Producer = lag.Known(*producer)
	}
	switch {
	case f.transaction != nil:
		v.TransactionalID, v.Coordinator = f.transaction.ID, f.transaction.Coordinator
		v.State, v.Topics = f.transaction.State, f.transaction.Topics
	case f.verdict == lag.Unknown:
		v.TransactionalID = b.transactionalID
		if slices.ContainsFunc(e.brokers, func(broker lag.Broker) bool { return broker.ID == b.coordinator }) {
			v.Coordinator = b.coordinator // while the broker is in the cluster
		}
	}
	if l := e.partition.Lookup; l.ProducersFailed == lag.ReasonNone && !l.Remembered {
		v.OpenStarts = l.OpenStarts()
		v.OpenTransactions = lag.KnownInt(lag.Count(len(v.OpenStarts)))
	}
	if t := f.transaction; f.startValid && t.HasDeadline() {
		start, _ := b.startedBy()
		deadline := start.Add(t.Timeout)
		v.Deadline, v.Timeout = lag.Known(deadline), lag.Positive(t.Timeout)
		if v.Verdict == lag.OngoingTransaction && f.ongoingAt.After(deadline.Add(scanPeriod(t)+overdueGrace)) {
			v.Verdict = lag.Overdue
		}
	}
	v.Age, v.AgeSource = b.age(f, e)
	if v.Age < stalled {
		v.Age, v.AgeSource = stalled, lag.AgeByObservation
	}
	return v
}

// producerOf returns the producer of a finding, or nil. A failed lookup keeps the producer of an earlier sweep.
func (b *blockerTracker) producerOf(f finding) *lag.Producer {
	if f.producer != nil {
		return f.producer
	}
	if f.verdict == lag.Unknown && b.identified() {
		return &b.last
	}
	return nil
}

// age returns the transaction's age from the best available source. It ignores the coordinator's start
// time if that belongs to another transaction: a completed transaction, or an ongoing transaction that
// does not list this partition or has a later epoch.
func (b *blockerTracker) age(f finding, e evidence) (time.Duration, lag.AgeSource) {
	if f.startValid && f.transaction.Start.IsKnown() {
		start, source := b.startedBy()
		return e.at.Sub(start), source
	}
	if producer := b.producerOf(f); producer != nil && producer.Start.IsKnown() && !producer.LastTimestamp.IsZero() {
		if age := e.at.Sub(producer.LastTimestamp); age > 0 && age < lag.PlausibleAge {
			return age, lag.AgeByProducer
		}
	}
	return e.at.Sub(b.since), lag.AgeByObservation
}
