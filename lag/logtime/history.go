package logtime

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// maxPoints limits the size of one history. Beyond that size, points are thinned so that gaps grow
// with age.
const maxPoints = 128

// accuracyDivisor limits the error of a reported age to an eighth of that age. A relative limit lets a
// few points cover days.
const accuracyDivisor = 8

// history bounds the time at which each offset of a partition was appended. Its inputs
// are the log end offsets that sweeps read and the results of timestamp lookups.
//
// It stores points, sorted by offset:
//
//	                 before   after
//	offsets ────────────▶┃     ┃◀──────────── offsets
//	below the point:     ┃     ┃     at or above it:
//	appended by then     ┃     ┃     appended no earlier
//
// An idle log has one point whose two times move apart. A busy log has one point per
// sweep, with both times at that sweep.
//
// A log that is truncated in a leader change reuses offsets. A point's after bound
// stays valid, because the new records are even younger. Its before bound stays valid
// only below the HWM, since a clean election never truncates below that.
//
// The HWM alone does not bound the offsets at or above it, because the log may extend
// further. It stands in for the LEO only if the broker has never returned a LEO.
type history struct {
	points []point

	// hasLEO is set once the broker has returned a LEO.
	hasLEO bool

	// durable is the last HWM. Only an unclean election truncates below it. epoch is the
	// last leader epoch.
	durable lag.Offset
	epoch   lag.LeaderEpoch

	tokens   int
	lookups  int // so far
	refilled time.Time
}

// observe records that the log ended at end at some time within the window. With least,
// logEnd is only a lower bound. end must not be below the last point.
func (h *history) observe(end lag.Offset, within *lag.Window, least bool) {
	sent, responded := within.Sent.UnixMilli(), within.Answered.UnixMilli()
	n := len(h.points)
	if n == 0 && least {
		return
	}
	if n > 0 {
		last := &h.points[n-1]
		if least {
			sent = last.after()
		}
		if last.offset == end {
			last.setAfter(max(last.after(), sent), observed) // the record may have been truncated
			return
		}
		responded = max(responded, last.after())
		sent = max(sent, last.after())
	}
	h.reserve()
	h.points = append(h.points, newPoint(end, responded, sent, observed))
	for len(h.points) > maxPoints {
		h.thin()
	}
}

// reserve ensures capacity for one more point. It first drops observed points that
// interpolation reproduces, as long as ages stay accurate to an eighth.
func (h *history) reserve() {
	n := len(h.points)
	if n < cap(h.points) {
		return
	}
	if n > 2 {
		now, kept := h.points[n-1].after(), h.points[:1]
		for i := 1; i < n; i++ {
			if i == n-1 || !h.points[i].redundant(kept[len(kept)-1], h.points[i+1], now) {
				kept = append(kept, h.points[i])
			}
		}
		h.points = kept
	}
	h.grow()
}

// grow adds capacity in small steps, because histories are most of the exporter's memory.
func (h *history) grow() {
	if n := len(h.points); n == cap(h.points) {
		h.points = append(make([]point, 0, n+min(n+2, 8)), h.points...)
	}
}

// redundant reports whether p lies close to the line between its neighbours.
func (p point) redundant(low, high point, now int64) bool {
	if p.origin() != observed || low.origin() != observed {
		return false // interpolation cannot replace the result of a timestamp lookup
	}
	gap := high.before - low.after()
	if age := now - high.before; gap > age/accuracyDivisor {
		return false
	}
	onLine := low.after() + int64(float64(gap)*float64(p.offset-low.offset)/float64(high.offset-low.offset))
	return max(p.before, p.after())-onLine <= gap/accuracyDivisor && onLine-min(p.before, p.after()) <= gap/accuracyDivisor
}

// truncate records that the log may have been truncated to from or above since the last
// sweep. By now it had grown back to end.
func (h *history) truncate(from, end lag.Offset, now int64) {
	i := h.at(from)
	for n := len(h.points); n > 0 && h.points[n-1].offset > end; n-- {
		h.points = h.points[:n-1]
	}
	if i >= 0 && i < len(h.points) && h.points[i].offset == from {
		h.points[i].setAfter(h.points[i].after(), observed) // the record may have been truncated
	}
	for i++; i < len(h.points); i++ {
		p := &h.points[i]
		p.before = max(now, p.after())
		p.setAfter(p.after(), observed)
	}
}

// at returns the index of the last point at or below an offset, or −1. If the offset
// lies between two points, it inserts a point with their bounds.
func (h *history) at(offset lag.Offset) int {
	i := h.floor(offset)
	if i < 0 || i+1 == len(h.points) || h.points[i].offset == offset {
		return i
	}
	low, high := &h.points[i], &h.points[i+1]
	h.points = slices.Insert(h.points, i+1, newPoint(offset, high.before, low.after(), low.origin()&skewed))
	return i + 1
}

// forgetBelow drops the points that are not needed for offset and above.
func (h *history) forgetBelow(offset lag.Offset) {
	drop := 0
	for drop+1 < len(h.points) && h.points[drop+1].offset <= offset {
		drop++
	}
	if drop > 0 {
		h.points = slices.Delete(h.points, 0, drop)
	}
}

// thin drops the point that leaves the smallest gap relative to its age. It keeps the
// first and last points.
func (h *history) thin() {
	now := h.points[len(h.points)-1].after()
	drop, least := 1, math.Inf(1)
	for i := 1; i < len(h.points)-1; i++ {
		gap := h.points[i+1].before - h.points[i-1].after()
		if loss := float64(gap) / float64(max(1, now-h.points[i].after())); loss < least {
			drop, least = i, loss
		}
	}
	h.points = slices.Delete(h.points, drop, drop+1)
}

