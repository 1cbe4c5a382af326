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

// Lookup holds what a sweep read about a stalled partition. DescribeProducers gets the open transactions
// from the leader. ListTransactions, sent to all brokers, finds the producer's transactional ID, and
// DescribeTransactions gets its state from the coordinator. Finally, the LSO is read again. Without this
// order, a transaction that ends during the lookup would appear to hang.
type Lookup struct {
	// Producers come from the broker that served this sweep's ListOffsets. They include every producer
	// with an open transaction and, up to the collector's limit, the producers of WantedProducers. They
	// are valid if ProducersFailed is ReasonNone.
	Producers       []Producer
	ProducersFailed Reason

	// Remembered means that Producers has only the holder of the LSO, as an earlier sweep
	// described it at the same LSO and leader epoch.
	Remembered bool
	// HeldAt is that LSO, if this sweep had no time for the partition's offsets. A slow leader may have no
	// time for both those and a lookup. The second read of the LSO then shows whether the stall continues.
	HeldAt OptionalInt[Offset]

	// StartsUnreliable reports that the broker may omit or truncate the start offset of
	// an open transaction.
	StartsUnreliable bool

	// LastStable is a second read of the LSO, from the same leader in the same epoch. It
	// is valid if LastStableFailed is ReasonNone.
	LastStable       Reading
	LastStableFailed Reason

	// Confirmed is the result of checking the partition's leader and the coordinator
	// against all brokers. It is empty unless a WantedConfirmation requested the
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
	return l.ProducersFailed == ReasonNoReadOnTopic || l.ProducersFailed == ReasonReadWithheld || l.ProducersFailed == ReasonAPIMissing
}

// LeadersDisputed reports whether a broker knows a newer leader of the partition or of its coordinator.
func (l *Lookup) LeadersDisputed() bool {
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
	Start OptionalInt[Offset]
}

// Pinned returns the LSO and log start offset as a view reports them, and whether LSO <
// HWM. known is false if the offsets are missing or inconsistent.
func (p *Partition) Pinned() (lso Offset, logStart OptionalInt[Offset], below, known bool) {
	var v PartitionView
	v.SetOffsets(p)
	lso, known = v.LastStable.Get()
	return lso, v.LogStart, known && lso < v.HighWatermark.OrZero(), known
}

// LookedUpAt returns the LSO and log start offset that the partition's Lookup refers to, and whether LSO < HWM.
func (p *Partition) LookedUpAt() (lso Offset, logStart OptionalInt[Offset], below bool) {
	if held, recalled := p.Lookup.HeldAt.Get(); recalled {
		return held, p.Lookup.HeldAt, true // the holder can start below this LSO, if that was the log start offset
	}
	lso, logStart, below, _ = p.Pinned()
	return lso, logStart, below
}

// WantedProducers returns the producer IDs to look up at the coordinators. If a producer holds the
// LSO, it returns that ID and true. If an unreplicated marker holds the LSO, it returns the producers
// without an open transaction and false.
func (p *Partition) WantedProducers() (ids []ProducerID, holder bool) {
	if p.Lookup == nil || p.Lookup.ProducersFailed != ReasonNone {
		return nil, false
	}
	lso, logStart, _ := p.LookedUpAt()
	first, hold := p.Lookup.Holder(lso, logStart)
	switch hold {
	case HeldByProducer:
		return []ProducerID{first.ID}, true
	case HeldByMarker:
		for i := range p.Lookup.Producers {
			if q := &p.Lookup.Producers[i]; !q.Start.IsKnown() {
				ids = append(ids, q.ID)
			}
		}
	}
	return ids, false
}

// HoldKind is the cause of a stalled LSO according to DescribeProducers.
type HoldKind int

const (
	// HeldByMarker: no transaction is open at the LSO, so it waits for a marker to
	// replicate.
	HeldByMarker HoldKind = iota
	// HeldByProducer: the open transaction with the lowest start offset holds the LSO.
	HeldByProducer
	// HoldStale: the response does not match the offsets.
	HoldStale
)

// Holder returns the producer with the lowest open start offset, or nil, and the cause
// of the stall. A start offset below the LSO is valid only if retention or
// DeleteRecords moved the LSO to the log start offset.
func (l *Lookup) Holder(lso Offset, logStart OptionalInt[Offset]) (*Producer, HoldKind) {
	var first *Producer
	for i := range l.Producers {
		p := &l.Producers[i]
		if !p.Start.IsKnown() {
			continue // no open transaction
		}
		if first == nil || p.Start.OrZero() < first.Start.OrZero() {
			first = p
		}
	}
	switch {
	case first == nil || first.Start.OrZero() > lso:
		return first, HeldByMarker
	case first.Start.OrZero() == lso || logStart == KnownInt(lso):
		return first, HeldByProducer
	default:
		return first, HoldStale
	}
}

// Producer returns a producer by ID, or nil.
func (l *Lookup) Producer(id ProducerID) *Producer {
	for i := range l.Producers {
		if l.Producers[i].ID == id {
			return &l.Producers[i]
		}
	}
	return nil
}

// OpenStarts returns the start offsets of the open transactions, ascending. It is not nil.
func (l *Lookup) OpenStarts() []Offset {
	starts := make([]Offset, 0, 1)
	for i := range l.Producers {
		if start, open := l.Producers[i].Start.Get(); open {
			starts = append(starts, start)
		}
	}
	slices.Sort(starts)
	return starts
}
