package share

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// AckType is an acknowledgement type, numbered as in Kafka.
type AckType int8

// The types of acknowledgements.
const (
	Gap     AckType = 0 // there is no record
	Accept  AckType = 1
	Release AckType = 2
	Reject  AckType = 3
	Renew   AckType = 4 // the member needs more time
)

// becomes returns the state of a record after an acknowledgement.
func (t AckType) becomes() RecordState {
	switch t {
	case Accept:
		return Acknowledged
	case Release:
		return Available
	}
	return Archived
}

// AckBatch acknowledges a range of records, with one type per record or one for
// all.
type AckBatch struct {
	First, Last kafka.Offset
	Types       []AckType
}

func (b AckBatch) typeOf(o kafka.Offset) AckType {
	if len(b.Types) == 1 {
		return b.Types[0]
	}
	return b.Types[o-b.First]
}

// Ack acknowledges records of one partition.
type Ack struct {
	TopicID   kafka.TopicID
	Partition int32
	Batches   []AckBatch
}

// AckRules determine which acknowledgement types a request may use.
type AckRules struct {
	// KnowsRenew is set if the request's version supports Renew. Renews is set if
	// the request declares that it uses it.
	KnowsRenew, Renews bool
}

// valid reports whether the batches are well-formed, regardless of the
// in-flight records.
func (r AckRules) valid(batches []AckBatch) bool {
	most := Reject
	if r.KnowsRenew {
		most = Renew
	}
	last := kafka.NoOffset
	for _, b := range batches {
		n := kafka.Offset(len(b.Types))
		switch {
		case b.First > b.Last, b.First < last, n == 0, n > 1 && b.Last-b.First != n-1:
			return false
		case slices.ContainsFunc(b.Types, func(t AckType) bool { return t < Gap || t > most || t == Renew && !r.Renews }):
			return false
		}
		last = b.Last
	}
	return true
}

// acknowledge applies a member's acknowledgements atomically. It returns
// INVALID_RECORD_STATE for a record that the member has not acquired, and
// INVALID_REQUEST for one that is not in flight.
func (p *partition) acknowledge(member string, batches []AckBatch) error {
	said := make(map[kafka.Offset]AckType)
	for _, b := range batches {
		if b.Last < p.start {
			continue // already complete
		}
		if err := p.checkBatch(b); err != nil {
			return err
		}
		for o := max(b.First, p.start); o <= b.Last; o++ {
			if _, twice := said[o]; twice {
				return refuse(kafka.ErrInvalidRecordState, "The record state is invalid. The acknowledgement of delivery could not be completed.")
			}
			if err := p.checkRecord(member, o, b.typeOf(o)); err != nil {
				return err
			}
			said[o] = b.typeOf(o)
		}
	}
	return p.apply(said)
}

func (p *partition) checkBatch(b AckBatch) error {
	switch {
	case len(p.inFlight) == 0:
		return refuse(kafka.ErrInvalidRecordState, "Batch record not found. The request batch offsets are not found in the cache.")
	case b.First >= p.next():
		return refuse(kafka.ErrInvalidRequest, "Batch record not found. The first offset in request is past acquired records.")
	case b.Last >= p.next():
		return refuse(kafka.ErrInvalidRequest, "Batch record not found. The last offset in request is past acquired records.")
	}
	return nil
}

func (p *partition) checkRecord(member string, o kafka.Offset, t AckType) error {
	switch d := p.at(o); {
	case d.State != Acquired:
		return refuse(kafka.ErrInvalidRecordState, "The batch cannot be acknowledged. The batch is not in the acquired state.")
	case d.member != member:
		return refuse(kafka.ErrInvalidRecordState, "Member is not the owner of batch record")
	case t == Renew && !p.settings().Renew:
		return refuse(kafka.ErrInvalidRecordState, "Renewing acquisition locks is not enabled for the group.")
	}
	return nil
}

// apply applies validated acknowledgements.
func (p *partition) apply(said map[kafka.Offset]AckType) error {
	renewed := new(lock)
	var changed []kafka.Offset
	for o, t := range said {
		d := p.at(o)
		if t == Renew {
			d.lock = renewed
			continue
		}
		p.settle(d, t.becomes())
		changed = append(changed, o)
	}
	if len(said) > len(changed) {
		renewed.timer = p.clk.After(p.settings().LockDuration, func() { p.expire(renewed) })
	}
	return p.save(changed)
}
