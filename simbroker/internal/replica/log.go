package replica

import (
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// replica is a partition's log on this broker, with the partition's metadata.
type replica struct {
	*process
	state PartitionState // the newest that was applied since the start
	log   *commitlog.Log
}

// checkEpoch compares the leader epoch that a client knows with ours (rule E4);
// -1 is none.
func (r *replica) checkEpoch(known kafka.LeaderEpoch) error {
	switch {
	case known == -1:
		return nil
	case known < r.state.LeaderEpoch:
		return kafka.ErrFencedLeaderEpoch
	case known > r.state.LeaderEpoch:
		return kafka.ErrUnknownLeaderEpoch
	}
	return nil
}

// minISR returns min.insync.replicas, capped at the replica count (rule F2).
func (r *replica) minISR() int {
	return min(r.state.Config.MinInsyncReplicas, len(r.state.Replicas))
}

// append applies a leader's records, high watermark and log start offset (rules
// F3 and F9). It reports whether the records fit.
//
// A former leader's unreplicated records may end inside a batch of the new
// leader. If record deletion moved the new leader's log start offset into that
// batch, no epoch remains to reveal the divergence, and the batch does not fit.
func (r *replica) append(got *FetchedPartition) (fits bool) {
	if batches := got.Records.Batches(); len(batches) > 0 {
		first := batches[0].BaseOffset
		if end := r.log.LogEndOffset(); first < end {
			if r.log.LogStartOffset() != end {
				return false
			}
			// A log that would start inside a batch starts at that batch.
			r.log.Reset(first, r.nowMs())
		}
		r.log.AppendFollower(batches, r.nowMs())
	}
	r.log.FollowHighWatermark(got.HighWatermark)
	if got.LogStartOffset > r.log.LogStartOffset() && got.LogStartOffset <= r.log.HighWatermark() {
		if _, err := r.log.DeleteBefore(got.LogStartOffset); err != nil {
			panic(err)
		}
	}
	return true
}

// truncate removes the records that the leader does not have (rule F5,
// KIP-595).
func (r *replica) truncate(d commitlog.EpochEnd) {
	to := min(d.EndOffset, r.log.LogEndOffset())
	if own := r.log.EndOfEpoch(d.Epoch); own.Epoch >= 0 {
		to = min(own.EndOffset, r.log.LogEndOffset())
		if own.Epoch == d.Epoch {
			to = min(to, d.EndOffset)
		}
	}
	r.log.TruncateTo(to, r.nowMs())
}

// recoverRange adjusts this log to a leader whose log spans a different range,
// from start to end (rules F7 and F9). It reports whether it succeeded.
func (r *replica) recoverRange(start, end kafka.Offset) bool {
	switch {
	case end < r.log.LogEndOffset():
		r.log.TruncateTo(end, r.nowMs())
	case start > r.log.LogEndOffset():
		r.log.Reset(start, r.nowMs())
	default:
		return false
	}
	return true
}
