package outcomes

import (
	"context"
	"errors"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// findTruncations compares the high watermark before each absence with the end of its leader epoch in
// the new leader's log. The new high watermark is not enough, because new writes raise it again.
func findTruncations(ctx context.Context, cluster *logread.Cluster, batch []*reading) {
	for len(batch) > 0 {
		// A request names a partition once, but consecutive outages can both have a check of it.
		epochs := make(map[logread.TopicPartition]int32)
		var asked, later []*reading
		for _, r := range batch {
			switch _, taken := epochs[r.of.place.TopicPartition]; {
			case !r.of.before.known, r.repeated:
			case taken:
				later = append(later, r)
			default:
				epochs[r.of.place.TopicPartition] = int32(r.of.before.leaderEpoch)
				asked = append(asked, r)
			}
		}
		ends := cluster.EpochEnds(ctx, epochs)
		for _, r := range asked {
			r.applyEpochEnd(ends[r.of.place.TopicPartition])
		}
		batch = later
	}
}

// applyEpochEnd relies on the high watermark alone if the brokers keep no leader epochs.
func (r *reading) applyEpochEnd(end logread.EpochEnd) {
	switch {
	case errors.Is(end.Err, collector.ErrAPIMissing):
	case end.Err != nil:
		r.err = end.Err
	case end.Offset >= 0:
		r.survived = min(r.survived, end.Offset)
	}
}

// truncated reports whether the log has lost offsets that a view had seen.
func (r *reading) truncated() bool {
	return r.survived < int64(r.of.before.highWatermark)
}

// doubtTruncation records the offsets that an election has removed, or where it may have removed some.
func (r *reading) doubtTruncation(now time.Time) {
	c := r.of
	switch {
	case r.repeated:
	case r.truncated():
		c.recordRemoval(r.survived, int64(c.before.highWatermark)-1, now)
	case c.before.known && c.electedUncleanly():
		c.doubt(r.survived, int64(c.before.highWatermark)-1, lag.OutcomeTruncated, now)
	case c.electedUncleanly(), c.electionUnknown() && r.writers == transactional:
		c.doubt(r.window.From, int64(c.after.highWatermark)-1, lag.OutcomeTruncated, now)
	}
}
