package logtime

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A Search holds the positions that may need timestamp lookups in one sweep.
type Search struct {
	tracker *Tracker
	period  time.Duration
	// observed has, by topic and partition number, the offset from which no lookup is needed.
	observed map[string][]lag.OptionalInt[lag.Offset]
	open     []undated
	scratch  history

	// The passes share these buffers. After a start, they have an entry for nearly every partition.
	unknown, refining []lag.WantedDate
	chosen            map[*lag.Partition]int // index in refining, or -1
}

// Search begins a search for the next sample. It does not change the tracker.
func (t *Tracker) Search(s *lag.Sample, period time.Duration) *Search {
	observed := make(map[string][]lag.OptionalInt[lag.Offset], len(s.Topics))
	for i := range s.Topics {
		topic, tracked := &s.Topics[i], t.topics.Continued(&s.Topics[i])
		if tracked == nil {
			continue
		}
		from := make([]lag.OptionalInt[lag.Offset], len(topic.Partitions))
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			if h := tracked.Partition(p.Number).continuedBy(p); h != nil && int(p.Number) == j {
				from[j] = h.observedFrom(p, period)
			}
		}
		observed[topic.Name] = from
	}
	return &Search{tracker: t, period: period, observed: observed, chosen: make(map[*lag.Partition]int)}
}

// Observed reports whether sweeps have seen every record from some committed offsets on arrive. That holds for
// most groups, whose state then need not be loaded from memory.
func (d *Search) Observed(topic string, commits []lag.Commit) bool {
	byPartition := d.observed[topic]
	for _, c := range commits {
		if c.Partition < 0 || int(c.Partition) >= len(byPartition) {
			return false
		}
		if from, known := byPartition[c.Partition].Get(); !known || c.Offset.OrZero() < from {
			return false
		}
	}
	return true
}

// Add asks for the age of a position below the high watermark, unless the sweeps alone settle that age.
func (d *Search) Add(topic *lag.Topic, p *lag.Partition, position lag.Offset) {
	m, settled := d.tracker.topics.Continued(topic).Partition(p.Number), false
	if h := m.continuedBy(p); h != nil && h.endsAbove(position) {
		settled = h.settled(position, p.LastStable.Within.Answered, d.period)
	} else if h != nil {
		settled = h.settlesNewRecords(p, d.period)
	}
	if !settled {
		d.open = append(d.open, undated{topic.Name, p.Number, position, m})
	}
}

type undated struct {
	topic     string
	partition int32
	position  lag.Offset
	tracked   *partition // nil if the partition is new
}

// Next returns the lookups for unknown time lags, then those that only refine a time lag, at most one per
// partition. Call it before each pass over a sweep, with the Datings so far. Each call overwrites the previous list.
func (d *Search) Next(s *lag.Sample) []lag.WantedDate {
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
func (d *Search) preview(m *partition, p *lag.Partition) *history {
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
func (m *partition) continuedBy(p *lag.Partition) *history {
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
