// Package commitlog implements one replica's partition log, like Kafka's UnifiedLog.
// It holds batches in segments with sparse indexes, the four offsets, the aborted
// transaction index and the leader epoch cache (KIP-98, KIP-101; sections A, B, D and
// E of simbroker/kafka-semantics.md).
//
//	log start          last stable        high watermark        log end
//	    │ read_committed    │ read_uncommitted    │ replicas only    │
//	    ├───────────────────┼─────────────────────┼──────────────────┤
//
// The log guarantees log start ≤ high watermark ≤ log end, and last stable ≤ high
// watermark. The last stable offset can precede the log start after a deletion that
// ends inside a batch of an open transaction (rule B9). Batches keep the producer's
// bytes. The leader sets the base offset and epoch, and rewrites timestamps only with
// LogAppendTime.
//
// All data is in memory, including the simulated disk. Recover discards the state that
// a restart loses. Tiered storage is not simulated. A Log has no locks and belongs to
// one event loop.
package commitlog

import (
	"fmt"
	"iter"
	"slices"
	"sort"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/producer"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Log is one replica's log of a partition. It always has an active segment.
type Log struct {
	config     *Config
	segments   []*segment
	arena      arena
	producers  *producer.Manager
	epochs     epochs
	expiration func() time.Duration // producer.id.expiration.ms

	logStart      kafka.Offset
	logEnd        kafka.Offset
	highWatermark kafka.Offset
	unstable      kafka.Offset // the first unstable offset; NoOffset if there is none

	checkpoint kafka.Offset // the high watermark as it was last written to disk
	savedStart kafka.Offset // the log start offset, likewise
	cleaned    kafka.Offset // offset up to which the log has been cleaned
}

// New returns an empty log that starts at offset 0. The config may be shared
// between logs and must not be modified. The log calls expiration for
// producer.id.expiration.ms whenever it loads or expires producers.
func New(config *Config, expiration func() time.Duration, nowMs int64) *Log {
	return &Log{
		config:     config,
		segments:   []*segment{newSegment(0, nowMs)},
		producers:  producer.NewManager(0),
		expiration: expiration,
		unstable:   kafka.NoOffset,
	}
}

// Configure replaces the topic configuration. The same rules apply as for New.
func (l *Log) Configure(c *Config) { l.config = c }

// Config returns the topic's current configuration.
func (l *Log) Config() Config { return *l.config }

// LogStartOffset returns the first offset that can be read.
func (l *Log) LogStartOffset() kafka.Offset { return l.logStart }

// HighWatermark returns the offset below which all records are replicated.
// Consumers cannot read past it.
func (l *Log) HighWatermark() kafka.Offset { return l.highWatermark }

// LogEndOffset returns the offset of the next record.
func (l *Log) LogEndOffset() kafka.Offset { return l.logEnd }

// LastStableOffset returns the limit for read_committed consumers: the lower of
// the first unstable offset and the high watermark (rule C10).
func (l *Log) LastStableOffset() kafka.Offset {
	if l.unstable != kafka.NoOffset && l.unstable < l.highWatermark {
		return l.unstable
	}
	return l.highWatermark
}

// Size returns the number of bytes in the log.
func (l *Log) Size() int64 {
	var n int64
	for _, s := range l.segments {
		n += s.size
	}
	return n
}

// Batches iterates from the batch that contains the offset to the log end
// offset. The log must not change during the iteration.
func (l *Log) Batches(from kafka.Offset) iter.Seq[Batch] {
	return func(yield func(Batch) bool) {
		for _, s := range l.segments[l.segmentOf(from):] {
			for _, b := range s.batches[s.find(from):] {
				if !yield(b) {
					return
				}
			}
		}
	}
}

// Producers lists the log's producer states, ordered by ID.
func (l *Log) Producers() []producer.State { return l.producers.States() }

// StartVerification returns the guard that is needed to open a transaction
// (rule G10); see producer.Manager. It returns INVALID_PRODUCER_EPOCH if the
// log has a later epoch, so the coordinator need not be contacted.
func (l *Log) StartVerification(p kafka.Producer, firstSequence int32, epochBump bool, nowMs int64) (producer.Guard, error) {
	if l.producers.Fenced(p) {
		return producer.Guard{}, kafka.ErrInvalidProducerEpoch
	}
	return l.producers.StartVerification(p, firstSequence, epochBump, nowMs), nil
}

// ExpireProducers removes idle producers (rule C11).
func (l *Log) ExpireProducers(nowMs int64) { l.producers.Expire(nowMs, l.expireMs()) }

func (l *Log) expireMs() int64 { return l.expiration().Milliseconds() }

// segmentOf returns the index of the segment that contains the offset.
func (l *Log) segmentOf(offset kafka.Offset) int {
	i := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].base > offset })
	return max(i-1, 0)
}

func (l *Log) active() *segment { return l.segments[len(l.segments)-1] }

// roll begins a segment at the log end, with a snapshot of the producers.
func (l *Log) roll(nowMs int64) {
	if l.active().base == l.logEnd && l.active().size == 0 {
		return
	}
	l.segments = append(l.segments, newSegment(l.logEnd, nowMs))
	l.producers.AdvanceTo(l.logEnd)
	l.producers.TakeSnapshot()
}

