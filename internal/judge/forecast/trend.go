package forecast

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// shortestWindow is the time over which minima are compared, and rates measured.
	shortestWindow = 5 * time.Minute
	// rises is the number of successive windows in which a lag must grow.
	rises = 3
	// significant is how many times the sampling error a backlog must shrink. It bounds the
	// error of the time to catch up to a sixth.
	significant = 6
)

// ticks are tenths of a second. A cluster can have 100,000 trends, so their size matters.
type ticks uint32

const tick = 100 * time.Millisecond

func ticksOf(d time.Duration) ticks { return ticks(saturated(lag.Count(max(0, d) / tick))) }

func (t ticks) duration() time.Duration { return time.Duration(t) * tick }

// rhythm is what makes the lag of a healthy group vary.
type rhythm struct {
	period, window ticks
	usual          ticks // the age that the rhythm explains
}

// rhythmOf takes the sweep period, and the commit interval plus the transaction duration.
func rhythmOf(period, cycle time.Duration) rhythm {
	return rhythm{max(1, ticksOf(period)), ticksOf(max(shortestWindow, 3*cycle)), ticksOf(cadence.LateAfter(behindAfter, cycle))}
}

// reading is a group's progress on a partition at one time.
type reading struct {
	at        ticks  // since the tracker's first view
	committed uint32 // wraps around, so only differences count
	minima
}

// minima are the least backlog and age in a window. They cancel a sawtooth.
type minima struct {
	backlog uint32 // to the high watermark, because the LSO moves in steps
	age     ticks
}

// trend is the state of a partition on which a group is behind. Its readings are taken
// right after commits, when the lag is at the bottom of its sawtooth.
type trend struct {
	began, seen    ticks
	committed      uint32 // when it was last seen
	last           reading
	from, nextFrom reading // the backlog's drain is measured since from

	windowBegan, risingSince ticks
	previous, window         minima // zero before the first
	rises                    uint8

	followed bool    // the trend is in use
	aligned  bool    // last followed a commit
	moving   Heading // when it was last not stuck
}

func newTrend(now reading) trend {
	t := trend{began: now.at, seen: now.at, followed: true}
	t.restart(now)
	return t
}

// restart forgets the drain, after a stop or a jump.
func (t *trend) restart(now reading) {
	t.last, t.from, t.nextFrom, t.committed, t.aligned = now, now, now, now.committed, false
}

// observe applies a reading.
func (t *trend) observe(now reading, r rhythm) {
	if !t.aligned && now.committed != t.committed {
		t.began = now.at // without a reading to compare with, nothing shows that it does not gain
	}
	// After a gap, the commit may be older than the reading suggests.
	fresh := now.committed != t.committed && now.at-t.seen < 2*r.period-r.period/4
	if t.committed, t.seen = now.committed, now.at; !fresh {
		return
	}
	switch t.last = now; {
	case !t.aligned || now.backlog >= t.from.backlog:
		t.from, t.nextFrom, t.aligned = now, now, true // measure from the peak
	case now.at-t.nextFrom.at < r.window:
	case drained(t.nextFrom, now, r) || now.at-t.nextFrom.at >= 6*r.window || now.backlog >= t.nextFrom.backlog:
		t.from, t.nextFrom = t.nextFrom, now
	}
	t.compare(now, r)
}

// compare counts the successive windows whose minima rose. A burst raises the age but not the
// backlog, and more traffic the backlog but not the age, so both must rise.
func (t *trend) compare(now reading, r rhythm) {
	if t.window != (minima{}) && now.at-t.windowBegan < r.window {
		t.window = minima{min(t.window.backlog, now.backlog), min(t.window.age, now.age)}
		return
	}
	if t.previous != (minima{}) && t.window.backlog > t.previous.backlog && t.window.age > t.previous.age+r.period {
		t.rises = min(t.rises+1, rises)
	} else {
		t.rises, t.risingSince = 0, t.windowBegan
	}
	t.previous, t.windowBegan, t.window = t.window, now.at, now.minima
}

// drained reports whether a backlog shrank by more than sampling explains. A commit can be
// up to one period old when a sweep reads it.
func drained(from, to reading, r rhythm) bool {
	if to.at <= from.at || to.backlog >= from.backlog {
		return false
	}
	perPeriod := float64(to.committed-from.committed) * float64(r.period) / float64(to.at-from.at)
	return float64(from.backlog-to.backlog) >= significant*perPeriod
}

// catchUp returns the time until the backlog is gone at the current rates.
func (t *trend) catchUp(now ticks, r rhythm) (d lag.Optional[time.Duration]) {
	if !drained(t.from, t.last, r) {
		return d
	}
	perSecond := float64(t.from.backlog-t.last.backlog) / (t.last.at - t.from.at).duration().Seconds()
	const longest = 365 * 24 * 3600
	if left := float64(t.last.backlog)/perSecond - (now - t.last.at).duration().Seconds(); left < longest {
		return lag.Known(seconds(max(0, left)))
	}
	return d
}

// fallingFor returns how long the lag has grown, or 0 if it has not for long enough.
func (t *trend) fallingFor(now ticks, r rhythm) time.Duration {
	if t.rises < rises || t.last.age <= r.usual || drained(t.from, t.last, r) {
		return 0
	}
	return (now - t.risingSince).duration()
}

// heading returns the heading of a group that is not stuck.
func (t *trend) heading(now ticks, r rhythm) Heading {
	least := t.window.age
	if t.previous != (minima{}) {
		least = min(least, t.previous.age)
	}
	switch {
	case drained(t.from, t.last, r) && t.last.age <= t.from.age:
		return Gaining
	case t.aligned && t.last.age > max(least+2*r.period, r.usual):
		return Losing
	case now-t.began < 2*r.usual:
		return Undecided
	}
	return Holding
}

// growth measures how fast a log grows.
type growth struct{ from, next end }

type end struct {
	at     ticks
	offset lag.Offset
}

// observe returns the offsets per second, or 0 if that is not known yet.
func (g *growth) observe(now end, r rhythm) float64 {
	if now.at-g.next.at >= r.window {
		g.from, g.next = g.next, now
	}
	if span := (now.at - g.from.at).duration(); span >= behindAfter {
		return float64(now.offset-g.from.offset) / span.Seconds()
	}
	return 0
}
