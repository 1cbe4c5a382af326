package forecast

import (
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Wait is a record that a group has yet to read.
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
	next := value(row.Committed) + lag.Offset(value(row.Lost)) + lag.Offset(row.Empty)
	return Wait{topic, row.Partition, next, view.Ended.Add(-max(value(history.Age(row)), row.WaitingFor)).UnixMilli()}
}

// Search finds the timestamps by which retention deletes some records of one partition.
//
// The time lag cannot serve: it mostly comes from observed append times, but retention follows record
// timestamps, which are older in a backfill. Kafka deletes segments in order, each by its newest
// timestamp. So the timestamp of any record up to an offset bounds that offset's deletion, and
// timestamp lookups find the newest of those records.
type Search struct {
	Waits     []Wait
	Retention time.Duration
	// Stamps holds the results of earlier lookups. Views may share the slice, so the methods
	// never modify its elements.
	Stamps []lag.Stamp
}

const (
	// precision is the least error that a search tolerates, in milliseconds. It is about one sweep.
	precision = 10_000
	// usable is an error, in milliseconds, that is too small to cause a false alert. A bound
	// with that error is used before the search ends.
	usable = 60_000
	// The time lag is accurate to 1/lagError of its value.
	lagError = 8
	// A search ends at an error of 1/leftError of the time left, so that a distant deadline
	// costs few lookups. Between lookups, the error may grow by staleFactor.
	leftError, staleFactor = 100, 2
	// backfillFactor multiplies the age of each lookup that finds no older record. Eight lookups then
	// span five years.
	backfillFactor = 8
	// Each lookup narrows a bracket by at least 1/leastStep, even if interpolation fails.
	leastStep = 8
)

// bracket holds the closest lookup results below and above a record's offset.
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
	low, likely := value(b.low.Timestamp), w.appended
	if b.high != nil {
		likely = min(likely, b.high.Asked)
	}
	return low, b.exact || likely-low <= max(usable, (now-low)/lagError, staleFactor*tolerance(low, retention, now))
}

// tolerance returns by how much a bound may be early.
func tolerance(timestamp int64, retention time.Duration, now int64) int64 {
	return max(precision, (min(timestamp, now)+retention.Milliseconds()-now)/leftError)
}

// Trim drops the stamps that no wait needs, and the stamps outside the log.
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
		stamp.Offset, stamp.Timestamp = offset, lag.Known(d.Dated.UnixMilli())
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
// estimated append time, moves outward until the record is bracketed, and then
// interpolates.
func (s *Search) probe(w Wait, now int64) (timestamp int64, wanted bool) {
	b := bracketOf(s.Stamps, w.offset)
	switch {
	case b.exact:
		return 0, false
	case b.low == nil && b.high == nil:
		return w.appended - precision/2, true
	case b.low == nil && w.appended-b.high.Asked < 2*precision: // only the first lookup was too late
		return b.high.Asked - max(precision, (now-b.high.Asked)/lagError), b.high.Asked > 0
	case b.low == nil: // a backfill
		return now - backfillFactor*max(precision, now-b.high.Asked), b.high.Asked > 0
	}
	low := value(b.low.Timestamp)
	tolerance := tolerance(low, s.Retention, now)
	if b.high == nil {
		// Steps of half the error pass the record in two lookups.
		return max(w.appended-precision/2, low+max(precision, (now-low)/lagError/2)), w.appended+(now-w.appended)/lagError-low > tolerance
	}
	width := b.high.Asked - low
	share := float64(w.offset-b.low.Offset) / float64(b.high.Offset-b.low.Offset)
	if !b.high.Timestamp.IsKnown() {
		share = 0.5 // the log ended at some time before that lookup
	}
	guess := low + int64(share*float64(width))
	return min(max(guess, low+width/leastStep), b.high.Asked-width/leastStep), width > tolerance
}
