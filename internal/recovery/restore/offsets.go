package restore

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// OpenOffsets returns the open offset commits of each producer. It skips the partitions
// of __consumer_offsets that it cannot read; complete reports that there are none.
func OpenOffsets(ctx context.Context, cluster *logread.Cluster, producers []int64) (open map[int64][]backup.OpenOffsets, complete bool) {
	open = make(map[int64][]backup.OpenOffsets)
	partitions, err := cluster.Partitions(offsetsTopic)
	described := cluster.Producers(ctx, partitions...)
	complete = err == nil || cluster.Absent(ctx, offsetsTopic)
	for _, tp := range partitions {
		complete = complete && described[tp].Err == nil
		for _, id := range producers {
			state, found := described[tp].Open(id)
			if !found {
				continue
			}
			// If the first batch cannot be read, the epoch 0 covers all records.
			offsets := backup.OpenOffsets{Partition: tp.Number, StartOffset: state.CurrentTxnStartOffset}
			for b := range batchesOf(ctx, cluster, tp, id, offsets.StartOffset) {
				if b != nil {
					offsets.ProducerEpoch = b.ProducerEpoch
				}
				break
			}
			open[id] = append(open[id], offsets)
		}
	}
	return open, complete
}

// batchesOf yields a producer's batches from an offset on. An error is the last element.
func batchesOf(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, producer, from int64) iter.Seq2[*logread.Batch, error] {
	return func(yield func(*logread.Batch, error) bool) {
		p, err := cluster.Partition(ctx, tp)
		if err != nil {
			yield(nil, err)
			return
		}
		for b, err := range p.Batches(ctx, from, p.HighWatermark, logread.Unlimited()) {
			if (err != nil || b.ProducerID == producer) && !yield(b, err) {
				return
			}
		}
	}
}

// offsetsOf returns the offset commits that were open together with a transaction. A
// backup before version 3 only has those whose partition was saved too.
func (req Request) offsetsOf(t *backup.Transaction) ([]backup.OpenOffsets, error) {
	all := slices.Clone(t.OpenOffsets)
	for _, other := range req.Transactions {
		if t.Version >= 3 || other.Topic != offsetsTopic || other.ProducerID != t.ProducerID {
			continue
		}
		for r, err := range other.Records {
			if err != nil {
				return nil, err
			}
			all = append(all, backup.OpenOffsets{Partition: other.Partition, StartOffset: other.StartOffset, ProducerEpoch: r.ProducerEpoch})
			break
		}
	}
	return all, nil
}

// checkOffsets determines whether the application processes the input of the records again.
func (s *saved) checkOffsets(ctx context.Context, cluster *logread.Cluster, req Request) error {
	if s.backup.ClusterID != cluster.ID || s.Topic != s.SourceTopic || internal(s.Topic) {
		return nil
	}
	all, err := req.offsetsOf(s.backup)
	if err != nil {
		return err
	}
	for _, offsets := range all {
		producer := Producer{logread.TopicPartition{Topic: offsetsTopic, Number: offsets.Partition}, s.ProducerID}
		marker, planned := req.Planned[producer]
		if !planned {
			marker, err = markerOf(ctx, cluster, producer, offsets.StartOffset)
		}
		if err != nil {
			return err
		}
		if marker == logread.Commit {
			s.note("The producer's offset commits in %s are committed, so the application does not produce these records again.", producer.Partition)
			continue
		}
		if from, known := s.reprocessedFrom.Get(); !known || offsets.ProducerEpoch < from {
			s.reprocessedFrom = lag.Known(offsets.ProducerEpoch)
		}
	}
	return nil
}

// markerOf returns the marker of the transaction that starts at an offset, or "" if it is
// open or unknown.
func markerOf(ctx context.Context, cluster *logread.Cluster, p Producer, start int64) (logread.Marker, error) {
	retained := false
	for b, err := range batchesOf(ctx, cluster, p.Partition, p.ID, start) {
		if errors.Is(err, logread.ErrNoAccess) {
			break
		}
		if err != nil {
			return "", err
		}
		retained = retained || b.FirstOffset == start
		if !retained {
			break // its marker may be compacted too
		}
		if b.Control() {
			return b.Marker, nil
		}
	}
	return "", nil
}

// explainOffsets lists the saved offset commits, which only a group's own commit or
// Kafka's tool can set again.
func (s *saved) explainOffsets() error {
	s.note("If these offsets were committed but then aborted, the group processes some input again and repeats its output. That is right if all of that output was aborted too and is not restored. " +
		"Otherwise stop the group, check that it has not passed the offset, " +
		"and run kafka-consumer-groups.sh --reset-offsets --group GROUP --topic TOPIC:PARTITION --to-offset OFFSET --execute. " +
		"The group then skips that input, so restore any aborted output with --include reprocessed.")
	for r, err := range s.backup.Records {
		if err != nil {
			return err
		}
		var key kmsg.OffsetCommitKey
		var value kmsg.OffsetCommitValue
		if key.ReadFrom(r.Key) == nil && key.Version <= 1 && value.ReadFrom(r.Value) == nil {
			s.note("Group %q, topic %q, partition %d: offset %d (%s).", key.Group, key.Topic, key.Partition, value.Offset, r.Outcome)
		}
	}
	return nil
}
