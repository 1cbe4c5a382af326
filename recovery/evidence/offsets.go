package evidence

import (
	"context"
	"errors"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// AddOffsets finds the offset commits that are open together with some examined transactions.
// Unless they get a COMMIT marker, the application may produce aborted records again by itself.
func AddOffsets(ctx context.Context, cluster *logread.Cluster, open []*Open) {
	open = slices.DeleteFunc(slices.Clone(open), func(o *Open) bool { return o.Partition.Topic == offsetsTopic })
	if len(open) == 0 {
		return
	}
	byProducer, complete := openOffsets(ctx, cluster, open)
	var brokers logread.Verification
	if !complete {
		brokers = cluster.Verification(ctx)
	}
	for _, o := range open {
		o.setOffsets(proof.Offsets{OpenOffsets: byProducer[o.Producer.ProducerID], OffsetsUnknown: !complete && !o.hasNoOffsets(brokers)})
	}
}

// hasNoOffsets reports whether the coordinator's log proves that the subject's transactions have no offset
// commits. That needs no access to __consumer_offsets.
func (s *Subject) hasNoOffsets(brokers logread.Verification) bool {
	listsOffsets := func(p *proof.Proof) bool { return len(p.OpenOffsets) > 0 }
	return s.reach.Excludes(offsetsTopic, brokers) && !slices.ContainsFunc(s.Kept.Of(s.Key()), listsOffsets)
}

func (s *Subject) setOffsets(offsets proof.Offsets) {
	s.Offsets = offsets
	if s.Proof != nil {
		s.Proof.Offsets = offsets
	}
}

// openOffsets returns the open offset commits of the transactions' producers. It skips the
// partitions that it cannot read; complete reports that there are none.
func openOffsets(ctx context.Context, cluster *logread.Cluster, open []*Open) (byProducer map[int64][]proof.OpenOffsets, complete bool) {
	byProducer = make(map[int64][]proof.OpenOffsets)
	for _, o := range open {
		byProducer[o.Producer.ProducerID] = nil
	}
	partitions, err := cluster.Partitions(offsetsTopic)
	described := cluster.Producers(ctx, partitions...)
	complete = err == nil || cluster.Absent(ctx, offsetsTopic)
	for _, tp := range partitions {
		complete = complete && described[tp].Err == nil
		for id := range byProducer {
			state, found := described[tp].Open(id)
			if !found {
				continue
			}
			c := proof.OpenOffsets{Partition: tp.Number, StartOffset: state.CurrentTxnStartOffset}
			if log, err := cluster.Partition(ctx, tp); err == nil {
				if b, _ := log.FirstRetained(ctx, id, c.StartOffset, c.StartOffset); b != nil { // a restore reads it again
					c.ProducerEpoch = b.ProducerEpoch
				}
			}
			byProducer[id] = append(byProducer[id], c)
		}
	}
	return byProducer, complete
}

// AddUnmarkedOffsets adds the offset commits of a decided subject's transactions that can have lost
// their COMMIT marker, whether or not they are still open. The coordinator's log names their partitions
// until it is compacted, and the leaders do until the producer expires. After both, they are unknown.
func (s *Subject) AddUnmarkedOffsets(ctx context.Context, cluster *logread.Cluster) {
	if mayNeedCopies := s.Committed || s.Incomplete; !mayNeedCopies || !s.trace.Known() || s.Partition.Topic == offsetsTopic {
		return
	}
	found := s.Offsets
	partitions, err := cluster.Partitions(offsetsTopic)
	found.OffsetsUnknown = found.OffsetsUnknown || (err != nil && !cluster.Absent(ctx, offsetsTopic))
	described := cluster.Producers(ctx, append(slices.Clip(partitions), s.Partition)...)
	_, remembered := described[s.Partition].ByID[s.Producer.ProducerID]
	if forgotten := !remembered && len(s.trace.Partitions) == 0; forgotten && len(partitions) > 0 {
		found.OffsetsUnknown = true
	}
	for _, tp := range partitions {
		err := described[tp].Err
		if _, wrote := described[tp].ByID[s.Producer.ProducerID]; wrote || slices.Contains(s.trace.Partitions, tp) {
			var commits []proof.OpenOffsets
			commits, err = s.unmarkedOffsetsIn(ctx, cluster, tp)
			found = found.With(commits)
			if err != nil && !errors.Is(err, logread.ErrNoAccess) {
				found = found.With(s.unlocatedOffsets(tp))
			}
		}
		found.OffsetsUnknown = found.OffsetsUnknown || err != nil
	}
	found.OffsetsUnknown = found.OffsetsUnknown && !s.hasNoOffsets(cluster.Verification(ctx))
	s.setOffsets(found)
}

func (s *Subject) unmarkedOffsetsIn(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition) (found []proof.OpenOffsets, err error) {
	log, err := cluster.Partition(ctx, tp)
	if err != nil {
		return nil, err
	}
	w, err := windowAfter(ctx, log, s.trace.beganMs)
	if err != nil || w.Empty() {
		return nil, err
	}
	w.UntilMs, w.Limits = s.trace.untilMs(), s.Limits
	scan, err := w.Scan(ctx, log)
	ours := func(r proof.Records) bool {
		decided, known := s.claims[r.ProducerEpoch]
		return known && decided.outcome != lag.OutcomeAborted
	}
	located := false
	for _, c := range slices.Concat(scan.Suspects, scan.Open) {
		if c.Producer.ProducerID != s.Producer.ProducerID || !slices.ContainsFunc(c.batches.epochs, ours) {
			continue
		}
		located = true
		if c.Marker == nil || c.Marker.Type == logread.Abort {
			found = append(found, proof.OpenOffsets{Partition: tp.Number, StartOffset: c.Key().StartOffset, ProducerEpoch: c.batches.epochs[0].ProducerEpoch})
		}
	}
	if err != nil || located {
		return found, err
	}
	if elected, err := scan.ElectedInGap(ctx, log); err != nil || !elected {
		return nil, err
	}
	return s.unlocatedOffsets(tp), nil
}

// unlocatedOffsets stands for offset commits that compaction or a failed read hides. No batch has the
// offset -1, so a restore cannot prove them committed.
func (s *Subject) unlocatedOffsets(tp logread.TopicPartition) []proof.OpenOffsets {
	return []proof.OpenOffsets{{Partition: tp.Number, StartOffset: -1, ProducerEpoch: s.trace.epochs[0]}}
}

// Overwritten reports whether the transaction of a COMMIT marker has replaced each of a suspect's doubtful
// offset commits, which then never took effect. An application does that when it repeats an aborted
// transaction. A failed read gives false.
func (s *Stretch) Overwritten(ctx context.Context) bool {
	if s.Marker.Type != logread.Commit {
		return false
	}
	inEffect := make(map[string]bool) // by key: group, topic and partition
	for b, err := range s.log.BatchesOf(ctx, s.Producer.ProducerID, s.Key().StartOffset, logread.Unlimited()) {
		if err != nil {
			return false
		}
		if b.Control() {
			return len(inEffect) == 0
		}
		for r, err := range b.All() {
			switch {
			case err != nil:
				return false
			case r.Offset <= s.LastOffset():
				inEffect[string(r.Key)] = true
			default:
				delete(inEffect, string(r.Key))
			}
		}
	}
	return false
}
