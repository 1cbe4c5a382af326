package verdict

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// defaultScanPeriod is Kafka's default of
	// transaction.abort.timed.out.transaction.cleanup.interval.ms.
	defaultScanPeriod = 10 * time.Second

	// overdueGrace is the time from the coordinator's next timeout scan until an open
	// transaction is overdue.
	overdueGrace = 5 * time.Second

	// registrationDelay is how much older than its transaction a record usually is at most. The client
	// stamps the record before adding the partition.
	registrationDelay = time.Second

	// startSkew is how far a coordinator's clock may be ahead when a transaction's start is
	// compared with the start of a stall.
	startSkew = 30 * time.Second
)

// evidence holds the inputs for classifying one partition's blocker.
type evidence struct {
	topic        string
	partition    *lag.Partition
	transactions *transactionIndex // nil if no coordinator was queried
	brokers      []lag.Broker      // of the cluster
	lso          lag.Offset        // as reported
	logStart     lag.OptionalInt[lag.Offset]
	at           time.Time     // of the offsets
	stalled      time.Duration // the partition's StalledFor
	sweep        uint64
	tracked      *blockerTracker // from earlier sweeps, or nil
}

// finding is the result of the verdict table for a single sweep.
type finding struct {
	verdict     lag.Verdict // empty if the partition is no longer stalled
	reason      lag.Reason
	suspect     lag.Verdict // proven if two consecutive lookups agree
	producer    *lag.Producer
	transaction *lag.Transaction
	startValid  bool      // the coordinator's start time belongs to this transaction
	continued   bool      // see Blocker.Continued
	ongoingAt   time.Time // of the lookup that found the verdict OngoingTransaction
}

// unknown returns a finding with the verdict Unknown.
func unknown(reason lag.Reason) finding { return finding{verdict: lag.Unknown, reason: reason} }

// outOfTime reports whether the sweep had no time to finish the lookup, which then contradicts no earlier one.
func (f finding) outOfTime() bool { return f.verdict == lag.Unknown && f.reason == lag.ReasonBudget }

// find returns the verdict that one sweep supports. The blocker is the producer whose open transaction
// starts at the lowest offset. The first matching row applies:
//
//	the LSO has moved                                                  no blocker
//	a request to the leader failed                                     Unknown
//	no open transaction starts at or below the LSO                     Completing
//	one starts below the LSO, which is above the log start             Unknown
//	no coordinator lists the producer ID                               Ownerless, once proven
//	Ongoing with this partition, but the open records predate it       Hanging, once proven
//	Ongoing with this partition                                        OngoingTransaction or Overdue
//	PrepareCommit or PrepareAbort, with this partition or none         Completing
//	Empty or complete, or the transaction lacks this partition         Hanging, once proven
//	anything else                                                      Unknown
//
// blockerTracker.updateProof has the proof.
func (e *evidence) find() finding {
	l := e.partition.Lookup
	if l.LastStableFailed == lag.ReasonNone && e.moved() {
		return finding{}
	}
	if l.ProducersRefused() {
		return e.findByPartition()
	}
	if l.ProducersFailed != lag.ReasonNone {
		return unknown(l.ProducersFailed)
	}
	if l.LastStableFailed != lag.ReasonNone {
		return unknown(l.LastStableFailed) // a single read does not prove a stall
	}
	first, hold := l.Holder(e.lso, e.logStart)
	switch hold {
	case lag.HeldByMarker:
		if f := e.findCompleted(); f.transaction != nil || !l.StartsUnreliable {
			return f
		}
		return unknown(lag.ReasonAPIMissing) // the transaction may be open
	case lag.HoldStale:
		return unknown(lag.ReasonStaleAnswer)
	}
	f := e.findOwner(first)
	f.producer = first
	if f.suspect != "" && l.LeadersDisputed() {
		f.reason, f.suspect = l.Confirmed, "" // the responding broker may no longer be the leader
	}
	return f
}

// moved reports whether the LSO changed between the sweep's two reads.
func (e *evidence) moved() bool {
	again := e.partition.Lookup.LastStable.Offset
	if start, known := e.logStart.Get(); known {
		again = max(again, start)
	}
	return again != e.lso
}

// findByPartition finds the probable blocker without DescribeProducers, so that its deadline is
// known. The verdict stays Unknown, because no coordinator lists a hanging transaction.
func (e *evidence) findByPartition() finding {
	f := unknown(e.partition.Lookup.ProducersFailed)
	if e.transactions == nil {
		return f
	}
	t := e.transactions.oldestOngoing(lag.TopicPartition{Topic: e.topic, Partition: e.partition.Number})
	if t == nil || t.Start.OrZero().After(e.at.Add(startSkew-e.stalled)) {
		return f // a transaction that began during the stall has not caused it
	}
	if b := e.tracked; b.identified() && !b.startedAt.Equal(t.Start.OrZero()) {
		return f // an earlier sweep has identified another blocker
	}
	f.transaction, f.startValid = t, true
	return f
}

