package evidence

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// StateTopic is the coordinators' log.
const StateTopic = "__transaction_state"

// search is one producer's part in a scan of __transaction_state.
type search struct {
	oldest, latest int16  // the epochs of interest
	sinceMs        int64  // transactions that completed before this time do not matter
	id             string // the transactional ID, if known

	history history
	source  string // the partition that has the history
	err     error  // with logread.ErrBudget, the history is valid but short
}

// accepts reports whether a transactional ID can be the producer's.
func (s *search) accepts(id string) bool { return s.id == "" || s.id == id }

// add records the next older state, and reports whether older ones matter.
func (s *search) add(r proof.State) (more bool) {
	if r.State == kmsg.TransactionStateOngoing && int32(r.ProducerEpoch) > int32(s.latest)+1 {
		s.history = s.history[:0] // no later transaction shares an epoch with the records or their marker
	}
	s.history = append(s.history, r)
	tooOld := isComplete(r) && r.AppendedMs < s.sinceMs
	return !precedes(r, s.oldest) && !tooOld
}

// statePartition returns the partition of __transaction_state that stores an ID.
func statePartition(cluster *logread.Cluster, id string) (logread.TopicPartition, error) {
	all, err := cluster.Partitions(StateTopic)
	if err != nil {
		return logread.TopicPartition{}, err
	}
	return all[lag.CoordinatorPartition(id, len(all))], nil
}

// readHistories completes the searches, which are keyed by producer ID. It scans each
// partition for all its producers at once. Producers without a transactional ID are
// then looked for in every partition.
func readHistories(ctx context.Context, cluster *logread.Cluster, searches map[int64]*search, limits Limits) {
	partitions, err := cluster.Partitions(StateTopic)
	if err != nil {
		for _, s := range searches {
			s.err = err
		}
		return
	}
	scanEach := func(belongs func(*search, logread.TopicPartition) bool) {
		for _, tp := range partitions {
			wanted := maps.Clone(searches)
			maps.DeleteFunc(wanted, func(_ int64, s *search) bool { return !belongs(s, tp) })
			if len(wanted) == 0 {
				continue
			}
			unfinished, err := scanStateLog(ctx, cluster, tp, wanted, limits)
			for producer, s := range wanted {
				if s.id != "" { // this is its partition
					s.source, s.err = tp.String(), nil
				}
				if unfinished[producer] != nil && err != nil {
					s.err = err
				}
			}
		}
	}
	scanEach(func(s *search, tp logread.TopicPartition) bool {
		return s.id != "" && lag.CoordinatorPartition(s.id, len(partitions)) == tp.Number
	})
	scanEach(func(s *search, _ logread.TopicPartition) bool { return s.id == "" })
}

// scanStateLog reads a partition backward, until it has the start of every wanted history.
// The error applies to the unfinished searches.
func scanStateLog(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, wanted map[int64]*search, limits Limits) (unfinished map[int64]*search, err error) {
	log, err := cluster.Partition(ctx, tp)
	if err != nil {
		return wanted, err
	}
	scan := stateScan{left: maps.Clone(wanted)}
	stopped := scan.run(ctx, log, limits)
	err = stopped
	if errors.Is(err, logread.ErrBudget) {
		err = nil
	}
	for _, producer := range slices.Sorted(maps.Keys(wanted)) {
		h := wanted[producer].history
		slices.Reverse(h)
		if len(h) > 0 && err == nil {
			err = checkRetained(ctx, log, h[0].Offset)
		}
	}
	if err == nil {
		return scan.left, stopped
	}
	for _, s := range wanted {
		s.history = nil
	}
	return wanted, err
}

// stateScan distributes the records of one partition among searches, newest first.
type stateScan struct {
	left   map[int64]*search // the searches that need older records
	states int               // the records in all histories
}

func (c *stateScan) run(ctx context.Context, log *logread.Partition, limits Limits) error {
	for b, err := range log.BatchesBefore(ctx, log.HighWatermark, limits.Budget()) {
		if err != nil {
			return err
		}
		if limits.States > 0 && c.states >= limits.States {
			return fmt.Errorf("read %s: %w", log, logread.ErrBudget)
		}
		if err := c.collect(b); err != nil {
			return fmt.Errorf("read %s: %w", log, err)
		}
		if len(c.left) == 0 {
			break
		}
	}
	return nil
}

func (c *stateScan) collect(b *logread.Batch) error {
	for t, err := range transitionsOf(b, slices.Backward) {
		if err != nil {
			return err
		}
		for _, producer := range slices.Compact([]int64{t.ProducerID, t.PreviousProducerID}) {
			s := c.left[producer]
			if s == nil || !s.accepts(t.TransactionalID) {
				continue
			}
			s.id = t.TransactionalID
			before := len(s.history)
			more := s.add(proof.State{
				Offset: t.offset, CoordinatorEpoch: b.PartitionLeaderEpoch, ProducerEpoch: t.ProducerEpoch, State: t.State,
				UpdatedMs: t.LastUpdateTimestamp, AppendedMs: t.Appended.UnixMilli(),
				Version2: t.ClientTransactionVersion >= 2, Rotated: producer != t.ProducerID, Partitions: s.partitions(t),
			})
			c.states += len(s.history) - before
			if !more {
				delete(c.left, producer)
			}
		}
	}
	return nil
}

// partitions returns a record's partitions. A producer's transactions mostly have the same
// ones, so its recent records share their list.
func (s *search) partitions(t Transition) []logread.TopicPartition {
	list := t.Partitions()
	const recent = 8 // records: about two transactions
	for _, r := range s.history[max(0, len(s.history)-recent):] {
		if slices.Equal(r.Partitions, list) {
			return r.Partitions
		}
	}
	return list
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
