package logtime

import (
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// This file finds the time of an offset that no sweep has seen appended, with timestamp lookups.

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

// settled reports whether an offset needs no further lookup. An age from lookups must
// be accurate to a second or a sixteenth. An age from observation only has to be known.
func (h *history) settled(offset lag.Offset, at time.Time, period time.Duration) bool {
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

// settlesNewRecords reports whether the records that were appended between the last point and a sample need
// no lookup. The history must have a point, and the sample an offset.
func (h *history) settlesNewRecords(p *lag.Partition, period time.Duration) bool {
	last := h.points[len(h.points)-1]
	_, within, _ := logEnd(p)
	return !last.exact() && span{from: last.after(), to: within.Answered.UnixMilli()}.accurate(0, period)
}

// observedFrom returns the offset from which consecutive sweeps have seen every record arrive, up to a
// sample. All those offsets are settled, whatever their age.
func (h *history) observedFrom(p *lag.Partition, period time.Duration) (unknown lag.OptionalInt[lag.Offset]) {
	if !h.settlesNewRecords(p, period) {
		return unknown
	}
	i := len(h.points) - 1
	for ; i > 0; i-- {
		low, high := &h.points[i-1], &h.points[i]
		if low.origin() != observed || !(span{from: low.after(), to: high.before}).accurate(0, period) {
			break
		}
	}
	return lag.KnownInt(h.points[i].offset)
}

// probe returns the timestamp of the next lookup for an offset. ok is false if no
// lookup can help or no tokens are left.
//
// The first lookup finds the oldest record. Later lookups alternate between linear interpolation,
// which is fast on an evenly growing log, and bisection of the age, which converges on any log.
func (h *history) probe(offset lag.Offset, at time.Time) (timestamp time.Time, ok bool) {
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
func (h *history) stepBack(offset lag.Offset, at time.Time) time.Time {
	if h.floor(offset) >= 0 {
		return time.Time{}
	}
	age := max(at.UnixMilli()-h.points[0].before, time.Minute.Milliseconds())
	return time.UnixMilli(max(at.UnixMilli()-8*age, 0))
}

// recordLookup applies a timestamp lookup. It returns false if the record's timestamp
// is later than its observation, which means that the writer's clock is ahead.
func (h *history) recordLookup(d lag.Dating) bool {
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
	i, at := slices.BinarySearchFunc(h.points, offset, func(p point, o lag.Offset) int { return int(min(max(p.offset-o, -1), 1)) })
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
