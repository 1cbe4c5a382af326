package evidence

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// This file decides what deserves a warning among the transactions that span an election. Most are healthy, as
// after a rolling restart.

// MayFollowOutage reports whether the partition can have been without a leader since the first open record. A
// failed request gives true.
func (o *Open) MayFollowOutage(ctx context.Context, cluster *logread.Cluster) bool {
	log, err := cluster.Partition(ctx, o.Partition)
	if err != nil {
		return true
	}
	for epoch := log.LeaderEpoch(); epoch > 0; epoch-- {
		switch previous := log.EpochBefore(ctx, epoch); {
		case previous.Err != nil, previous.Offset < 0:
			return true
		case previous.Offset <= o.Producer.CurrentTxnStartOffset:
			return false
		case previous.Epoch != epoch-1:
			return true
		}
	}
	return false
}

// CoversHang reports whether the open records of a live transaction are, or appear to be, in part an
// earlier transaction's. A read that has stopped early suspects every transaction that spans an election.
func CoversHang(e lag.Evidence) bool {
	return e.Committed || e.Aborted || e.Suspect && e.Reason != lag.OutcomeStoppedEarly
}

// LacksEvidence reports that an outcome is unknown because the coordinator's log was unavailable or is
// contradicted, and not because several transactions fit. Only an outage then suggests a lost marker.
func (s *Subject) LacksEvidence() bool {
	return s.Incomplete && !slices.Contains([]lag.OutcomeReason{lag.OutcomeAmbiguous, lag.OutcomeUnfinished, lag.OutcomeDeleted}, s.Reason)
}

// SuggestsWrongMarker reports whether a decided suspect needs attention although nobody has named it. outage means
// that it spans an election other than a handover. A COMMIT marker loses no record, so only proof counts against it.
func (s *Stretch) SuggestsWrongMarker(outage bool) bool {
	switch {
	case s.Contradicted():
		return true
	case !s.Incomplete, s.Marker.Type == logread.Commit, s.markedInTurn:
		return false
	}
	spansProducerEpochs := len(s.batches.epochs) > 1
	return outage || spansProducerEpochs
}

// Spanning returns those of some live transactions that began before their partition's last election, or may
// have. It sends one request to each leader.
func Spanning(ctx context.Context, cluster *logread.Cluster, live []*Open) []*Open {
	var partitions []logread.TopicPartition
	for _, o := range live {
		partitions = append(partitions, o.Partition)
	}
	elections := cluster.LastElections(ctx, partitions)
	var spanning []*Open
	for _, o := range live {
		if last := elections[o.Partition]; last.Err != nil || o.Producer.CurrentTxnStartOffset < last.Offset {
			o.presumedLive = true
			spanning = append(spanning, o)
		}
	}
	return spanning
}

// Endangers reports whether an examined, live transaction can end earlier records with the wrong marker.
func (o *Open) Endangers() bool {
	switch {
	case o.Closed:
		return false
	case o.Owner != nil && o.Owner.State == lag.PrepareCommit:
		return o.Aborted
	case o.Owner != nil && o.Owner.State == lag.PrepareAbort:
		return o.Committed || o.Suspect
	}
	return CoversHang(o.Evidence)
}
