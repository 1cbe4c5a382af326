package restore

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/lag"
)

// batchesOf yields a producer's batches from an offset on. An error is the last element.
func batchesOf(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, producer, from int64) iter.Seq2[*logread.Batch, error] {
	return func(yield func(*logread.Batch, error) bool) {
		p, err := cluster.Partition(ctx, tp)
		if err != nil {
			yield(nil, err)
			return
		}
		p.BatchesOf(ctx, producer, from, logread.Unlimited())(yield)
	}
}

// offsetsOf returns the offset commits that were open together with a transaction. A
// backup before version 3 only has those whose partition was saved too.
func (req Request) offsetsOf(t *backup.Transaction) []proof.OpenOffsets {
	all := slices.Clone(t.OpenOffsets)
	for _, other := range req.Transactions {
		if t.Version >= 3 || other.Topic != offsetsTopic || other.ProducerID != t.ProducerID {
			continue
		}
		all = append(all, proof.OpenOffsets{Partition: other.Partition, StartOffset: other.StartOffset})
	}
	return all
}

// checkOffsets determines whether the application processes the input of the records again.
// Without proof of that they are restored, because a duplicate can be removed and a loss cannot.
func (s *saved) checkOffsets(ctx context.Context, cluster *logread.Cluster, req Request) error {
	if s.backup.ClusterID != cluster.ID || s.Topic != s.SourceTopic || internal(s.Topic) {
		return nil
	}
	for _, offsets := range req.offsetsOf(s.backup) {
		producer := Producer{logread.TopicPartition{Topic: offsetsTopic, Number: offsets.Partition}, s.ProducerID}
		found, err := readCommits(ctx, cluster, producer, offsets)
		if err != nil {
			return err
		}
		marker := cmp.Or(req.Planned[producer], found.marker)
		from, retained := found.includesFrom.Get()
		switch {
		case marker == logread.Commit:
			s.note("The producer's offset commits in %s are committed, so the application does not produce these records again.", producer.Partition)
			continue
		case !retained:
		case marker == logread.Abort:
			s.reprocessedFrom = earliest(s.reprocessedFrom, from)
		default:
			s.awaitsOffsetsFrom = earliest(s.awaitsOffsetsFrom, from)
		}
		if slices.ContainsFunc(s.records, func(r *record) bool {
			return r.outcome == committed && (!retained || r.epoch >= found.epoch && r.epoch < from)
		}) {
			s.note("WARNING: The producer had open offset commits in %s from offset %d, but nothing proves that those for these records were aborted. "+
				"The records are therefore restored. Check whether the application has processed their input again: if so, the copies duplicate its output.", producer.Partition, offsets.StartOffset)
		}
	}
	return nil
}

func earliest(known lag.Optional[int16], epoch int16) lag.Optional[int16] {
	if other, found := known.Get(); found {
		epoch = min(epoch, other)
	}
	return lag.Known(epoch)
}

// commits is what the log shows of offset commits that were open.
type commits struct {
	// epoch is that of the first.
	epoch int16
	// includesFrom is the first epoch whose saved records have their offset commits among them. It
	// is unknown if the log no longer has them, or may not be read.
	includesFrom lag.Optional[int16]
	// marker is empty while they are open.
	marker logread.Marker
}

func readCommits(ctx context.Context, cluster *logread.Cluster, p Producer, offsets proof.OpenOffsets) (commits, error) {
	log, err := cluster.Partition(ctx, p.Partition)
	var first *logread.Batch
	if err == nil {
		first, err = log.FirstRetained(ctx, p.ID, offsets.StartOffset, offsets.StartOffset)
	}
	if errors.Is(err, logread.ErrNoAccess) {
		return commits{}, nil
	}
	if first == nil {
		return commits{}, err
	}
	found := commits{epoch: first.ProducerEpoch, includesFrom: lag.Known(first.ProducerEpoch)}
	found.marker, err = log.MarkerOf(ctx, first, logread.Unlimited())
	if err == nil && found.marker != logread.Commit && !offsets.Earlier && !beginsEpoch(ctx, log, first) {
		found.includesFrom = lag.Known(first.ProducerEpoch + 1)
	}
	return found, err
}

// beginsEpoch reports proof that a batch is the first of its producer epoch in the partition.
// Under transaction version 1, an earlier transaction of the epoch can have a marker of its own.
func beginsEpoch(ctx context.Context, log *logread.Partition, first *logread.Batch) bool {
	bumped := false // the marker that ends the previous epoch can have this one
	for b, err := range log.HeadersBefore(ctx, first.FirstOffset, new(evidence.Bounded.Scan)) {
		switch {
		case err != nil:
			return false
		case b.ProducerID != first.ProducerID:
		case b.ProducerEpoch < first.ProducerEpoch:
			return !bumped || !b.Control()
		case !b.Control():
			return false
		default:
			bumped = true
		}
	}
	return !bumped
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
