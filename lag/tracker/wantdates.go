package tracker

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// SearchDates returns a function that lists the timestamp lookups that time lags need, at most one
// per partition. Call it before each pass over a sweep, with the Datings so far. Each call overwrites
// the previous list. The committed offsets are visited only once, and the tracker does not change.
func (t *Tracker) SearchDates(s *lag.Sample) func(*lag.Sample) []lag.WantedDate {
	search := &dateSearch{period: t.settings.Period, chosen: make(map[*lag.Partition]int)}
	observed := t.observedOffsets(s)
	behind := t.readers(s, func(topic string, r topicReader) bool { return !r.reaches(observed[topic]) })
	t.eachUnread(s, behind, func(u *unread) {
		if !u.settledBefore(search.period) {
			search.open = append(search.open, undated{u.topic, u.partition.Number, u.position, u.tracked})
		}
		if record := u.nextRecord(); record > u.position {
			u.position = record
			if !u.settledBefore(search.period) {
				search.open = append(search.open, undated{u.topic, u.partition.Number, u.position, u.tracked})
			}
		}
	})
	return search.next
}

// observedOffsets returns, by topic and partition number, from which offset on no lookup is needed. Most
// groups are beyond that, and their state need not be loaded from memory.
func (t *Tracker) observedOffsets(s *lag.Sample) map[string][]lag.OptionalInt[lag.Offset] {
	observed := make(map[string][]lag.OptionalInt[lag.Offset], len(s.Topics))
	for i := range s.Topics {
		topic, tracked := &s.Topics[i], t.topics[s.Topics[i].Name]
		if tracked == nil || lag.Recreated(tracked.id, topic.ID) {
			continue
		}
		from := make([]lag.OptionalInt[lag.Offset], len(topic.Partitions))
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			if h := tracked.partition(p.Number).continuedBy(p); h != nil && int(p.Number) == j {
				from[j] = h.observedFrom(p, t.settings.Period)
			}
		}
		observed[topic.Name] = from
	}
	return observed
}

// reaches reports whether each committed offset is at or above a known offset of its partition.
func (r *topicReader) reaches(byPartition []lag.OptionalInt[lag.Offset]) bool {
	for _, c := range r.commits {
		if c.Partition < 0 || int(c.Partition) >= len(byPartition) {
			return false
		}
		if from, known := byPartition[c.Partition].Get(); !known || c.Offset.OrZero() < from {
			return false
		}
	}
	return true
}

// A dateSearch holds the positions that may need timestamp lookups in one sweep.
type dateSearch struct {
	period  time.Duration
	open    []undated
	scratch history

	// The passes share these buffers. After a start, they have an entry for nearly every partition.
	unknown, refining []lag.WantedDate
	chosen            map[*lag.Partition]int // index in refining, or -1
}

type undated struct {
	topic     string
	partition int32
	position  lag.Offset
	tracked   *partitionTracker // nil if the partition is new
}

// next returns the lookups for unknown time lags, then the lookups that only refine a time lag.
func (d *dateSearch) next(s *lag.Sample) []lag.WantedDate {
	unknown, refining, chosen := d.unknown[:0], d.refining[:0], d.chosen
	clear(chosen)
	topic := &lag.Topic{}
	d.open = slices.DeleteFunc(d.open, func(u undated) (done bool) {
		if topic.Name != u.topic {
			topic = s.Topic(u.topic)
		}
		p := topic.Partition(u.partition)
		earlier, taken := chosen[p]
		if earlier < 0 {
			return false
		}
		h, at := d.preview(u.tracked, p), p.LastStable.Within.Answered
		if h.settled(u.position, at, d.period) {
			return true
		}
		_, known := h.age(u.position, at, d.period)
		timestamp, ok := h.probe(u.position, at)
		switch want := (lag.WantedDate{Topic: u.topic, Partition: u.partition, Timestamp: timestamp, Recent: h.stepBack(u.position, at)}); {
		case !ok:
			return true
		case !known:
			if taken {
				refining[earlier] = lag.WantedDate{}
			}
			chosen[p], unknown = -1, append(unknown, want)
		case !taken:
			chosen[p], refining = len(refining), append(refining, want)
		}
		return false
	})
	d.refining = slices.DeleteFunc(refining, func(w lag.WantedDate) bool { return w.Topic == "" })
	d.unknown = append(unknown, d.refining...)
	return d.unknown
}

// preview returns a partition's history as it will be with the sample. It is valid until
// the next call.
func (d *dateSearch) preview(m *partitionTracker, p *lag.Partition) *history {
	h := &d.scratch
	points := slices.Grow(h.points[:0], 2*maxPoints)
	*h = history{}
	if m != nil && m.history != nil {
		*h = *m.history
	}
	h.points = append(points, h.points...)
	h.record(p)
	return h
}

// continuedBy returns the partition's history if a sample can only extend it, and otherwise nil. That
// saves a copy of the history in the usual case. m may be nil.
func (m *partitionTracker) continuedBy(p *lag.Partition) *history {
	if m == nil || m.history == nil {
		return nil
	}
	h := m.history
	if !h.hasLEO || h.epoch != p.LeaderEpoch {
		return nil // a first LEO or a new leader invalidates points
	}
	if n := len(h.points); n == 0 || n >= maxPoints {
		return nil // an empty history settles nothing, and a full one is about to drop a point
	}
	if hwm, known := p.HighWatermark.Value().Get(); !known || h.endsAbove(hwm) {
		return nil // the log may have been truncated
	}
	return h
}

// settledBefore reports whether the sweeps alone settle the position's age.
func (u *unread) settledBefore(period time.Duration) bool {
	switch h := u.tracked.continuedBy(u.partition); {
	case h == nil:
		return false
	case h.endsAbove(u.position):
		return h.settled(u.position, u.at(), period)
	default:
		return h.settlesNewRecords(u.partition, period)
	}
}
