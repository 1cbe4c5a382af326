package restore

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/internal/recovery/result"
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

// checkOffsets finds the records whose input the application may have processed again. Kafka cannot
// show whether it did: a restarted consumer rewinds to its committed offset, but a running one carries
// on. So unless the offset commits are proven committed, only the operator can ask for copies.
func (s *saved) checkOffsets(ctx context.Context, cluster *logread.Cluster, req Request) error {
	if s.backup.ClusterID != cluster.ID || s.Topic != s.SourceTopic {
		return nil
	}
	s.notReprocessed = req.notReprocessed(s.backup)
	for _, offsets := range req.offsetsOf(s.backup) {
		producer := Producer{logread.TopicPartition{Topic: offsetsTopic, Number: offsets.Partition}, s.ProducerID}
		found, err := readCommits(ctx, cluster, producer, offsets)
		e := result.Entry{Place: result.In(producer.Partition).Of(producer.ID), State: result.Settled}
		switch marker := cmp.Or(found.marker, req.Planned[producer]); {
		case errors.Is(err, logread.ErrNoAccess):
			e.State = result.Unchecked
			s.note("WARNING: The producer had open offset commits in %s from offset %d, and this principal may not read whether they were aborted. "+
				"The records are therefore restored. Check whether the application has processed their input again: if so, the copies duplicate its output.", producer.Partition, offsets.StartOffset)
		case err != nil:
			return err
		case !found.retained, marker == logread.Abort:
			s.reprocessedFrom = earliest(s.reprocessedFrom, found.epoch)
			if !slices.Contains(req.Include, Reprocessed) {
				e.State = result.OffsetsAborted
			}
		case marker == "":
			e.State = result.Open
			s.awaitsOffsetsFrom = earliest(s.awaitsOffsetsFrom, found.epoch)
		default:
			s.note("The producer's offset commits in %s are committed, so the application does not produce these records again.", producer.Partition)
		}
		s.offsetCommits = append(s.offsetCommits, e)
	}
	if slices.ContainsFunc(s.records, func(r *record) bool { return r.lostOffsets() && !r.mayBeReprocessed() }) {
		s.note("WARNING: The transaction's offset commits are not proven committed. If the application has processed that input again, the copies duplicate its output.")
	}
	return nil
}

// notReprocessed returns the records of which the operator has stated that the application has not
// produced them again.
func (req Request) notReprocessed(t *backup.Transaction) ledger.Spans {
	if !slices.Contains(req.Include, Reprocessed) {
		return req.NotReprocessed[t]
	}
	first, _ := req.From.Get()
	last, limited := req.To.Get()
	if !limited {
		last = math.MaxInt64
	}
	return ledger.Spans{{First: first, Last: last}}
}

// offsetsInDoubt reports whether a transaction has offset commits that are not proven committed.
func offsetsInDoubt(ctx context.Context, cluster *logread.Cluster, t *backup.Transaction) (bool, error) {
	s := &saved{backup: t, Item: &Item{SourceTopic: t.Topic, Topic: t.Topic, ProducerID: t.ProducerID}}
	err := s.checkOffsets(ctx, cluster, Request{})
	return s.reprocessedFrom.IsKnown(), err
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
	// retained is false if the log no longer shows how they ended.
	retained bool
	// marker is empty while they are open.
	marker logread.Marker
}

func readCommits(ctx context.Context, cluster *logread.Cluster, p Producer, offsets proof.OpenOffsets) (commits, error) {
	log, err := cluster.Partition(ctx, p.Partition)
	if err != nil {
		return commits{}, err
	}
	first, err := log.FirstRetained(ctx, p.ID, offsets.StartOffset, offsets.StartOffset)
	if first == nil {
		return commits{epoch: offsets.ProducerEpoch}, err
	}
	marker, err := log.MarkerOf(ctx, first, logread.Unlimited())
	return commits{epoch: first.ProducerEpoch, retained: true, marker: marker}, err
}

// explainOffsets lists the saved offset commits, which only a group's own commit or
// Kafka's tool can set again.
func (s *saved) explainOffsets() error {
	s.note("If these offsets were committed but then aborted, a consumer that starts from the group's offsets processes some input again and repeats its output. That is right if all of that output was aborted too and is not restored. " +
		"Otherwise set the committed offsets below. The group then skips that input, so its aborted output is lost until you restore it with --include reprocessed. " +
		"A group that has already passed an offset would repeat records instead, so stop the group and check that first. " +
		"Then run this for each listed partition: kafka-consumer-groups.sh --bootstrap-server HOST:PORT --reset-offsets --group GROUP --topic TOPIC:PARTITION --to-offset OFFSET --execute")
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
