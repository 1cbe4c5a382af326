package evidence

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/txnlog"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// A Transition is a record of the coordinators' log: the new state of a transactional ID.
type Transition struct {
	txnlog.Record
	Appended time.Time
	offset   int64
}

// Partitions returns the partitions of the transaction. A Complete record has none.
func (t Transition) Partitions() []logread.TopicPartition {
	var list []logread.TopicPartition
	for _, topic := range t.Topics {
		for _, number := range topic.Partitions {
			list = append(list, logread.TopicPartition{Topic: topic.Topic, Number: number})
		}
	}
	return list
}

// TransitionsIn yields the records of a partition of the coordinators' log, newest first. An error is the
// last element.
func TransitionsIn(ctx context.Context, log *logread.Partition, budget *logread.Budget) iter.Seq2[Transition, error] {
	return func(yield func(Transition, error) bool) {
		for b, err := range log.BatchesBefore(ctx, log.HighWatermark, budget) {
			if err != nil {
				yield(Transition{}, err)
				return
			}
			for t, err := range transitionsOf(b, slices.Backward) {
				if err != nil {
					yield(Transition{}, fmt.Errorf("read %s: %w", log, err))
					return
				}
				if !yield(t, nil) {
					return
				}
			}
		}
	}
}

// transitionsOf yields the records of a batch that hold a state. An error is the last element.
func transitionsOf(b *logread.Batch, inOrder func([]logread.Record) iter.Seq2[int, logread.Record]) iter.Seq2[Transition, error] {
	return func(yield func(Transition, error) bool) {
		records, err := b.Decode()
		if err != nil {
			yield(Transition{}, err)
			return
		}
		for _, r := range inOrder(records) {
			t := Transition{Appended: time.UnixMilli(r.TimestampMs), offset: r.Offset}
			if t.Decode(r.Key, r.Value) != nil || t.Version < 0 {
				yield(Transition{}, fmt.Errorf("the record at offset %d has an unsupported format", r.Offset))
				return
			}
			if t.HasState && t.TransactionalID != "" && !yield(t, nil) {
				return
			}
		}
	}
}
