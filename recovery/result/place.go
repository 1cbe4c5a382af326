package result

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// A Place says where records are, as far as that is known. It is empty for a failure that concerns no
// single partition.
type Place struct {
	Topic       string `json:"topic,omitempty"`
	Partition   *int32 `json:"partition,omitempty"`
	ProducerID  *int64 `json:"producer_id,omitempty"`
	StartOffset *int64 `json:"start_offset,omitempty"`
}

// In returns the place of any records in a partition.
func In(tp logread.TopicPartition) Place { return Place{Topic: tp.Topic, Partition: &tp.Number} }

// Of narrows a place to a producer.
func (p Place) Of(producer int64) Place {
	p.ProducerID = &producer
	return p
}

// At narrows a place to the transaction with a start offset.
func (p Place) At(start int64) Place {
	p.StartOffset = &start
	return p
}

// Includes reports whether another place is the same or narrower. A start offset implies its producer.
func (p Place) Includes(other Place) bool {
	switch {
	case p.Topic != other.Topic, !equal(p.Partition, other.Partition):
		return false
	case p.StartOffset != nil:
		return equal(p.StartOffset, other.StartOffset)
	}
	return p.ProducerID == nil || equal(p.ProducerID, other.ProducerID)
}

func equal[T comparable](a, b *T) bool { return a != nil && b != nil && *a == *b }

// String names the place in a sentence.
func (p Place) String() string {
	switch {
	case p.Partition == nil:
		return ""
	case p.StartOffset == nil:
		return fmt.Sprintf("%s-%d", p.Topic, *p.Partition)
	}
	return fmt.Sprintf("%s-%d at offset %d", p.Topic, *p.Partition, *p.StartOffset)
}
