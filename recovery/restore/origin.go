package restore

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// checkOrigin compares a saved transaction with the partition that it was saved from.
func (s *saved) checkOrigin(ctx context.Context, cluster *logread.Cluster, plan *Plan, kept *proof.Set) error {
	t, tp := s.backup, s.backup.TopicPartition()
	if t.Version == 1 { // its outcome can be wrong, and only checkOutcome confirms it
		s.forgetOutcomes()
	}
	s.source, s.fate = partitionDigest(t.ClusterID, t.TopicID, tp), elsewhere
	partitions, err := cluster.Partitions(t.Topic)
	onlySourceMissing := s.Topic != t.Topic && cluster.Absent(ctx, t.Topic)
	switch {
	case t.ClusterID != cluster.ID || onlySourceMissing:
		plan.warn("The original partition is not in this cluster, so it is not known whether the transaction has ended.")
		if t.Version == 1 {
			plan.warn("The backup has version 1, whose outcome can be wrong. Only the original cluster can confirm it.")
		}
		return nil
	case err != nil && s.Topic != t.Topic:
		s.fate = stillOpen
		s.note("This principal may not read the original partition, so the transaction counts as open.")
		return nil
	}
	replaced, err := s.replaced(ctx, cluster)
	if err != nil {
		return err
	}
	if s.Topic == t.Topic {
		s.lineage, s.partitions = sameLog, len(partitions)
		if replaced {
			s.lineage = successor
		}
	}
	if replaced {
		return nil
	}
	s.source = partitionDigest(cluster.ID, cluster.TopicID(t.Topic), tp)
	open, err := isOpen(ctx, cluster, tp, t.ProducerID, t.StartOffset)
	if err != nil {
		return err
	}
	if open || s.lineage == sameLog { // the scan of the destination finds the marker
		s.fate, s.traces.original = stillOpen, open
	}
	if t.Version == 1 && len(s.records) > 0 {
		err = s.checkOutcome(ctx, cluster)
	}
	if err == nil && kept != nil && len(s.records) > 0 {
		err = s.applyProof(ctx, cluster, kept)
	}
	partlyProven := s.has(committed) && s.has(undecided)
	if err == nil && !open && partlyProven {
		err = s.applyMarker(ctx, cluster, kept)
	}
	return err
}

// judge scans the original partition. The result is nil unless the transaction can have lost its marker.
func (s *saved) judge(ctx context.Context, cluster *logread.Cluster, kept *proof.Set) (*evidence.Judgement, error) {
	log, err := cluster.Partition(ctx, s.backup.TopicPartition())
	if err != nil {
		return nil, err
	}
	return evidence.Judge(ctx, cluster, log, evidence.WindowAt(s.StartOffset), kept)
}

// applyMarker finds the aborted records among those of unknown outcome. The transaction that followed
// the committed records can have been live when they were saved.
func (s *saved) applyMarker(ctx context.Context, cluster *logread.Cluster, kept *proof.Set) error {
	judged, err := s.judge(ctx, cluster, kept)
	if judged == nil {
		return err
	}
	aborted := spansWith(judged.Ranges, lag.OutcomeAborted)
	for _, r := range s.records {
		if r.outcome == undecided && aborted.Contains(r.offset) {
			r.outcome = withdrawn
		}
	}
	return nil
}

// applyProof decides on the records again. An outcome that the proof contradicts becomes unknown.
func (s *saved) applyProof(ctx context.Context, cluster *logread.Cluster, kept *proof.Set) error {
	t := s.backup
	subject := &evidence.Subject{Partition: t.TopicPartition(), Kept: kept, Producer: logread.Producer{ProducerID: t.ProducerID, CurrentTxnStartOffset: t.StartOffset}}
	if len(kept.Of(subject.Key())) == 0 && !s.has(undecided) {
		return nil
	}
	evidence.Recall(ctx, cluster, subject, s.records[len(s.records)-1].offset)
	if subject.Err != nil {
		return subject.Err
	}
	s.Notes = append(s.Notes, subject.Facts...)
	contradicted := subject.Reason == lag.OutcomeContradictory
	for _, r := range s.records {
		proven := outcomeOf(subject.OutcomeAt(r.epoch, r.offset))
		if r.outcome == undecided {
			r.outcome = proven
		}
		if proven != undecided && proven != r.outcome {
			contradicted = true
		}
	}
	if contradicted {
		s.note("The kept proof contradicts the backup or itself, so the outcome is unknown.")
		s.forgetOutcomes()
	}
	return nil
}

func (s *saved) forgetOutcomes() {
	for _, r := range s.records {
		r.outcome = undecided
	}
}

func isOpen(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, producer, start int64) (bool, error) {
	producers := cluster.Producers(ctx, tp)[tp]
	state, open := producers.Open(producer)
	return open && state.CurrentTxnStartOffset == start, producers.Err
}

// replaced reports whether the saved offsets refer to a log that no longer exists. The
// last saved record shows that for a backup without a topic ID, and after a truncation.
func (s *saved) replaced(ctx context.Context, cluster *logread.Cluster) (bool, error) {
	t := s.backup
	if id := cluster.TopicID(t.Topic); t.TopicID != "" && id != "" && id != t.TopicID {
		return true, nil
	}
	p, err := cluster.Partition(ctx, t.TopicPartition())
	if err != nil || len(s.records) == 0 {
		return false, err
	}
	last := s.records[len(s.records)-1]
	if p.HighWatermark <= last.offset {
		return true, nil
	}
	for b, err := range p.Batches(ctx, last.offset, last.offset+1, logread.Unlimited()) {
		if err != nil {
			return false, err
		}
		sameWriter := b.ProducerID == t.ProducerID && b.ProducerEpoch == last.epoch
		return !sameWriter || b.Control(), nil
	}
	return false, nil
}

// checkOutcome replaces the outcome of a version 1 backup with the one that the cluster proves.
func (s *saved) checkOutcome(ctx context.Context, cluster *logread.Cluster) error {
	t := s.backup
	subject := &evidence.Subject{Partition: t.TopicPartition(), TransactionalID: t.TransactionalID, Producer: logread.Producer{
		ProducerID: t.ProducerID, ProducerEpoch: int32(s.records[len(s.records)-1].epoch), CurrentTxnStartOffset: t.StartOffset, LastTimestamp: s.LastWrite.TimestampMs,
	}}
	for _, r := range s.records {
		subject.RecordEpochs = slices.Compact(append(subject.RecordEpochs, r.epoch))
	}
	evidence.Gather(ctx, cluster, []*evidence.Subject{subject})
	if subject.Err != nil {
		return subject.Err
	}
	for _, r := range s.records {
		r.outcome = outcomeOf(subject.OutcomeOf(r.epoch))
	}
	s.note("The backup has version 1, whose outcome can be wrong. It says %s; checked again, the outcome is %s.", t.Outcome, subject.Outcome())
	s.Notes = append(s.Notes, subject.Facts...)
	return nil
}
