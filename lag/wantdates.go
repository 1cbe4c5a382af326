package lag

import (
	"slices"
	"time"
)

// WantedDate requests a timestamp lookup. A Dating is its result.
type WantedDate struct {
	Topic     string
	Partition int32
	Timestamp time.Time
	// Recent is an alternative to a Timestamp at the start of the log. It takes more
	// lookups but avoids old segments. It is zero for any other Timestamp.
	Recent time.Time
}

// SearchDates returns a function that lists the timestamp lookups that time lags need, at most one
// per partition. Call it before each pass over a sweep, with the Datings so far. The committed
// offsets are visited only once, and the tracker does not change.
func (t *Tracker) SearchDates(s *Sample) func(*Sample) []WantedDate {
	search := &dateSearch{period: t.settings.Period}
	all := t.readers(s, func(string, topicReader) bool { return true })
	t.eachUnread(s, all, func(u *unread) {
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

// A dateSearch holds the positions that may need timestamp lookups in one sweep.
type dateSearch struct {
	period  time.Duration
	open    []undated
	scratch history
}

type undated struct {
	topic     string
	partition int32
	position  Offset
	tracked   *partitionTracker // nil if the partition is new
}

// next returns the lookups for unknown time lags, then the lookups that only refine a time lag.
func (d *dateSearch) next(s *Sample) []WantedDate {
	var unknown, refining []WantedDate
	chosen := make(map[*Partition]int) // index in refining, or -1
	topic := &Topic{}
	d.open = slices.DeleteFunc(d.open, func(u undated) (done bool) {
		if topic.Name != u.topic {
			topic = s.topic(u.topic)
		}
		p := partitionOf(topic, u.partition)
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
		switch want := (WantedDate{u.topic, u.partition, timestamp, h.stepBack(u.position, at)}); {
		case !ok:
			return true
		case !known:
			if taken {
				refining[earlier] = WantedDate{}
			}
			chosen[p], unknown = -1, append(unknown, want)
		case !taken:
			chosen[p], refining = len(refining), append(refining, want)
		}
		return false
	})
	return append(unknown, slices.DeleteFunc(refining, func(w WantedDate) bool { return w.Topic == "" })...)
}

// preview returns a partition's history as it will be with the sample. It is valid until
// the next call.
func (d *dateSearch) preview(m *partitionTracker, p *Partition) *history {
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

// settledBefore reports whether the sweeps alone settle the position's age, and the sample
// cannot undo that by a truncation. It saves a copy of the history in the usual case.
func (u *unread) settledBefore(period time.Duration) bool {
	if u.tracked == nil || u.tracked.history == nil {
		return false
	}
	h := u.tracked.history
	if !h.hasLEO || h.epoch != u.partition.LeaderEpoch {
		return false // a first LEO or a new leader invalidates points
	}
	n := len(h.points)
	if n == 0 || n >= maxPoints {
		return false // an empty history settles nothing, and a full one is about to drop a point
	}
	last := h.points[n-1]
	switch {
	case last.offset > u.view.HighWatermark.OrZero():
		return false
	case u.position < last.offset:
		return h.settled(u.position, u.at(), period)
	}
	// The record was appended between the last sweep and this sweep.
	_, within, _ := u.partition.end()
	return !last.exact() && span{from: last.after(), to: within.Answered.UnixMilli()}.accurate(0, period)
}
