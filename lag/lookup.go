package lag

import (
	"slices"
	"time"
)

// ProducerID identifies a producer in record batches.
type ProducerID int64

// ProducerEpoch is the epoch of a producer ID. DescribeProducers returns it as 32 bits.
type ProducerEpoch int32

// CoordinatorEpoch is the epoch of the coordinator that wrote a producer's last marker
// to a partition.
type CoordinatorEpoch int32

// Lookup holds what a sweep read about a stalled partition. The fields are read in
// order, with Transactions between Producers and LastStable
// (docs/concepts/blocking-transactions.md).
type Lookup struct {
	// Producers come from the broker that served this sweep's ListOffsets. They include every producer
	// with an open transaction and, up to the collector's limit, the producers of WantedProducers. They
	// are valid if ProducersFailed is ReasonNone.
	Producers       []Producer
	ProducersFailed Reason

	// Remembered means that Producers has only the holder of the LSO, as an earlier sweep
	// described it at the same LSO and leader epoch.
	Remembered bool

	// StartsUnreliable reports that the broker may omit or truncate the start offset of
	// an open transaction.
	StartsUnreliable bool

	// LastStable is a second read of the LSO, from the same leader in the same epoch. It
	// is valid if LastStableFailed is ReasonNone.
	LastStable       Reading
	LastStableFailed Reason

	// Confirmed is the result of checking the partition's leader and the coordinator
	// against all brokers. It is empty unless Tracker.WantConfirmations requested the
	// check.
	//
	//   - ReasonNone: a majority agreed and no broker had a newer leader epoch.
	//   - ReasonLeaderChanged, ReasonCoordinatorUnavailable: a broker had a newer epoch.
	//   - ReasonNotYetConfirmed: too few brokers responded.
	Confirmed Reason
}

// ProducersRefused reports whether an ACL or the broker's version rules out DescribeProducers. Only
// the coordinators can then say which transactions are open in the partition.
func (l *Lookup) ProducersRefused() bool {
	return l.ProducersFailed == ReasonNoReadOnTopic || l.ProducersFailed == ReasonAPIMissing
}

// leadersDisputed reports whether a broker knows a newer leader of the partition or of its coordinator.
func (l *Lookup) leadersDisputed() bool {
	switch l.Confirmed {
	case "", ReasonNone, ReasonNotYetConfirmed:
		return false
	}
	return true
}

// Producer is one producer of a partition, as DescribeProducers describes it.
type Producer struct {
	ID               ProducerID
	Epoch            ProducerEpoch
	CoordinatorEpoch CoordinatorEpoch // −1 before the producer's first marker

	// LastTimestamp is the timestamp of its last marker or record, or zero. Record
	// timestamps come from the client.
	LastTimestamp time.Time

	// Start is the first offset of the producer's open transaction; unknown if no transaction is open.
	Start Optional[Offset]
}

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

// transactionIndex finds a sweep's transactions in constant time.
type transactionIndex struct {
	*Transactions
	byProducer map[ProducerID]*Transaction
	decided    map[topicPartition][]*Transaction // by the partitions that lack their marker
	oldest     map[topicPartition]*Transaction   // nil until oldestOngoing needs the index
}

// indexOf returns the index of some transactions, or nil for nil.
func indexOf(all *Transactions) *transactionIndex {
	if all == nil {
		return nil
	}
	index := &transactionIndex{
		Transactions: all,
		byProducer:   make(map[ProducerID]*Transaction, len(all.Found)),
		decided:      make(map[topicPartition][]*Transaction),
	}
	for i := range all.Found {
		t := &all.Found[i]
		if t.authority() > index.byProducer[t.Producer].authority() {
			index.byProducer[t.Producer] = t
		}
		if t.Undescribed != ReasonNone || !t.State.preparing() {
			continue
		}
		for key := range t.partitions {
			index.decided[key] = append(index.decided[key], t)
		}
	}
	return index
}

// oldestOngoing returns the oldest ongoing transaction that includes a partition, or nil.
func (index *transactionIndex) oldestOngoing(partition topicPartition) *Transaction {
	if index.oldest != nil {
		return index.oldest[partition]
	}
	index.oldest = make(map[topicPartition]*Transaction)
	for _, t := range index.byProducer {
		if t.State != Ongoing || !t.Start.known {
			continue
		}
		for key := range t.partitions {
			if other := index.oldest[key]; other == nil || t.startedBefore(other) {
				index.oldest[key] = t
			}
		}
	}
	return index.oldest[partition]
}

// authority ranks the listings of one producer ID. A former coordinator may still list the ID, so a
// described transaction takes precedence, and among described transactions the listing from the
// current coordinator.
func (t *Transaction) authority() int {
	switch {
	case t == nil:
		return 0
	case t.Undescribed != ReasonNone:
		return 1
	case t.Displaced:
		return 2
	}
	return 3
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
	ScanPeriod Optional[time.Duration]
}

