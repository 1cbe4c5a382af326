package lag

import "time"

// Blocker is the transaction that holds a partition's last stable offset
// (docs/concepts/blocking-transactions.md).
type Blocker struct {
	Verdict Verdict
	Reason  Reason

	// TransactionalID is empty if unknown. An Unknown verdict keeps the ID found earlier
	// for the same producer ID and start offset. Without DescribeProducers, it has the ID of
	// the oldest ongoing transaction in the partition, although an older hang may hold the LSO.
	TransactionalID string
	// State is the state that the coordinator returned in this sweep, if any. If a slow leader had time
	// only for a lookup in the previous sweep, and only for offsets in this one, it is from that lookup.
	State TransactionState
	// Coordinator is the broker that listed the transactional ID, or NoBroker. An Unknown
	// verdict keeps the previous coordinator while it is in the cluster.
	Coordinator BrokerID

	// Topics are the partitions that the coordinator listed with State.
	Topics []TopicPartitions

	// Continued reports that the ID's live transaction includes the partition, although the oldest open
	// records belong to an earlier transaction. The live transaction's marker will end those records too.
	Continued bool

	// Producer is the transaction's producer, from DescribeProducers.
	Producer Optional[Producer]

	// OpenTransactions counts the producers with an open transaction in the partition. It is
	// known only in the sweeps that describe the partition's producers.
	OpenTransactions OptionalInt[Count]
	// OpenStarts are their start offsets, ascending. It is nil if OpenTransactions is unknown.
	OpenStarts []Offset

	// Age is how long the transaction has been open, or a lower bound. It is at least the
	// partition's StalledFor.
	Age       time.Duration
	AgeSource AgeSource

	// Deadline is when the coordinator may abort the transaction. It is known for the
	// verdicts OngoingTransaction and Overdue, and for Unknown without DescribeProducers. It is at
	// most Timeout after the first sweep that found the transaction, even if the coordinator's
	// clock is ahead.
	Deadline Optional[time.Time]
	// Timeout is the producer's transaction.timeout.ms. It is known with Deadline.
	Timeout OptionalInt[time.Duration]

	// Groups are the groups that wait for the transaction at the LSO, sorted. For a
	// partition of __consumer_offsets they are the groups stored in it, which wait if
	// they have offsets in the transaction.
	Groups []string

	// Evidence is what is known about the outcome of the open records. A sweep leaves the field nil; the
	// exporter sets the field after reading the logs on a hang, or on a live transaction that can cover one.
	Evidence *Evidence
}

// Evidence is what is known about the records that a hanging transaction left open in one partition.
// They can belong to several transactions, because a producer's next transaction in the partition
// merges with the open transaction. The zero value means that nothing is known.
type Evidence struct {
	// Committed and Aborted report whether some open records are proven to have
	// that outcome.
	Committed, Aborted bool
	// Incomplete reports whether some open records have no known outcome.
	Incomplete bool
	// Reason says why, if Incomplete is set.
	Reason OutcomeReason
	// Facts are the supporting observations, as sentences.
	Facts []string
	// Suspect reports that a committed transaction appears to have lost its marker
	// here. It justifies a warning, but proves nothing.
	Suspect bool
	// Boundary is the probable last offset of that transaction, if later records follow.
	Boundary OptionalInt[Offset]
	// Behind lists the partition's other transactions that have lost a marker, oldest first.
	Behind []Hang
	// Elsewhere lists the committed records that the same live transaction covers in other partitions.
	Elsewhere []Covered
	// TopicCompacted means that compaction can delete the records as soon as they are aborted.
	TopicCompacted bool
}

// Covered is the open records of a live transaction that begin, or appear to begin, in a committed one.
type Covered struct {
	Topic     string
	Partition int32
	Producer  ProducerID
	Start     Offset
}

// Hang is a transaction that will hold the LSO once the earlier transactions have ended. It hangs, or it is
// live and covers committed records.
type Hang struct {
	Blocker  *Blocker
	Evidence Evidence
}

// PendingEvidence returns the evidence on a live transaction that the exporter is about to read.
func PendingEvidence() Evidence { return Evidence{Incomplete: true, Reason: OutcomeNotRead} }

// Pending reports whether the evidence is PendingEvidence. Every read leaves a fact.
func (e Evidence) Pending() bool { return e.Reason == OutcomeNotRead && len(e.Facts) == 0 }

// Merged reports whether committed and aborted transactions are open together.
// No single marker is correct for them.
func (e Evidence) Merged() bool { return e.Committed && e.Aborted }

// Outcome returns the outcome that all open records share.
func (e Evidence) Outcome() Outcome {
	switch {
	case e.Incomplete || e.Committed == e.Aborted:
		return OutcomeUnknown
	case e.Committed:
		return OutcomeCommitted
	}
	return OutcomeAborted
}

// Summary returns the outcome that all open records share, or OutcomeMerged.
func (e Evidence) Summary() Outcome {
	if e.Merged() {
		return OutcomeMerged
	}
	return e.Outcome()
}

// Outcome returns the summary of the blocker's evidence, and why it is unknown.
func (b *Blocker) Outcome() (Outcome, OutcomeReason) {
	switch {
	case b.Evidence == nil:
		return OutcomeUnknown, OutcomeNotRead
	case b.Evidence.Summary() == OutcomeUnknown:
		return OutcomeUnknown, b.Evidence.Reason
	}
	return b.Evidence.Summary(), OutcomeKnown
}

// AgeSource is where a Blocker's age comes from.
type AgeSource string

// The age sources, most reliable first.
const (
	// AgeByCoordinator: the coordinator's start timestamp.
	AgeByCoordinator AgeSource = "coordinator"
	// AgeByProducer: the client-supplied timestamp of the producer's last record.
	AgeByProducer AgeSource = "producer_timestamp"
	// AgeByObservation: the time at which this exporter first saw the transaction.
	AgeByObservation AgeSource = "observed"
)
