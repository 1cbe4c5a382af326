package lag

import (
	"math"
	"slices"
	"time"
)

// Transactions holds the coordinators' responses for the producers in a sweep's
// Lookups.
type Transactions struct {
	// Found holds the transactions listed for those producer IDs, sorted by transactional
	// ID and coordinator. If a Lookup has ProducersRefused, it also holds all ongoing transactions.
	Found []Transaction

	// Uncovered is why the listing may be incomplete. ReasonNone requires a successful
	// ListTransactions from the leader of every partition of __transaction_state. If a
	// blocker's producer ID was not found, each leader must also show afterwards that it
	// has loaded its partition, in the leader epoch of Terms.
	Uncovered Reason

	// Unseen is why ACLs may hide transactional IDs. ReasonNone requires
	// DescribeTransactions to return "not found" for an unused ID in every class that the
	// cluster's ACLs distinguish. The probe runs only if a blocker's producer ID was not
	// found.
	Unseen Reason

	// Terms are the responding leaders of __transaction_state, by partition. They are set
	// if a proof needs them and both Uncovered and Unseen are ReasonNone.
	Terms []Term
}

// Term is a partition's leader and leader epoch. A coordinator neither loses nor reloads its state
// within a term.
type Term struct {
	Leader BrokerID
	Epoch  LeaderEpoch // −1 if the broker does not return it
}

// Transaction is a transactional ID as described by the coordinator that listed it.
type Transaction struct {
	ID          string
	Producer    ProducerID // from ListTransactions
	Coordinator BrokerID

	// Displaced means that, according to the sweep's Metadata, Coordinator does not lead
	// the ID's coordinator partition. It is either newly elected or stale. If Metadata
	// does not list __transaction_state, Displaced means that another broker lists or may
	// list the ID too.
	Displaced bool

	// Undescribed is why DescribeTransactions failed. Unless it is ReasonNone, the
	// following fields are empty.
	Undescribed Reason

	State TransactionState
	// Described is the producer ID from DescribeTransactions. It differs from Producer if
	// the ID changed between the two requests.
	Described ProducerID
	Epoch     ProducerEpoch
	Start     Optional[time.Time] // by the coordinator's clock
	Timeout   time.Duration
	// Topics are the transaction's partitions: all in Ongoing, the partitions without a marker in
	// Prepare*, and none otherwise. Kafka omits topics that the principal may not describe.
	Topics []TopicPartitions
	// ScanPeriod is how often the coordinator checks for timed-out transactions. It is
	// unknown if the broker configuration cannot be read.
	ScanPeriod OptionalInt[time.Duration]
}

// TopicPartitions names partitions of one topic.
type TopicPartitions struct {
	Topic      string
	Partitions []int32
}

// Partitions yields the partitions that the transaction includes.
func (t *Transaction) Partitions(yield func(TopicPartition) bool) {
	for _, topic := range t.Topics {
		for _, number := range topic.Partitions {
			if !yield(TopicPartition{Topic: topic.Topic, Partition: number}) {
				return
			}
		}
	}
}

// Tracks reports whether the coordinator will still write a marker to a partition, or
// may just have done so.
func (t *Transaction) Tracks(topic string, partition int32) bool {
	listed := slices.ContainsFunc(t.Topics, func(l TopicPartitions) bool {
		return l.Topic == topic && slices.Contains(l.Partitions, partition)
	})
	if t.State.Preparing() {
		return listed || t.Empty() // the coordinator removes each partition once it has its marker
	}
	return t.State == Ongoing && listed
}

// HasDeadline reports whether the coordinator will abort the transaction at a known time.
func (t *Transaction) HasDeadline() bool {
	return t.State == Ongoing && t.Start.known && t.Timeout != TwoPhaseTimeout
}

// Empty reports whether the transaction includes no partition.
func (t *Transaction) Empty() bool {
	return !slices.ContainsFunc(t.Topics, func(l TopicPartitions) bool { return len(l.Partitions) > 0 })
}

// StartedBefore orders transactions by start time, then by ID.
func (t *Transaction) StartedBefore(other *Transaction) bool {
	a, b := t.Start, other.Start
	switch {
	case a.known && b.known && !a.value.Equal(b.value):
		return a.value.Before(b.value)
	case a.known != b.known:
		return a.known
	}
	return t.ID < other.ID
}

// TopicPartition names a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// TwoPhaseTimeout marks a transaction that its coordinator never aborts (KIP-939).
const TwoPhaseTimeout = math.MaxInt32 * time.Millisecond

// TransactionState is Kafka's name for the state of a transaction.
type TransactionState string

// The transaction states that the tracker distinguishes.
const (
	Empty          TransactionState = "Empty"
	Ongoing        TransactionState = "Ongoing"
	PrepareCommit  TransactionState = "PrepareCommit"
	PrepareAbort   TransactionState = "PrepareAbort"
	CompleteCommit TransactionState = "CompleteCommit"
	CompleteAbort  TransactionState = "CompleteAbort"
)

// Preparing reports whether the outcome is decided and markers are being written.
func (s TransactionState) Preparing() bool { return s == PrepareCommit || s == PrepareAbort }

// Ended reports whether the coordinator has no open transaction.
func (s TransactionState) Ended() bool {
	return s == Empty || s == CompleteCommit || s == CompleteAbort
}
