package evidence

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	stateTopic = "__transaction_state"
	// stateBudget exceeds the default size of the active segment (100 MiB), which
	// is the part of the log that compaction leaves alone.
	stateBudget logread.Budget = 128 << 20
)

// stateQuery selects a producer's records in __transaction_state.
type stateQuery struct {
	id        string
	producer  int64
	epoch     int16 // the oldest epoch of interest
	partition *logread.Partition
}

// read scans the ID's coordinator partition backward, until the start of the
// epoch or the read limit. It also returns that partition's name.
func (q stateQuery) read(ctx context.Context, cluster *logread.Cluster) (history, string, error) {
	count, err := cluster.PartitionCount(stateTopic)
	if err != nil {
		return nil, "", err
	}
	log, err := cluster.Partition(ctx, stateTopic, lag.Keeper(q.id, count))
	if err != nil {
		return nil, "", err
	}
	var h history
	budget := stateBudget
	for b, err := range log.BatchesBefore(ctx, log.HighWatermark, &budget) {
		if errors.Is(err, logread.ErrBudget) {
			break
		} else if err != nil {
			return nil, "", err
		}
		records, err := q.decode(b)
		if err != nil {
			return nil, "", fmt.Errorf("read %s: %w", log, err)
		}
		for _, r := range slices.Backward(records) {
			h = append(h, r)
		}
		if records.covers(q.epoch) {
			break
		}
	}
	slices.Reverse(h)
	return h, log.String(), q.checkNoGap(ctx, log, h)
}

// checkNoGap detects compaction during the scan. The cleaner removes a key's
// oldest records first, so the history is whole if its oldest record still exists.
func (q stateQuery) checkNoGap(ctx context.Context, log *logread.Partition, h history) error {
	if len(h) == 0 {
		return nil
	}
	budget := stateBudget
	for b, err := range log.Batches(ctx, h[0].offset, h[0].offset+1, &budget) {
		if err != nil {
			return err
		}
		if records, err := q.decode(b); err != nil || slices.Contains(records, h[0]) {
			return err
		}
	}
	return fmt.Errorf("%s was compacted during the read", log)
}

// decode returns the producer's records in a batch.
func (q stateQuery) decode(b *logread.Batch) (history, error) {
	records, err := b.Decode()
	if err != nil {
		return nil, err
	}
	var h history
	for _, r := range records {
		var key kmsg.TxnMetadataKey
		if key.ReadFrom(r.Key) != nil || key.Version != 0 || key.TransactionalID != q.id || r.Value == nil {
			continue
		}
		var v kmsg.TxnMetadataValue
		if v.ReadFrom(r.Value) != nil || v.Version < 0 || v.Version > 1 {
			return nil, fmt.Errorf("the record at offset %d has an unsupported format", r.Offset)
		}
		if v.ProducerID != q.producer {
			continue
		}
		h = append(h, stateRecord{
			offset: r.Offset, epoch: v.ProducerEpoch, state: v.State, updatedMs: v.LastUpdateTimestamp,
			version2: v.ClientTransactionVersion >= 2,
			includes: slices.ContainsFunc(v.Topics, func(t kmsg.TxnMetadataValueTopic) bool {
				return t.Topic == q.partition.Topic && slices.Contains(t.Partitions, q.partition.Number)
			}),
		})
	}
	return h, nil
}
