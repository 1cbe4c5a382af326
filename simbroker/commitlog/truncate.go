package commitlog

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// AssignEpoch records that the leader of this epoch starts writing at the log
// end.
func (l *Log) AssignEpoch(epoch kafka.LeaderEpoch) { l.epochs.assign(epoch, l.logEnd) }

// LatestEpoch returns the last leader epoch in the log, -1 if there is none.
func (l *Log) LatestEpoch() kafka.LeaderEpoch {
	epoch, _ := l.epochs.latest()
	return epoch
}

// EpochAt returns the leader epoch of the record at the offset, -1 if unknown.
func (l *Log) EpochAt(offset kafka.Offset) kafka.LeaderEpoch { return l.epochs.at(offset) }

// EndOfEpoch returns the largest epoch in the log that is not above the
// requested one, and its end offset. It returns UndefinedEpochEnd if that
// cannot be determined, for example if the log has no such epoch yet (rule E5).
func (l *Log) EndOfEpoch(requested kafka.LeaderEpoch) EpochEnd {
	return l.epochs.end(requested, l.logEnd)
}

// TruncateTo removes the batch that contains the offset and all later batches
// (rule C13). It rolls back the producer state, so a transaction whose marker
// is removed is open again.
func (l *Log) TruncateTo(offset kafka.Offset, nowMs int64) {
	if offset >= l.logEnd {
		// An epoch may have begun at the log end without a record.
		l.epochs.truncateFromEnd(l.logEnd)
		return
	}
	if offset < l.segments[0].base {
		l.Reset(offset, nowMs)
		return
	}
	keep := l.segmentOf(offset) + 1
	for _, s := range l.segments[keep:] {
		l.producers.DropSnapshot(s.base)
	}
	l.segments = slices.Clone(l.segments[:keep])
	l.active().truncate(offset)
	l.logEnd = offset
	l.logStart = min(l.logStart, offset)
	l.cleaned = min(l.cleaned, offset)
	l.epochs.truncateFromEnd(offset)
	from, replay := l.producers.Truncate(l.logStart, l.logEnd, nowMs, l.expireMs())
	l.rebuild(from, replay)
	l.highWatermark = min(l.highWatermark, l.logEnd)
	l.producers.Replicated(l.highWatermark)
	l.findUnstable()
}

// Reset empties the log and restarts it at the offset. A follower does this if
// its log ends before the leader's log start offset (rules F7 and F9).
func (l *Log) Reset(offset kafka.Offset, nowMs int64) {
	l.segments = []*segment{newSegment(offset, nowMs)}
	l.epochs.clear()
	l.producers.Reset(offset)
	l.logStart, l.logEnd, l.highWatermark, l.cleaned = offset, offset, offset, offset
	l.findUnstable()
}

// rebuild replays the batches from the offset into the producers and takes a
// snapshot at the log end.
func (l *Log) rebuild(from kafka.Offset, replay bool) {
	if replay {
		for b := range l.Batches(from) {
			l.replay(b)
		}
	}
	l.producers.AdvanceTo(l.logEnd)
	l.producers.TakeSnapshot()
}

// Checkpoint writes the high watermark to disk, as brokers do every few
// seconds (replication-offset-checkpoint).
func (l *Log) Checkpoint() { l.checkpoint = l.highWatermark }

// CheckpointStart writes the log start offset to disk, as brokers do every minute
// (log-start-offset-checkpoint).
func (l *Log) CheckpointStart() { l.savedStart = l.logStart }

// Recover resets the log to the state that a restarted broker finds on disk
// (rule C12). A clean shutdown has written the checkpoint and a producer
// snapshot. After a kill, the whole last segment is replayed, even below the
// log start offset. In both cases unreplicated markers count as replicated, so
// the last stable offset may jump forward. After a kill, records deleted since
// the last log start checkpoint reappear if their segments still exist.
func (l *Log) Recover(clean bool, nowMs int64) {
	if clean {
		l.Checkpoint()
		l.CheckpointStart()
		l.producers.AdvanceTo(l.logEnd)
		l.producers.TakeSnapshot()
	} else {
		l.logStart = min(l.logStart, max(l.savedStart, l.segments[0].base))
		l.recoverSegment(nowMs)
	}
	if clean && !l.producers.HasSnapshots() {
		l.producers.Reset(l.logEnd)
	} else {
		from, replay := l.producers.Recover(l.logStart, l.logEnd, nowMs, l.expireMs())
		l.rebuild(from, replay)
	}
	l.highWatermark = min(max(l.checkpoint, l.logStart), l.logEnd)
	l.producers.Replicated(l.highWatermark)
	l.findUnstable()
}

// recoverSegment replays the last segment, which a kill leaves unflushed, onto
// the state before it, and keeps the result as a snapshot.
func (l *Log) recoverSegment(nowMs int64) {
	base := l.active().base
	from, replay := l.producers.Recover(l.logStart, base, nowMs, l.expireMs())
	if replay {
		for b := range l.Batches(from) {
			if b.BaseOffset >= base {
				break
			}
			l.replay(b)
		}
	}
	for _, b := range l.active().batches {
		l.replay(b)
	}
	l.producers.AdvanceTo(max(l.logEnd, l.logStart))
	l.producers.TakeSnapshot()
}
