package forecast

import (
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Wait is the next record that a group has to read in a partition.
type Wait struct {
	Topic     string
	Partition int32
	offset    lag.Offset
	appended  int64 // the append time as estimated from the time lag, in Unix milliseconds
}

// Waits returns the next record of each group on each partition with lag. If no group could
// be read, Waits returns previous unchanged. Otherwise the result reuses the memory of
// previous.
func Waits(view *lag.View, previous []Wait) []Wait {
	if len(view.Groups) == 0 && !view.Complete() {
		return previous
	}
	waits := previous[:0]
	for i := range view.Groups {
		for t := range view.Groups[i].AllTopics {
			for k := range t.Partitions {
				if row := &t.Partitions[k]; hasOutlook(t, row) {
					waits = append(waits, waitOf(view, t.Topic, row))
				}
			}
		}
	}
	return waits
}

func waitOf(view *lag.View, topic string, row *lag.GroupPartitionView) Wait {
	next := row.Committed.OrZero() + lag.Offset(row.Lost.OrZero()) + lag.Offset(row.Empty)
	return Wait{topic, row.Partition, next, view.Ended.Add(-max(history.Age(row).OrZero(), row.WaitingFor)).UnixMilli()}
}

// Search finds out how early retention can delete the records that groups wait for in one partition.
//
// Retention goes by the records' timestamps. The time lag does not give those, because it mostly comes
// from the times at which the exporter saw records arrive, and a backfill writes old timestamps.
//
// Kafka deletes segments in order, each once its newest timestamp is older than the retention. So if the
// record at offset 90 has the timestamp 10:00, the record at offset 100 stays until at least 10:00 plus
// the retention. The closer the known record is to offset 100, the better this bound. Kafka only returns
// the offset for a timestamp, not the reverse, so Search tries timestamps until the offset is close enough.
type Search struct {
	Waits     []Wait
	Retention time.Duration
	// Stamps holds the results of earlier lookups. Views may share the slice, so the methods
	// never modify its elements.
	Stamps []lag.Stamp
}

// The error of a bound is by how much it may be earlier than the record's own timestamp.
const (
	// precision is an error, in milliseconds, at which a search always ends. It is about one sweep.
	precision = 10_000
	// usable is an error, in milliseconds, that is too small to cause a false alert. A bound
	// with that error is used before the search ends.
	usable = 60_000
	// The time lag is accurate to 1/lagError of its value.
	lagError = 8
	// A search also ends at an error of 1/leftError of the time until the deletion, so that a distant
	// deletion costs few lookups.
	leftError = 100
	// A bound stays in use until its error is staleFactor times what ends a search. That leaves time for
	// the next lookup.
	staleFactor = 2
	// If a lookup finds no older record, the next one goes backfillFactor times as far into the past. Eight
	// lookups then span five years.
	backfillFactor = 8
	// Each lookup narrows a bracket by at least 1/leastStep, even if interpolation fails.
	leastStep = 8
)

// bracket holds the lookup results that are closest to a record's offset, below and above it.
type bracket struct {
	low, high *lag.Stamp // nil if there is none
	exact     bool       // low is the record itself
}

func bracketOf(stamps []lag.Stamp, offset lag.Offset) (b bracket) {
	for i := range stamps {
		switch s := &stamps[i]; {
		case isNextRecord(s, offset):
			return bracket{low: s, exact: true}
		case s.Offset > offset:
			if b.high == nil || s.Asked < b.high.Asked {
				b.high = s
			}
		case s.Offset < offset && s.Timestamp.IsKnown():
			if b.low == nil || s.Offset > b.low.Offset {
				b.low = s
			}
		}
	}
	return b
}

// isNextRecord reports whether a lookup has found the record that a consumer at an offset reads next.
func isNextRecord(s *lag.Stamp, offset lag.Offset) bool {
	if !s.Timestamp.IsKnown() {
		return false
	}
	firstLeftByCompaction := s.Offset > offset && s.Asked == 0
	return s.Offset == offset || firstLeftByCompaction
}

// timestamp returns a lower bound of the timestamp by which retention deletes the record.
// ok is false while the bound may be much too early, which would raise a false alert.
func (w Wait) timestamp(stamps []lag.Stamp, retention time.Duration, now int64) (timestamp int64, ok bool) {
	b := bracketOf(stamps, w.offset)
	if b.low == nil {
		return 0, false
	}
	low, likely := b.low.Timestamp.OrZero(), w.appended
	if b.high != nil {
		likely = min(likely, b.high.Asked)
	}
	allowedError := max(usable, (now-low)/lagError, staleFactor*tolerance(low, retention, now))
	return low, b.exact || likely-low <= allowedError
}

// tolerance returns the error at which the search for a record ends, given its present bound.
func tolerance(bound int64, retention time.Duration, now int64) int64 {
	untilDeletion := min(bound, now) + retention.Milliseconds() - now
	return max(precision, untilDeletion/leftError)
}

// Trim keeps only the stamps that bracket a wait and are still in the log. It moves each wait past the
// records that were deleted, and drops a wait if no record is left for it.
func (s *Search) Trim(logStart, highWatermark lag.Offset) {
	kept := make([]lag.Stamp, 0, 8) // on the stack
	for _, w := range s.Waits {
		b := bracketOf(s.Stamps, max(w.offset, logStart))
		for _, stamp := range []*lag.Stamp{b.low, b.high} {
			inLog := stamp != nil && stamp.Offset >= logStart && stamp.Offset <= highWatermark
			if inLog && !slices.Contains(kept, *stamp) {
				kept = append(kept, *stamp)
			}
		}
	}
	if !slices.Equal(kept, s.Stamps) {
		s.Stamps = slices.Clone(kept)
	}
	for i := range s.Waits {
		s.Waits[i].offset = max(s.Waits[i].offset, logStart)
	}
	s.Waits = slices.DeleteFunc(s.Waits, func(w Wait) bool { return w.offset >= highWatermark })
}

// Add records the result of a lookup.
func (s *Search) Add(d lag.Dating, highWatermark lag.Offset) {
	stamp := lag.Stamp{Asked: d.Asked.UnixMilli(), Offset: highWatermark}
	if offset, found := d.Offset.Get(); found {
		stamp.Offset, stamp.Timestamp = offset, lag.KnownInt(d.Dated.UnixMilli())
	}
	s.Stamps = append(slices.Clip(s.Stamps), stamp)
}

// Next returns the timestamp of the next lookup, for the oldest record that needs a lookup.
func (s *Search) Next(now time.Time) (timestamp time.Time, wanted bool) {
	oldest := lag.Offset(math.MaxInt64)
	for _, w := range s.Waits {
		if probe, ok := s.probe(w, now.UnixMilli()); ok && w.offset < oldest {
			oldest, timestamp, wanted = w.offset, time.UnixMilli(max(0, probe)), true
		}
	}
	return timestamp, wanted
}

// probe returns the timestamp to look up next for one record. The search starts at the
// estimated append time, moves outward until it has a result on each side of the record, and then
// interpolates between them.
func (s *Search) probe(w Wait, now int64) (timestamp int64, wanted bool) {
	b := bracketOf(s.Stamps, w.offset)
	switch {
	case b.exact:
		return 0, false
	case b.low == nil && b.high == nil:
		return w.firstProbe(), true
	case b.low == nil:
		return w.probeBefore(b.high.Asked, now), b.high.Asked > 0 // no record is older than 0
	}
	low := b.low.Timestamp.OrZero()
	tolerance := tolerance(low, s.Retention, now)
	if b.high == nil {
		latestAppend := w.appended + (now-w.appended)/lagError
		return w.probeAfter(low, now), latestAppend-low > tolerance
	}
	return b.interpolate(w.offset), b.high.Asked-low > tolerance
}

// firstProbe aims just before the record, because only a result at or below its offset gives a bound.
func (w Wait) firstProbe() int64 { return w.appended - precision/2 }

// probeBefore returns the next timestamp if every lookup has found a later record. earliest is the
// earliest timestamp that was looked up.
func (w Wait) probeBefore(earliest, now int64) int64 {
	if onlyFirstProbe := w.appended-earliest < 2*precision; onlyFirstProbe {
		return earliest - max(precision, (now-earliest)/lagError) // the time lag may have been too short
	}
	return now - backfillFactor*max(precision, now-earliest) // the timestamps are old, as in a backfill
}

// probeAfter returns the next timestamp if every lookup has found an earlier record. low is the timestamp
// of the closest one. Each step is half the error of the time lag, so two steps pass the record.
func (w Wait) probeAfter(low, now int64) int64 {
	step := max(precision, (now-low)/lagError/2)
	return max(w.firstProbe(), low+step)
}

// interpolate estimates the timestamp at an offset between low and high, for a constant write rate.
func (b bracket) interpolate(offset lag.Offset) int64 {
	low, high := b.low.Timestamp.OrZero(), b.high.Asked
	share := float64(offset-b.low.Offset) / float64(b.high.Offset-b.low.Offset)
	if !b.high.Timestamp.IsKnown() {
		share = 0.5 // the log ended at some time before that lookup
	}
	width := high - low
	estimate := low + int64(share*float64(width))
	return min(max(estimate, low+width/leastStep), high-width/leastStep)
}