// TopicPartitions names partitions of one topic.
type TopicPartitions struct {
	Topic      string
	Partitions []int32
}

// partitions yields the partitions that the transaction includes.
func (t *Transaction) partitions(yield func(topicPartition) bool) {
	for _, topic := range t.Topics {
		for _, number := range topic.Partitions {
			if !yield(topicPartition{topic.Topic, number}) {
				return
			}
		}
	}
}

// lists reports whether the transaction includes a partition.
func (t *Transaction) lists(topic string, partition int32) bool {
	return slices.ContainsFunc(t.Topics, func(l TopicPartitions) bool {
		return l.Topic == topic && slices.Contains(l.Partitions, partition)
	})
}

// Tracks reports whether the coordinator will still write a marker to a partition, or
// may just have done so.
func (t *Transaction) Tracks(topic string, partition int32) bool {
	listed := t.lists(topic, partition)
	if t.State.preparing() {
		return listed || t.empty() // the coordinator removes each partition once it has its marker
	}
	return t.State == Ongoing && listed
}

// hasDeadline reports whether the coordinator will abort the transaction at a known time.
func (t *Transaction) hasDeadline() bool {
	return t.State == Ongoing && t.Start.known && t.Timeout != twoPhaseTimeout
}

// empty reports whether the transaction includes no partition.
func (t *Transaction) empty() bool {
	return !slices.ContainsFunc(t.Topics, func(l TopicPartitions) bool { return len(l.Partitions) > 0 })
}

// Pinned returns the LSO and log start offset as a view reports them, and whether LSO <
// HWM. known is false if the offsets are missing or inconsistent.
func (p *Partition) Pinned() (lso Offset, logStart Optional[Offset], below, known bool) {
	var v PartitionView
	v.setOffsets(p)
	lso, known = v.LastStable.Get()
	return lso, v.LogStart, known && lso < v.HighWatermark.value, known
}

// WantedProducers returns the producer IDs to look up at the coordinators. If a producer holds the
// LSO, it returns that ID and true. If an unreplicated marker holds the LSO, it returns the producers
// without an open transaction and false.
func (p *Partition) WantedProducers() (ids []ProducerID, holder bool) {
	if p.Lookup == nil || p.Lookup.ProducersFailed != ReasonNone {
		return nil, false
	}
	lso, logStart, _, _ := p.Pinned()
	first, hold := p.Lookup.holder(lso, logStart)
	switch hold {
	case heldByProducer:
		return []ProducerID{first.ID}, true
	case heldByMarker:
		for i := range p.Lookup.Producers {
			if q := &p.Lookup.Producers[i]; !q.Start.known {
				ids = append(ids, q.ID)
			}
		}
	}
	return ids, false
}

// holdKind is the cause of a stalled LSO according to DescribeProducers.
type holdKind int

const (
	// heldByMarker: no transaction is open at the LSO, so it waits for a marker to
	// replicate.
	heldByMarker holdKind = iota
	// heldByProducer: the open transaction with the lowest start offset holds the LSO.
	heldByProducer
	// holdStale: the response does not match the offsets.
	holdStale
)

// holder returns the producer with the lowest open start offset, or nil, and the cause
// of the stall. A start offset below the LSO is valid only if retention or
// DeleteRecords moved the LSO to the log start offset.
func (l *Lookup) holder(lso Offset, logStart Optional[Offset]) (*Producer, holdKind) {
	var first *Producer
	for i := range l.Producers {
		p := &l.Producers[i]
		if !p.Start.known {
			continue // no open transaction
		}
		if first == nil || p.Start.value < first.Start.value {
			first = p
		}
	}
	switch {
	case first == nil || first.Start.value > lso:
		return first, heldByMarker
	case first.Start.value == lso || logStart == Known(lso):
		return first, heldByProducer
	default:
		return first, holdStale
	}
}

// producer returns a producer by ID, or nil.
func (l *Lookup) producer(id ProducerID) *Producer {
	for i := range l.Producers {
		if l.Producers[i].ID == id {
			return &l.Producers[i]
		}
	}
	return nil
}

// openStarts returns the start offsets of the open transactions, ascending. It is not nil.
func (l *Lookup) openStarts() []Offset {
	starts := make([]Offset, 0, 1)
	for i := range l.Producers {
		if start, open := l.Producers[i].Start.Get(); open {
			starts = append(starts, start)
		}
	}
	slices.Sort(starts)
	return starts
}

// startedBefore orders transactions by start time, then by ID.
func (t *Transaction) startedBefore(other *Transaction) bool {
	a, b := t.Start, other.Start
	switch {
	case a.known && b.known && !a.value.Equal(b.value):
		return a.value.Before(b.value)
	case a.known != b.known:
		return a.known
	}
	return t.ID < other.ID
}

// topicPartition names a partition.
type topicPartition struct {
	topic     string
	partition int32
}