// AdvanceHighWatermark raises a leader's high watermark, at most to the log end
// offset, and reports whether it moved. It never decreases on a leader (rule
// F1).
func (l *Log) AdvanceHighWatermark(to kafka.Offset) bool {
	if to > l.logEnd {
		panic(fmt.Sprintf("commitlog: high watermark %d beyond the log end %d", to, l.logEnd))
	}
	if to <= l.highWatermark {
		return false
	}
	l.setHighWatermark(to)
	return true
}

// FollowHighWatermark adopts the leader's high watermark, capped at the local
// log end offset (rule F3). The value may decrease.
func (l *Log) FollowHighWatermark(leaders kafka.Offset) {
	l.setHighWatermark(min(max(leaders, l.logStart), l.logEnd))
}

func (l *Log) setHighWatermark(to kafka.Offset) {
	if to == l.highWatermark {
		return
	}
	l.highWatermark = to
	l.producers.Replicated(to)
	l.findUnstable()
}

// findUnstable updates the first unstable offset. An offset before the log
// start offset is replaced by the base offset of the batch that contains the
// log start offset (rule B9).
func (l *Log) findUnstable() {
	first, ok := l.producers.FirstUnstableOffset()
	if !ok {
		l.unstable = kafka.NoOffset
		return
	}
	if first < l.logStart {
		first = l.batchBase(l.logStart)
	}
	l.unstable = first
}

// batchBase returns the base offset of the batch that contains the offset or
// follows it, the log end if there is none.
func (l *Log) batchBase(offset kafka.Offset) kafka.Offset {
	for b := range l.Batches(offset) {
		return b.BaseOffset
	}
	return l.logEnd
}

// DeleteBefore raises the log start offset and reports whether it moved (rules
// B8 and B9). It returns OFFSET_OUT_OF_RANGE for an offset above the high
// watermark. The next DeleteOldSegments removes the obsolete segments.
func (l *Log) DeleteBefore(offset kafka.Offset) (raised bool, err error) {
	if offset > l.highWatermark {
		return false, kafka.ErrOffsetOutOfRange
	}
	return l.raiseLogStart(offset), nil
}

func (l *Log) raiseLogStart(to kafka.Offset) bool {
	if to <= l.logStart {
		return false
	}
	l.logStart = to
	l.epochs.truncateFromStart(to)
	l.producers.LogStartAdvanced(to)
	l.findUnstable()
	return true
}

// DeleteOldSegments applies retention and returns the number of deleted
// segments (rule B7). It deletes whole segments, oldest first, that are
// entirely below the high watermark and exceed the time or size limit or
// precede the log start offset. Open transactions do not prevent deletion.
func (l *Log) DeleteOldSegments(nowMs int64) int {
	n := l.deleteWhile(nowMs, func(i int) bool {
		return i+1 < len(l.segments) && l.segments[i+1].base <= l.logStart
	})
	if !l.config.Delete {
		return n
	}
	if limit := l.config.RetentionBytes; limit >= 0 {
		excess := l.Size() - limit
		n += l.deleteWhile(nowMs, func(i int) bool {
			excess -= l.segments[i].size
			return excess >= 0
		})
	}
	if limit := l.config.RetentionTime; limit >= 0 {
		n += l.deleteWhile(nowMs, func(i int) bool {
			return nowMs-l.segments[i].largestTimestampMs() > limit.Milliseconds()
		})
	}
	return n
}

func (l *Log) deleteWhile(nowMs int64, expired func(i int) bool) int {
	n := 0
	for ; n < len(l.segments); n++ {
		last := n == len(l.segments)-1
		end := l.logEnd
		if !last {
			end = l.segments[n+1].base
		}
		if last && l.segments[n].size == 0 || l.highWatermark < end || !expired(n) {
			break
		}
	}
	if n == 0 {
		return 0
	}
	if n == len(l.segments) {
		l.roll(nowMs)
	}
	gone := l.segments[:n]
	l.segments = slices.Clone(l.segments[n:])
	l.raiseLogStart(l.segments[0].base)
	for _, s := range gone {
		l.producers.DropSnapshot(s.base)
	}
	return n
}

// Check returns an error if an invariant is violated.
func (l *Log) Check() error {
	if l.logStart > l.highWatermark || l.highWatermark > l.logEnd {
		return fmt.Errorf("not log start ≤ high watermark ≤ log end: %v", l)
	}
	if l.LastStableOffset() > l.highWatermark {
		return fmt.Errorf("not last stable offset ≤ high watermark: %v", l)
	}
	next := l.segments[0].base
	for _, s := range l.segments {
		for _, b := range s.batches {
			if b.BaseOffset < next || b.LastOffset() < b.BaseOffset {
				return fmt.Errorf("batch %v does not follow offset %d", b, next)
			}
			next = b.LastOffset() + 1
		}
	}
	if next > l.logEnd {
		return fmt.Errorf("last batch ends at %d, after the log end %d", next, l.logEnd)
	}
	return nil
}

// String formats offsets, epochs and producers on one line.
func (l *Log) String() string {
	return fmt.Sprintf("%d..%d/%d/%d segments %d epochs %v producers %v",
		l.logStart, l.logEnd, l.highWatermark, l.LastStableOffset(), len(l.segments), &l.epochs, l.producers)
}