// span is a time range with a best estimate.
type span struct {
	from, to, best int64
	lookedUp       bool // from is a record's timestamp
}

// width returns the maximum error of the estimate.
func (s span) width() time.Duration { return time.Duration(s.to-s.from) * time.Millisecond }

// appended returns when an offset was appended. ok is false unless both bounds are
// known.
func (h *history) appended(offset lag.Offset) (s span, ok bool) {
	i := h.floor(offset)
	if i < 0 && h.startsAtOldestRecord() {
		i, offset = 0, h.points[0].offset // compaction removed the earlier records
	}
	if i < 0 || i+1 == len(h.points) {
		return span{}, false
	}
	low, high := &h.points[i], &h.points[i+1]
	s = span{from: low.after(), to: low.after(), best: low.after(), lookedUp: low.exact()}
	if low.skewed() || low.hasTimestampOf(offset) {
		return s, true
	}
	s.to = max(low.after(), high.before)
	part := float64(offset - low.offset)
	if !low.exact() {
		part += 0.5 // assume the middle of the offset's interval
	}
	s.best = s.from + int64(part/float64(high.offset-low.offset)*float64(s.to-s.from))
	return s, true
}

// startsAtOldestRecord reports whether the first point is the result of a lookup of timestamp 0.
func (h *history) startsAtOldestRecord() bool {
	return len(h.points) > 0 && h.points[0].exact() && h.points[0].before <= 0
}

// floor returns the index of the last point at or below an offset, or −1.
func (h *history) floor(offset lag.Offset) int {
	// Most groups are near the end, where a scan causes fewer cache misses than bisection.
	const scanned = 6
	older := max(0, len(h.points)-scanned)
	for i := len(h.points) - 1; i >= older; i-- {
		if h.points[i].offset <= offset {
			return i
		}
	}
	return sort.Search(older, func(i int) bool { return h.points[i].offset > offset }) - 1
}

// age returns the time from an offset's append until at. ok is false unless the age is
// accurate to two periods or to an eighth. It is also false from PlausibleAge on,
// because clients can set arbitrary timestamps.
func (h *history) age(offset lag.Offset, at time.Time, period time.Duration) (age time.Duration, ok bool) {
	s, bounded := h.appended(offset)
	if !bounded {
		return 0, false
	}
	age = s.age(at)
	return age, s.accurate(age, period)
}

// leastAge returns for how long an offset is known to have existed, or 0.
func (h *history) leastAge(offset lag.Offset, at time.Time) time.Duration {
	for _, later := range h.points[h.floor(offset)+1:] {
		if !later.exact() { // a record's timestamp can be older than the record
			return max(0, at.Sub(time.UnixMilli(later.before)))
		}
	}
	return 0
}

func (s span) accurate(age, period time.Duration) bool {
	return s.width() <= max(2*period, age/accuracyDivisor) && age < lag.PlausibleAge
}

// age returns the time since the best estimate, at least 0. It is in whole
// milliseconds, like Kafka's timestamps: more digits would only make scrapes compress
// worse.
func (s span) age(at time.Time) time.Duration {
	const longest = math.MaxInt64 / int64(time.Millisecond) // a client can set any timestamp
	return time.Duration(min(max(0, at.UnixMilli()-s.best), longest)) * time.Millisecond
}

// record applies one partition of a sample and returns the number of skewed timestamps.
func (h *history) record(p *lag.Partition) (skewed int) {
	end, within, least := logEnd(p)
	if within == nil {
		return 0
	}
	h.refill(within.Answered)
	if !least && !h.hasLEO {
		h.points, h.hasLEO = h.points[:0], true // the earlier points were HWMs, not LEOs
	}
	leoFell := !least && h.endsAbove(end)
	h.trackTruncation(p, end, leoFell, within.Answered.UnixMilli())
	if !h.endsAbove(end) {
		h.observe(end, within, least && h.hasLEO)
	}
	for _, d := range p.Datings {
		if !h.recordLookup(d) {
			skewed++
		}
	}
	return skewed
}

// endsAbove reports whether the history has a point above an offset.
func (h *history) endsAbove(offset lag.Offset) bool {
	return len(h.points) > 0 && h.points[len(h.points)-1].offset > offset
}

// trackTruncation invalidates the points that a truncation may affect. After a leader
// change or a drop of the LEO, those are the points above the HWM. A drop of the HWM
// means an unclean election, which can affect any point.
func (h *history) trackTruncation(p *lag.Partition, end lag.Offset, leoFell bool, now int64) {
	hwm := p.HighWatermark.Value()
	hwmFell := hwm.IsKnown() && hwm.OrZero() < h.durable
	switch {
	case hwmFell || end < h.durable:
		h.truncate(0, end, now)
		h.durable = 0
	case leoFell || p.LeaderEpoch != h.epoch:
		h.truncate(h.durable, end, now)
	}
	h.epoch = p.LeaderEpoch
	if hwm.IsKnown() {
		h.durable = hwm.OrZero()
	}
}

// logEnd returns the LEO and when it was read. Without a LEO it returns the HWM and sets
// least. Without either, within is nil.
func logEnd(p *lag.Partition) (end lag.Offset, within *lag.Window, least bool) {
	hwm, leo := p.HighWatermark.Value(), p.LogEnd.Value()
	switch {
	case leo.IsKnown():
		return max(leo.OrZero(), hwm.OrZero()), p.LogEnd.Within, false
	case hwm.IsKnown():
		return hwm.OrZero(), p.HighWatermark.Within, true
	default:
		return 0, nil, false
	}
}
