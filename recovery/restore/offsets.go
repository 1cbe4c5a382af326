package restore

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/result"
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

// WhyOffsetsAreUnread goes with the records that are skipped for Item.OffsetsUnread.
const WhyOffsetsAreUnread = "It could not be checked whether the transaction has aborted offset commits. " +
	"That check needs the Read ACL on " + offsetsTopic + " in the original cluster, and fails once Kafka has forgotten the transaction."

// offsetsOf returns the offset commits that were open together with a transaction. A
// backup before version 3 only has those whose partition was saved too.
func (req Request) offsetsOf(t *backup.Transaction) proof.Offsets {
	if t.Version >= 3 {
		return t.Offsets
	}
	found := proof.Offsets{OffsetsUnknown: true}
	for _, other := range req.Transactions {
		if other.Topic == offsetsTopic && other.ProducerID == t.ProducerID {
			found = found.With([]proof.OpenOffsets{{Partition: other.Partition, StartOffset: other.StartOffset}})
		}
	}
	return found
}

// completeOffsets searches for the offset commits that a backup may lack. Whoever saved it can have had
// fewer ACLs than this principal.
func (s *saved) completeOffsets(ctx context.Context, cluster *logread.Cluster, listed proof.Offsets, kept *proof.Set) (proof.Offsets, error) {
	switch {
	case !listed.OffsetsUnknown, s.backup.ClusterID != cluster.ID:
		return listed, nil
	case cluster.Absent(ctx, offsetsTopic):
		return proof.Offsets{OpenOffsets: listed.OpenOffsets}, nil
	case s.lineage != sameLog:
		return listed, nil
	}
	judged, err := s.judge(ctx, cluster, kept)
	if judged == nil || len(spansWith(judged.Ranges, lag.OutcomeCommitted)) == 0 {
		return listed, err
	}
	return judged.With(listed.OpenOffsets), nil
}

// checkOffsets finds the records whose input the application may have processed again. Kafka cannot
// show whether it did: a restarted consumer rewinds to its committed offset, but a running one carries
// on. So unless the offset commits are proven committed, only the operator can ask for copies.
func (s *saved) checkOffsets(ctx context.Context, cluster *logread.Cluster, listed proof.Offsets, req Request) error {
	if s.Topic != s.SourceTopic { // the application writes no duplicates there
		return nil
	}
	if listed.OffsetsUnknown {
		const firstEpoch = 0
		s.reprocessedFrom, s.OffsetsUnread = lag.Known[int16](firstEpoch), true
	}
	for _, offsets := range listed.OpenOffsets {
		producer := Producer{logread.TopicPartition{Topic: offsetsTopic, Number: offsets.Partition}, s.ProducerID}
		found, err := s.readCommits(ctx, cluster, producer, offsets)
		e := result.Entry{Place: result.In(producer.Partition).Of(producer.ID), State: result.Settled}
		switch marker := cmp.Or(found.marker, req.Planned[producer]); {
		case errors.Is(err, logread.ErrNoAccess):
			e.State = result.Unchecked
			s.reprocessedFrom, s.OffsetsUnread = earliest(s.reprocessedFrom, offsets.ProducerEpoch), true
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
		case !listed.OffsetsUnknown:
			s.note("The producer's offset commits in %s are committed, so the application does not produce these records again.", producer.Partition)
		}
		s.offsetCommits = append(s.offsetCommits, e)
	}
	if slices.ContainsFunc(s.records, func(r *record) bool { return r.lostOffsets() && !req.withholds(r) }) {
		s.note("WARNING: The transaction's offset commits are not proven committed. If the application has processed that input again, the copies duplicate its output.")
	}
	return nil
}

// withholds reports whether a record may be reprocessed, and the operator has not asked for it.
func (req Request) withholds(r *record) bool {
	included := r.selected && slices.Contains(req.Include, Reprocessed)
	return r.mayBeReprocessed() && !included
}

// offsetsInDoubt reports whether a transaction has offset commits that are not proven committed.
func offsetsInDoubt(ctx context.Context, cluster *logread.Cluster, t *backup.Transaction) (bool, error) {
	s := &saved{backup: t, Item: &Item{SourceTopic: t.Topic, Topic: t.Topic, ProducerID: t.ProducerID}}
	err := s.checkOffsets(ctx, cluster, t.Offsets, Request{})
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

func (s *saved) readCommits(ctx context.Context, cluster *logread.Cluster, p Producer, offsets proof.OpenOffsets) (commits, error) {
	if s.backup.ClusterID != cluster.ID { // a mirror can bring the application's new output here
		return commits{}, logread.ErrNoAccess
	}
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
