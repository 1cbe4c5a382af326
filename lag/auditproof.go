package lag

import (
	"cmp"
	"strconv"
	"time"
)

// recommendedProofRetention lets a hang that begins on a Friday be repaired on Monday.
const recommendedProofRetention = 72 * time.Hour

// Compaction holds the settings that decide when a compacted topic loses a key's older records.
type Compaction struct {
	// MinLag is min.compaction.lag.ms, the age below which no record is removed.
	MinLag time.Duration
	// The active segment is never compacted. It rolls at SegmentBytes, or after SegmentTime: the
	// lesser of segment.ms and max.compaction.lag.ms.
	SegmentBytes int64
	SegmentTime  time.Duration
}

// proofRetention checks how long __transaction_state is certain to keep a transaction's records.
// The segment settings guarantee nothing, because a segment can roll right after a hang.
func proofRetention(t *AuditedTopic) Check {
	c := Check{Name: ProofRetention}
	if t == nil {
		c.addUnchecked(1, GapNotListed)
		return c.decide(false)
	}
	compaction, known := t.Compaction.Get()
	if !known {
		c.addUnchecked(1, cmp.Or(t.ConfigGap, GapAPIMissing))
		return c.decide(false)
	}
	c.Value = strconv.FormatInt(compaction.MinLag.Milliseconds(), 10)
	return c.decide(compaction.MinLag < recommendedProofRetention)
}