// findCompleted handles an LSO that waits for a marker to replicate. It picks the
// oldest decided transaction that still lists this partition.
func (e *evidence) findCompleted() finding {
	f := finding{verdict: lag.Completing, reason: lag.ReasonNone}
	if e.transactions == nil {
		return f
	}
	several := false
	for _, t := range e.transactions.decided[lag.TopicPartition{Topic: e.topic, Partition: e.partition.Number}] {
		switch {
		case f.transaction == nil:
			f.transaction = t
		case t.ID == f.transaction.ID:
		default:
			several = true
			if t.StartedBefore(f.transaction) {
				f.transaction = t
			}
		}
	}
	switch {
	case several:
		f.reason = lag.ReasonAmbiguous
	case f.transaction == nil:
		f.reason = e.transactions.Uncovered
	}
	if f.transaction != nil {
		f.startValid = true
		f.producer = e.partition.Lookup.Producer(f.transaction.Described)
	}
	return f
}

// findOwner classifies the producer that holds the LSO by the coordinators' responses.
func (e *evidence) findOwner(holder *lag.Producer) finding {
	if e.transactions == nil {
		return unknown(lag.ReasonBudget)
	}
	t := e.transactions.byProducer[holder.ID]
	switch {
	case t != nil:
		return e.findState(t, holder)
	case e.transactions.Unseen != lag.ReasonNone:
		return unknown(e.transactions.Unseen)
	case e.transactions.Uncovered != lag.ReasonNone:
		return unknown(e.transactions.Uncovered)
	}
	f := unknown(lag.ReasonNotYetConfirmed)
	f.suspect = lag.Ownerless
	return f
}

// findState classifies a transaction by its state at the coordinator.
func (e *evidence) findState(t *lag.Transaction, holder *lag.Producer) finding {
	f := unknown(t.Undescribed)
	f.transaction = t
	if t.Undescribed != lag.ReasonNone {
		return f
	}
	tracks := t.Tracks(e.topic, e.partition.Number)
	openHere := t.State == lag.Ongoing && tracks
	unfinished := t.State == lag.Ongoing || t.State.Preparing()
	f.continued = openHere && e.predates(holder, t)
	switch {
	case t.Described != t.Producer:
		f.reason = lag.ReasonNotYetConfirmed // the transactional ID just got a new producer ID
	case openHere && !f.continued:
		f.verdict, f.reason, f.startValid, f.ongoingAt = lag.OngoingTransaction, lag.ReasonNone, true, e.at
	case t.State.Preparing() && tracks:
		f.verdict, f.reason, f.startValid = lag.Completing, lag.ReasonNone, !t.Empty()
	case !unfinished && !t.State.Ended():
		f.reason = lag.ReasonUnexpectedState
	case t.Displaced:
		f.reason = lag.ReasonCoordinatorUnavailable // a former coordinator's state proves nothing
	default:
		f.reason, f.suspect = lag.ReasonNotYetConfirmed, lag.Hanging
	}
	return f
}

// predates reports whether the holder's oldest open records have an earlier epoch than
// the live transaction t.
func (e *evidence) predates(holder *lag.Producer, t *lag.Transaction) bool {
	b := e.tracked
	seen := b != nil && b.isOf(*holder)
	switch {
	case seen && b.epoch < holder.Epoch:
		return true
	case t.Epoch <= holder.Epoch:
		return false
	case t.Epoch-holder.Epoch > 1:
		return true
	case seen && b.seemsToHang():
		return true // the coordinator had already lost track of these records
	}
	// A coordinator that fails to persist an abort is also one epoch ahead, with the
	// same transaction. Only the start time distinguishes the two.
	start, known := t.Start.Get()
	if !known {
		return false
	}
	if seen && !b.startedAt.IsZero() {
		return !start.Equal(b.startedAt)
	}
	withinTimeout := e.at.Before(start.Add(t.Timeout))
	beganAfterRecords := start.Sub(holder.LastTimestamp) > registrationDelay
	return withinTimeout && beganAfterRecords
}

// scanPeriod returns how often the coordinator checks for timed-out transactions.
func scanPeriod(t *lag.Transaction) time.Duration {
	if t.ScanPeriod.IsKnown() {
		return t.ScanPeriod.OrZero()
	}
	return defaultScanPeriod
}
