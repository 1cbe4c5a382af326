package oracle

import (
	"math"
	"sort"
	"time"
)

// moment is nanoseconds since the Unix epoch.
type moment int64

// always precedes every real time, and never follows every real time.
const (
	always moment = math.MinInt64
	never  moment = math.MaxInt64
)

func momentOf(t time.Time) moment {
	if t.IsZero() {
		return never
	}
	return moment(t.UnixNano())
}

// add returns m+d, but leaves always and never unchanged.
func (m moment) add(d time.Duration) moment {
	if m == never || m == always {
		return m
	}
	return m + moment(d)
}

// window bounds the unknown time of one event. late is never if the event may not have
// happened.
type window struct{ early, late moment }

func (a Act) window() window { return window{momentOf(a.Sent), momentOf(a.Answered)} }

// possibleBy reports whether the event may have happened by e.
func (w window) possibleBy(e moment) bool { return w.early <= e }

// certainBy reports whether the event has happened before s.
func (w window) certainBy(s moment) bool { return w.late < s }

// overlaps reports whether the window has an instant in [s, e].
func (w window) overlaps(s, e moment) bool { return w.early <= e && s <= w.late }

// postpone applies a rule that can only move a time forward, until the time stays the same.
// Waiting for the end of one outage can lead into the next, so one pass is not enough.
func postpone(t moment, rule func(moment) moment) moment {
	for later := rule(t); later > t; later = rule(t) {
		t = later
	}
	return t
}

// order narrows the windows of events that are known to have happened in the order of ws.
func order(ws []window) {
	for i := 1; i < len(ws); i++ {
		ws[i].early = max(ws[i].early, ws[i-1].early)
	}
	for i := len(ws) - 2; i >= 0; i-- {
		ws[i].late = min(ws[i].late, ws[i+1].late)
	}
	for i := range ws {
		ws[i].late = max(ws[i].late, ws[i].early)
	}
}

// steps models an offset that grows over time. The offset starts at first, and becomes
// values[i] within windows[i]. The windows are in order.
type steps struct {
	first   int64
	values  []int64
	windows []window
	// reverts is the time from which the offset may return to any earlier value, or never. See
	// brokerSet.killedAfter.
	reverts moment
	// intermediate reports whether the offset may take a value that lies between two of
	// values. With nil, the offset takes no such value.
	intermediate func(int64) bool
}

// most returns the greatest possible value within [s, e], including intermediate values.
func (q *steps) most(s, e moment) int64 {
	_, hi := q.between(s, e)
	switch {
	case q.intermediate == nil:
		return q.value(hi)
	case hi+1 < len(q.values):
		return q.value(hi + 1)
	}
	return math.MaxInt64
}

// between returns the indexes [lo, hi] of the values that are possible within [s, e]. Index
// -1 means the initial value.
func (q *steps) between(s, e moment) (lo, hi int) {
	// Value i remains possible until event i+1 has certainly happened.
	lo = sort.Search(len(q.windows), func(i int) bool { return !q.windows[i].certainBy(s) }) - 1
	if q.reverts <= e {
		lo = -1
	}
	hi = sort.Search(len(q.windows), func(i int) bool { return !q.windows[i].possibleBy(e) }) - 1
	return lo, max(lo, hi)
}

func (q *steps) value(i int) int64 {
	if i < 0 {
		return q.first
	}
	return q.values[i]
}

// holds reports whether the offset may have been v within [s, e].
func (q *steps) holds(v int64, s, e moment) bool {
	lo, hi := q.between(s, e)
	for i := lo; i <= hi; i++ {
		if q.value(i) == v {
			return true
		}
	}
	return q.intermediate != nil && q.value(lo) < v && v < q.most(s, e) && q.intermediate(v)
}

// earliest returns the first time, not before s, at which the offset may be at least v.
func (q *steps) earliest(v int64, s moment) moment {
	if q.first >= v {
		return s
	}
	i := sort.Search(len(q.values), func(i int) bool { return q.values[i] >= v })
	if i == len(q.values) {
		return never
	}
	return max(s, q.windows[i].early)
}

// bounds are the least and greatest value of [s, e].
func (q *steps) bounds(s, e moment) (least, most int64) {
	lo, hi := q.between(s, e)
	return q.value(lo), q.value(hi)
}
