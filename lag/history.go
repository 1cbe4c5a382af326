package lag

import (
	"math"
	"slices"
	"sort"
	"time"
)

// maxPoints limits the size of one history. Beyond that size, points are thinned so that gaps grow
// with age.
const maxPoints = 128

// accuracyDivisor limits the error of a reported age to an eighth of that age. A relative limit lets a
// few points cover days.
const accuracyDivisor = 8

// plausibleAge is the maximum age accepted from a client-supplied timestamp.
const plausibleAge = 10 * 365 * 24 * time.Hour

// clockTolerance is how far a record's timestamp may be ahead of the exporter's clock
// before it counts as skewed.
const clockTolerance = time.Second

// A lookup that finds no new offset costs a token, so that a log with unordered
// timestamps is not searched forever. One token returns per minute.
const (
	maxTokens   = 24
	tokenRefill = time.Minute
)

// minReach is the least width at which a search brackets an offset instead of finding it.
const minReach = 5 * time.Second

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
	durable Offset
	epoch   LeaderEpoch

	tokens   int
	lookups  int // so far
	refilled time.Time
}

// Dating is the result of a timestamp lookup: ListOffsets returns the first record
// whose timestamp is at least Asked.
type Dating struct {
	Asked time.Time
	// Offset is unknown if every record below the HWM is older than Asked.
	Offset Optional[Offset]
	Dated  time.Time // the record's timestamp; only where Offset is known
}

