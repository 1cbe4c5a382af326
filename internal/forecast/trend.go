package forecast

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/cadence"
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

// rhythm is what makes the lag of a healthy group vary.
type rhythm struct {
	period time.Duration // of sweeps
	cycle  time.Duration // the commit interval plus the producers' transaction duration
}

func (r rhythm) window() time.Duration { return max(shortestWindow, 3*r.cycle) }

// usual is the age that the rhythm explains.
func (r rhythm) usual() time.Duration { return cadence.LateAfter(behindAfter, r.cycle) }

// reading is a group's progress on a partition at one time.
type reading struct {
	at        time.Duration // since the tracker's first view
	committed lag.Offset
	backlog   lag.Count // to the high watermark, because the LSO moves in steps
	age       time.Duration
}

func (r reading) end() lag.Offset { return r.committed + lag.Offset(r.backlog) }

// minima are the least backlog and age in a window. They cancel a sawtooth.
type minima struct {
	backlog lag.Count
	age     time.Duration
}

// trend is the state of a partition on which a group is behind. Its readings are taken
// right after commits, when the lag is at the bottom of its sawtooth.
type trend struct {
	began, seen    time.Duration
	committed      lag.Offset
	last           reading
	from, nextFrom reading // the backlog's drain is measured since from
	moving         Heading // when it was last not stuck
	aligned        bool    // last followed a commit

	windowBegan      time.Duration
	previous, window minima
	compared         bool // previous is set
	rises            int
	risingSince      time.Duration

	// The produce rate is measured since grown.
	grown, nextGrown reading
}

func newTrend(now reading) *trend {
	return &trend{began: now.at, seen: now.at, committed: now.committed, last: now, from: now, nextFrom: now, grown: now, nextGrown: now}
}

// restart forgets the drain, after a stop or a jump.
func (t *trend) restart(now reading) {
	t.last, t.from, t.nextFrom, t.committed, t.aligned = now, now, now, now.committed, false
}

// observe applies a reading.
func (t *trend) observe(now reading, r rhythm) {
	if now.at-t.nextGrown.at >= r.window() {
		t.grown, t.nextGrown = t.nextGrown, now
	}
	// After a gap, the commit may be older than the reading suggests.
	fresh := now.committed != t.committed && now.at-t.seen < 2*r.period-r.period/4
	if t.committed, t.seen = now.committed, now.at; !fresh {
		return
	}
	switch t.last = now; {
	case !t.aligned || now.backlog >= t.from.backlog:
		t.from, t.nextFrom, t.aligned = now, now, true // measure from the peak
	case now.at-t.nextFrom.at < r.window():
	case drained(t.nextFrom, now, r) || now.at-t.nextFrom.at >= 6*r.window() || now.backlog >= t.nextFrom.backlog:
		t.from, t.nextFrom = t.nextFrom, now
	}
	t.compare(now, r)
}

// compare counts the successive windows whose minima rose. A burst raises the age but not the
// backlog, and more traffic the backlog but not the age, so both must rise.
func (t *trend) compare(now reading, r rhythm) {
	if t.window != (minima{}) && now.at-t.windowBegan < r.window() {
		t.window = minima{min(t.window.backlog, now.backlog), min(t.window.age, now.age)}
		return
	}
	if t.window != (minima{}) {
		if t.compared && t.window.backlog > t.previous.backlog && t.window.age > t.previous.age+r.period {
			t.rises++
		} else {
			t.rises, t.risingSince = 0, t.windowBegan
		}
		t.previous, t.compared = t.window, true
	}
	t.windowBegan, t.window = now.at, minima{now.backlog, now.age}
}

// drained reports whether a backlog shrank by more than sampling explains. A commit can be
// up to one period old when a sweep reads it.
func drained(from, to reading, r rhythm) bool {
	span := to.at - from.at
	if span <= 0 || to.backlog >= from.backlog {
		return false
	}
	perPeriod := float64(to.committed-from.committed) * float64(r.period) / float64(span)
	return float64(from.backlog-to.backlog) >= significant*perPeriod
}

// catchUp returns the time until the backlog is gone at the current rates.
func (t *trend) catchUp(now time.Duration, r rhythm) (d lag.Optional[time.Duration]) {
	if !drained(t.from, t.last, r) {
		return d
	}
	perSecond := float64(t.from.backlog-t.last.backlog) / (t.last.at - t.from.at).Seconds()
	const longest = 365 * 24 * 3600
	if left := float64(t.last.backlog)/perSecond - (now - t.last.at).Seconds(); left < longest {
		return lag.Known(seconds(max(0, left)))
	}
	return d
}

// fallingFor returns how long the lag has grown, or 0 if it has not for long enough.
func (t *trend) fallingFor(now time.Duration, r rhythm) time.Duration {
	if t.rises < rises || t.last.age <= r.usual() || drained(t.from, t.last, r) {
		return 0
	}
	return now - t.risingSince
}

// heading returns the heading of a group that is not stuck.
func (t *trend) heading(now time.Duration, r rhythm) Heading {
	least := t.window.age
	if t.compared {
		least = min(least, t.previous.age)
	}
	switch draining := drained(t.from, t.last, r); {
	case draining && t.last.age <= t.from.age:
		return Gaining
	case t.aligned && least > 0 && t.last.age > max(least+2*r.period, r.usual()):
		return Losing
	case now-t.began < 2*r.usual():
		return Undecided
	}
	return Holding
}

// produceRate returns the growth of the log in offsets per second, or 0 if it is unknown.
func (t *trend) produceRate(now reading) float64 {
	if now.at-t.grown.at < behindAfter {
		return 0
	}
	return float64(now.end()-t.grown.end()) / (now.at - t.grown.at).Seconds()
}
