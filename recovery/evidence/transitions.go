package evidence

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// A Transition is a record of the coordinators' log: the new state of a transactional ID.
type Transition struct {
	kmsg.TxnMetadataValue
	TransactionalID string
	Appended        time.Time
}

// Partitions returns the partitions of the transaction. A Complete record has none.
func (t Transition) Partitions() []logread.TopicPartition { return partitionsOf(t.Topics) }

// TransitionsIn yields the records of a partition of the coordinators' log, newest first. An error is the
// last element.
func TransitionsIn(ctx context.Context, log *logread.Partition, budget *logread.Budget) iter.Seq2[Transition, error] {
	return func(yield func(Transition, error) bool) {
		for b, err := range log.BatchesBefore(ctx, log.HighWatermark, budget) {
			if err != nil {
				yield(Transition{}, err)
				return
			}
			records, err := b.Decode()
			if err != nil {
				yield(Transition{}, fmt.Errorf("read %s: %w", log, err))
				return
			}
			for _, r := range slices.Backward(records) {
				id, state, err := parseState(r)
				if err != nil {
					yield(Transition{}, fmt.Errorf("read %s: %w", log, err))
					return
				}
				if id != "" && !yield(Transition{state, id, time.UnixMilli(r.TimestampMs)}, nil) {
					return
				}
			}
		}
	}
}
