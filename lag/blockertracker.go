package lag

import (
	"slices"
	"time"
)

// blockerTracker tracks one blocker across sweeps.
type blockerTracker struct {
	producer ProducerID
	start    Offset
	epoch    ProducerEpoch // when first seen
	since    time.Time     // first seen by this tracker
	lso      Offset        // when last seen

	// The latest responses of the leader and the coordinator.
	last            Producer
	transactionalID string
	coordinator     BrokerID

	// startedAt is the transaction's start by the coordinator's clock. startSeenAt is
	// when the tracker first saw that start, which bounds it if that clock is ahead.
	startedAt, startSeenAt time.Time

	// suspected is the verdict that the last lookup up to sweep suspectedIn supported, if any. For Ownerless,
	// suspectedTerms are the coordinators' leader epochs in that lookup.
	suspected      Verdict
	suspectedIn    uint64
	suspectedTerms []Term

	// proven is Hanging, Ownerless or empty.
	proven Verdict

	// unshown is the finding of sweep unshownIn, which had no offsets and so no blocker in its view.
	unshown   finding
	unshownIn uint64
}

// classifyBlocker sets the view's Blocker.
func (m *partitionTracker) classifyBlocker(v *PartitionView, e evidence) {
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
func (m *partitionTracker) continueLookup(e evidence) {
	l := e.partition.Lookup
	if l == nil || m.blocker == nil || l.HeldAt != KnownInt(m.blocker.lso) {
		return
	}
	e.lso, e.logStart, _ = e.partition.LookedUpAt()
	e.tracked = m.blocker
	if l.LastStableFailed == ReasonNone {
		e.at = l.LastStable.Within.Answered
	}
	if f := e.find(); f.verdict != "" {
		b := m.trackBlocker(f, e)
		b.unshown, b.unshownIn = f, e.sweep
	}
}

// ReleasedFrom reports whether the transaction that held the LSO at an offset has ended. A move of the LSO
// alone does not show that, because retention can move it while the stall continues.
func (p *PartitionView) ReleasedFrom(lso Offset) bool {
	return p.LastStable.OrZero() != lso && p.StalledFor == 0
}

// trackBlocker applies a finding and returns the state of its transaction. The state is
// reset when a different transaction holds the partition.
func (m *partitionTracker) trackBlocker(f finding, e evidence) *blockerTracker {
	b, holder := m.blocker, f.producer
	if holder != nil && !holder.Start.IsKnown() {
		holder = nil // the producer's transaction has ended
	}
	switch {
	case holder == nil && b != nil && b.lso == e.lso:
		// The producer is unknown, but an unchanged LSO means the same blocker.
	case holder == nil:
		fresh := &blockerTracker{producer: -1, since: e.at, lso: e.lso, coordinator: NoBroker}
		if b == nil {
			m.blocker = fresh
		}
		// The LSO moved to the log start offset. Keep the old state, because the next sweep
		// may find the same transaction there.
		return fresh
	case b == nil || !b.isOf(*holder):
		b = &blockerTracker{producer: holder.ID, start: holder.Start.OrZero(), epoch: holder.Epoch, since: e.at, coordinator: NoBroker}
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
func (b *blockerTracker) seemsToHang() bool { return b.proven == Hanging || b.suspected == Hanging }

// isOf reports whether b tracks the producer's open transaction.
func (b *blockerTracker) isOf(p Producer) bool {
	return p.ID == b.producer && p.Start == KnownInt(b.start)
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
func (b *blockerTracker) startedBy() (time.Time, AgeSource) {
	if b.startedAt.After(b.startSeenAt) {
		return b.startSeenAt, AgeByObservation
	}
	return b.startedAt, AgeByCoordinator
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
	if b.proven == Ownerless && e.contradictsOwnerless(f) {
		b.proven = ""
	}
	if f.suspect == "" && f.outOfTime() && b.suspectedIn+1 == e.sweep {
		b.suspectedIn = e.sweep
		return
	}
	if f.suspect == "" {
		b.suspected = ""
		if f.verdict != Unknown {
			b.proven = ""
		}
		return
	}
	if b.completes(f, e) && e.partition.Lookup.Confirmed == ReasonNone {
		b.proven = f.suspect
	}
	b.suspected, b.suspectedIn = f.suspect, e.sweep
	if f.suspect == Ownerless {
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
	case f.suspect == Ownerless:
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
	case ReasonCoordinatorLoading, ReasonCoordinatorUnavailable, ReasonCoordinatorUnreachable:
		return true
	}
	return false
}

// conclude combines this sweep's finding with the earlier findings.
func (b *blockerTracker) conclude(f finding, e evidence, stalled time.Duration) *Blocker {
	v := &Blocker{Verdict: f.verdict, Reason: f.reason, Continued: f.continued, Coordinator: NoBroker}
	if v.Verdict == Unknown && b.proven != "" {
		v.Verdict, v.Reason = b.proven, ReasonNone
	}
	if producer := b.producerOf(f); producer != nil {
		v.Producer = Known(*producer)
	}
	switch {
	case f.transaction != nil:
		v.TransactionalID, v.Coordinator = f.transaction.ID, f.transaction.Coordinator
		v.State, v.Topics = f.transaction.State, f.transaction.Topics
	case f.verdict == Unknown:
		v.TransactionalID = b.transactionalID
		if slices.ContainsFunc(e.brokers, func(broker Broker) bool { return broker.ID == b.coordinator }) {
			v.Coordinator = b.coordinator // while the broker is in the cluster
		}
	}
	if l := e.partition.Lookup; l.ProducersFailed == ReasonNone && !l.Remembered {
		v.OpenStarts = l.OpenStarts()
		v.OpenTransactions = KnownInt(Count(len(v.OpenStarts)))
	}
	if t := f.transaction; f.startValid && t.HasDeadline() {
		start, _ := b.startedBy()
		deadline := start.Add(t.Timeout)
		v.Deadline, v.Timeout = Known(deadline), Positive(t.Timeout)
		if v.Verdict == OngoingTransaction && f.ongoingAt.After(deadline.Add(scanPeriod(t)+overdueGrace)) {
			v.Verdict = Overdue
		}
	}
	v.Age, v.AgeSource = b.age(f, e)
	if v.Age < stalled {
		v.Age, v.AgeSource = stalled, AgeByObservation
	}
	return v
}

// producerOf returns the producer of a finding, or nil. A failed lookup keeps the producer of an earlier sweep.
func (b *blockerTracker) producerOf(f finding) *Producer {
	if f.producer != nil {
		return f.producer
	}
	if f.verdict == Unknown && b.identified() {
		return &b.last
	}
	return nil
}

// age returns the transaction's age from the best available source. It ignores the coordinator's start
// time if that belongs to another transaction: a completed transaction, or an ongoing transaction that
// does not list this partition or has a later epoch.
func (b *blockerTracker) age(f finding, e evidence) (time.Duration, AgeSource) {
	if f.startValid && f.transaction.Start.IsKnown() {
		start, source := b.startedBy()
		return e.at.Sub(start), source
	}
	if producer := b.producerOf(f); producer != nil && producer.Start.IsKnown() && !producer.LastTimestamp.IsZero() {
		if age := e.at.Sub(producer.LastTimestamp); age > 0 && age < PlausibleAge {
			return age, AgeByProducer
		}
	}
	return e.at.Sub(b.since), AgeByObservation
}