// observe records that the log ended at end at some time within the window. With least,
// end is only a lower bound. end must not be below the last point.
func (h *history) observe(end Offset, within *Window, least bool) {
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
func (h *history) truncate(from, end Offset, now int64) {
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
func (h *history) at(offset Offset) int {
	i := h.floor(offset)
	if i < 0 || i+1 == len(h.points) || h.points[i].offset == offset {
		return i
	}
	low, high := &h.points[i], &h.points[i+1]
	h.points = slices.Insert(h.points, i+1, newPoint(offset, high.before, low.after(), low.origin()&skewed))
	return i + 1
}

// recordLookup applies a timestamp lookup. It returns false if the record's timestamp
// is later than its observation, which means that the writer's clock is ahead.
func (h *history) recordLookup(d Dating) bool {
	if len(h.points) == 0 {
		return true
	}
	h.tokens--
	h.lookups++
	requested := d.Asked.UnixMilli()
	offset, found := d.Offset.Get()
	switch end := h.points[len(h.points)-1].offset; {
	case !found: // the lookup covers only offsets below the HWM
		if i := h.at(h.durable); i >= 0 {
			h.narrow(i, requested)
		}
		return true
	case offset >= end:
		h.narrow(len(h.points)-1, requested)
		return true
	}
	i, at := slices.BinarySearchFunc(h.points, offset, func(p point, o Offset) int { return int(min(max(p.offset-o, -1), 1)) })
	upper := i
	if at {
		upper++
	}
	after, origin := d.Dated.UnixMilli(), exact
	if latest := h.points[upper].before; after > latest {
		if after-latest > clockTolerance.Milliseconds() {
			origin |= skewed
		}
		after = latest
	}
	if upper > 0 {
		after = max(after, h.points[upper-1].after())
	}
	known := newPoint(offset, requested, after, origin)
	if at {
		h.points[i].setAfter(after, origin)
		h.narrow(i, known.before)
	} else {
		if len(h.points) < maxPoints && !known.skewed() {
			h.tokens++ // the lookup made progress
		}
		h.grow()
		h.points = slices.Insert(h.points, i, known)
		h.narrow(i, known.before)
		if len(h.points) > maxPoints {
			h.thin()
		}
	}
	return !known.skewed()
}

// narrow lowers the before bound of point i, but not below the previous point's after
// bound.
func (h *history) narrow(i int, before int64) {
	p := &h.points[i]
	if i > 0 {
		before = max(before, h.points[i-1].after())
	}
	p.before = min(p.before, before)
}

// forgetBelow drops the points that are not needed for offset and above.
func (h *history) forgetBelow(offset Offset) {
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
func (h *history) appended(offset Offset) (s span, ok bool) {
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
func (h *history) floor(offset Offset) int {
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
// accurate to two periods or to an eighth. It is also false from plausibleAge on,
// because clients can set arbitrary timestamps.
func (h *history) age(offset Offset, at time.Time, period time.Duration) (age time.Duration, ok bool) {
	s, bounded := h.appended(offset)
	if !bounded {
		return 0, false
	}
	age = s.age(at)
	return age, s.accurate(age, period)
}

// leastAge returns for how long an offset is known to have existed, or 0.
func (h *history) leastAge(offset Offset, at time.Time) time.Duration {
	for _, later := range h.points[h.floor(offset)+1:] {
		if !later.exact() { // a record's timestamp can be older than the record
			return max(0, at.Sub(time.UnixMilli(later.before)))
		}
	}
	return 0
}

func (s span) accurate(age, period time.Duration) bool {
	return s.width() <= max(2*period, age/accuracyDivisor) && age < plausibleAge
}

// age returns the time since the best estimate, at least 0. It is in whole
// milliseconds, like Kafka's timestamps: more digits would only make scrapes compress
// worse.
func (s span) age(at time.Time) time.Duration {
	const longest = math.MaxInt64 / int64(time.Millisecond) // a client can set any timestamp
	return time.Duration(min(max(0, at.UnixMilli()-s.best), longest)) * time.Millisecond
}

// settled reports whether an offset needs no further lookup. An age from lookups must
// be accurate to a second or a sixteenth. An age from observation only has to be known.
func (h *history) settled(offset Offset, at time.Time, period time.Duration) bool {
	s, bounded := h.appended(offset)
	if !bounded {
		return false
	}
	age := s.age(at)
	if s.lookedUp && s.width() > max(time.Second, age/16) {
		return false
	}
	return s.accurate(age, period)
}

// probe returns the timestamp of the next lookup for an offset. ok is false if no
// lookup can help or no tokens are left.
//
// The first lookup finds the oldest record. Later lookups alternate between linear interpolation,
// which is fast on an evenly growing log, and bisection of the age, which converges on any log.
func (h *history) probe(offset Offset, at time.Time) (timestamp time.Time, ok bool) {
	i := h.floor(offset)
	if atLogEnd := i+1 == len(h.points); atLogEnd || h.tokens <= 0 {
		return time.Time{}, false
	}
	if i < 0 {
		return time.UnixMilli(0), true
	}
	low, high := &h.points[i], &h.points[i+1]
	if low.skewed() {
		return time.Time{}, false // every lookup would return the skewed record
	}
	from, to := low.after(), high.before
	if low.hasTimestampOf(offset) || to-from <= 1 {
		return time.Time{}, false // the time is known to the millisecond
	}
	guess := from + int64(float64(offset-low.offset+1)/float64(high.offset-low.offset+1)*float64(to-from))
	now := at.UnixMilli()
	// A span of this width is settled. Close to a known point, one lookup can therefore end
	// the search, and cover the next positions of a group that moves through old records.
	reach := (now - guess) / 18
	worthBracketing := reach >= minReach.Milliseconds() && to-from > reach
	mustBisect := h.lookups%4 == 0 // so that the search converges on an uneven log
	bracket := worthBracketing && !mustBisect
	switch {
	case bracket && guess-from < reach:
		guess = from + reach
	case bracket && to-guess < reach/2:
		guess = to - reach
	case h.lookups%2 == 0:
		guess = now - int64(math.Sqrt(float64(max(1, now-from))*float64(max(1, now-to))))
	}
	return time.UnixMilli(min(max(guess, from+1), to)), true
}

// stepBack returns a time eight times as old as the history, if an offset lies before
// the history. Otherwise it returns the zero time.
func (h *history) stepBack(offset Offset, at time.Time) time.Time {
	if h.floor(offset) >= 0 {
		return time.Time{}
	}
	age := max(at.UnixMilli()-h.points[0].before, time.Minute.Milliseconds())
	return time.UnixMilli(max(at.UnixMilli()-8*age, 0))
}

// refill adds the tokens for the elapsed time.
func (h *history) refill(at time.Time) {
	if h.refilled.IsZero() {
		h.tokens, h.refilled = maxTokens, at
		return
	}
	n := int(at.Sub(h.refilled) / tokenRefill)
	if n > 0 {
		h.tokens = min(maxTokens, h.tokens+n)
		h.refilled = h.refilled.Add(time.Duration(n) * tokenRefill)
	}
}
