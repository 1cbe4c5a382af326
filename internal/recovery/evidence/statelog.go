package evidence

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	stateTopic = "__transaction_state"
	// stateBudget exceeds the default size of the active segment (100 MiB), which
	// is the part of the log that compaction leaves alone.
	stateBudget logread.Budget = 128 << 20
)

// search is one producer's part in a scan of __transaction_state.
type search struct {
	epoch int16  // the oldest epoch of interest
	id    string // the transactional ID, if known

	history history
	source  string // the partition that has the history
	err     error
}

// statePartition returns the partition of __transaction_state that stores an ID.
func statePartition(cluster *logread.Cluster, id string) (logread.TopicPartition, error) {
	all, err := cluster.Partitions(stateTopic)
	if err != nil {
		return logread.TopicPartition{}, err
	}
	return all[lag.Keeper(id, len(all))], nil
}

// readHistories completes the searches, which are keyed by producer ID. It scans each
// partition for all its producers at once. Producers without a transactional ID are
// then looked for in every partition.
func readHistories(ctx context.Context, cluster *logread.Cluster, searches map[int64]*search) {
	partitions, err := cluster.Partitions(stateTopic)
	if err != nil {
		for _, s := range searches {
			s.err = err
		}
		return
	}
	scanEach := func(belongs func(*search, logread.TopicPartition) bool) {
		for _, tp := range partitions {
			wanted := maps.Clone(searches)
			if maps.DeleteFunc(wanted, func(_ int64, s *search) bool { return !belongs(s, tp) }); len(wanted) == 0 {
				continue
			}
			err := scanStateLog(ctx, cluster, tp, wanted)
			for _, s := range wanted {
				if s.id != "" { // this is its partition
					s.source, s.err = tp.String(), err
				} else if err != nil {
					s.err = err
				}
			}
		}
	}
	scanEach(func(s *search, tp logread.TopicPartition) bool {
		return s.id != "" && lag.Keeper(s.id, len(partitions)) == tp.Number
	})
	scanEach(func(s *search, _ logread.TopicPartition) bool { return s.id == "" })
}

// scanStateLog reads a partition backward, until it has the start of every wanted epoch
// or reaches the read limit.
func scanStateLog(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, wanted map[int64]*search) error {
	log, err := cluster.Partition(ctx, tp)
	if err != nil {
		return err
	}
	left := maps.Clone(wanted)
	for b, err := range log.BatchesBefore(ctx, log.HighWatermark, new(stateBudget)) {
		if errors.Is(err, logread.ErrBudget) {
			break
		} else if err != nil {
			return err
		}
		if err := collect(b, left); err != nil {
			return fmt.Errorf("read %s: %w", log, err)
		}
		if len(left) == 0 {
			break
		}
	}
	for _, producer := range slices.Sorted(maps.Keys(wanted)) {
		h := wanted[producer].history
		if slices.Reverse(h); len(h) > 0 {
			if err := checkRetained(ctx, log, h[0].offset); err != nil {
				return err
			}
		}
	}
	return nil
}

// collect adds a batch's records to the searches, newest first. It removes the searches
// that it completes.
func collect(b *logread.Batch, searches map[int64]*search) error {
	records, err := b.Decode()
	if err != nil {
		return err
	}
	for _, r := range slices.Backward(records) {
		var key kmsg.TxnMetadataKey
		if key.ReadFrom(r.Key) != nil || key.Version != 0 || r.Value == nil {
			continue
		}
		v := kmsg.NewTxnMetadataValue()
		if v.ReadFrom(r.Value) != nil || v.Version < 0 || v.Version > 1 {
			return fmt.Errorf("the record at offset %d has an unsupported format", r.Offset)
		}
		for _, producer := range slices.Compact([]int64{v.ProducerID, v.PreviousProducerID}) {
			s := searches[producer]
			if s == nil || s.id != "" && s.id != key.TransactionalID {
				continue
			}
			record := stateRecord{
				offset: r.Offset, epoch: v.ProducerEpoch, state: v.State, updatedMs: v.LastUpdateTimestamp,
				version2: v.ClientTransactionVersion >= 2, rotated: producer != v.ProducerID,
			}
			for _, t := range v.Topics {
				for _, number := range t.Partitions {
					record.partitions = append(record.partitions, logread.TopicPartition{Topic: t.Topic, Number: number})
				}
			}
			if s.id, s.history = key.TransactionalID, append(s.history, record); record.precedes(s.epoch) {
				delete(searches, producer)
			}
		}
	}
	return nil
}

// checkRetained detects compaction during the scan. The cleaner removes a key's oldest
// records first, so a history is whole if its oldest record still exists.
func checkRetained(ctx context.Context, log *logread.Partition, offset int64) error {
	for b, err := range log.Batches(ctx, offset, offset+1, logread.Unlimited()) {
		if err != nil {
			return err
		}
		records, err := b.Decode()
		if err != nil || slices.ContainsFunc(records, func(r logread.Record) bool { return r.Offset == offset }) {
			return err
		}
	}
	return fmt.Errorf("%s was compacted during the read", log)
}
