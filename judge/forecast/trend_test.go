package forecast

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// follow returns the forecast after some sweeps. The group starts 6,000 records behind, ten arrive
// per sweep, and it commits what speed returns. Its deadline is near, so its partition is notable.
func follow(sweeps int, speed func(sweep int) lag.Offset) *Forecast {
	var tracker tracker
	var set *Set
	l, waited := log{end: 6000}, time.Duration(0)
	for sweep := range sweeps {
		l.end, l.committed, waited = l.end+10, l.committed+speed(sweep), waited+period
		if speed(sweep) > 0 {
			waited = 0
		}
		view := viewOf(sweep, "orders", 1, l)
		view.Groups[0].Topics[0].Partitions[0].WaitingFor = waited
		view.Retention = map[string]lag.Retention{"orders": {Read: true, Tombstones: lag.KnownInt(time.Minute)}}
		set = tracker.Observe(view)
	}
	return set.Of("app", "orders")
}

func TestTrends(t *testing.T) {
	type speed = func(int) lag.Offset
	steady := func(n lag.Offset) speed { return func(int) lag.Offset { return n } }
	until := func(sweep int, first, then speed) speed {
		return func(now int) lag.Offset {
			if now < sweep {
				return first(now)
			}
			return then(now)
		}
	}
	everyFifth := func(sweep int) lag.Offset { return map[bool]lag.Offset{true: 100}[sweep%5 == 0] }
	for reason, c := range map[string]struct {
		sweeps           int
		speed            speed
		heading          Heading
		catchUp, falling time.Duration
	}{
		"just seen":                      {1, steady(20), Undecided, 0, 0},
		"a change within sampling error": {12, steady(20), Undecided, 0, 0},
		"a significant change":           {13, steady(20), Gaining, 5870 * time.Second, 0},
		"twice the input":                {100, steady(20), Gaining, 5000 * time.Second, 0},
		"between two commits":            {104, everyFifth, Gaining, 4880 * time.Second, 0},
		"faster than before":             {150, until(100, steady(20), steady(60)), Gaining, 500 * time.Second, 0},
		"after it lost ground":           {135, until(101, steady(5), steady(60)), Gaining, 961 * time.Second, 0},
		"soon after it became faster":    {125, until(100, steady(20), steady(60)), Gaining, 750 * time.Second, 0},
		"after a stop":                   {130, until(100, steady(0), steady(60)), Gaining, 1100 * time.Second, 0},
		"it has stopped again":           {110, until(100, steady(20), steady(0)), Holding, 0, 0},
		"as fast as the input":           {13, steady(10), Holding, 0, 0},
		"slow for a short time":          {100, steady(5), Losing, 0, 0},
		"slow in every window":           {122, steady(5), Losing, 0, 1110 * time.Second},
		"it no longer loses ground":      {200, until(120, steady(5), steady(10)), Holding, 0, 0},
		"stopped is not slow":            {200, until(160, steady(5), steady(0)), Losing, 0, 0},
	} {
		f := follow(c.sweeps, c.speed)
		if p := f.Notable[0]; p.Heading != c.heading || f.CatchUp.OrZero() != c.catchUp || p.FallingFor != c.falling {
			t.Errorf("%s: heading %d, catches up in %v, falling for %v; want %d, %v, %v", reason, p.Heading, f.CatchUp.OrZero(), p.FallingFor, c.heading, c.catchUp, c.falling)
		}
	}
}

// A burst raises only the age, and more traffic only the backlog. An age that rises by no more
// than the sampling error in each window of 30 sweeps is no trend either.
func TestFallingBehindNeedsBothToRise(t *testing.T) {
	for reason, c := range map[string]struct {
		backlog func(sweep int) int
		age     func(sweep int) int // in seconds
		want    bool
	}{
		"both":                  {func(n int) int { return 100 + n }, func(n int) int { return 100 + n }, true},
		"only the age":          {func(int) int { return 100 }, func(n int) int { return 100 + n }, false},
		"only the backlog":      {func(n int) int { return 100 + n }, func(int) int { return 100 }, false},
		"by the sampling error": {func(n int) int { return 100 + n }, func(n int) int { return 100 + n/3 }, false},
		"until a window ago":    {func(n int) int { return 100 + min(n, 140) }, func(n int) int { return 100 + n }, false},
		"since three windows":   {func(n int) int { return 300 + max(n, 230-n) }, func(n int) int { return 100 + n }, false},
		"in steps":              {func(n int) int { return 100 + n/30 }, func(n int) int { return 100 + n/30*11 }, true},
	} {
		var tracker tracker
		var f *Forecast
		for sweep := range 201 {
			view := viewOf(sweep, "orders", 1, log{committed: lag.Offset(sweep), end: lag.Offset(sweep + c.backlog(sweep))})
			view.Groups[0].Topics[0].Partitions[0].LSOLagFor = lag.KnownInt(time.Duration(c.age(sweep)) * time.Second)
			f = tracker.Observe(view).Of("app", "orders")
		}
		if got := len(f.Notable) > 0; got != c.want {
			t.Errorf("%s: falling behind is %t", reason, got)
		}
	}
}

// A client works on one partition, while another is idle and a third waits for its turn.
func TestTimeToCatchUpIsThatOfTheMember(t *testing.T) {
	for _, c := range []struct {
		waited time.Duration // on the busy partition
		want   time.Duration
	}{{0, 290 * time.Second}, {time.Minute, 0}} {
		var tracker tracker
		var f *Forecast
		for sweep := range 12 {
			view := viewOf(sweep, "orders", 1, log{committed: lag.Offset(100 * sweep), end: 3000}, log{}, log{end: 1000})
			rows := view.Groups[0].Topics[0].Partitions
			rows[0].WaitingFor, rows[2].WaitingFor = c.waited, time.Hour
			f = tracker.Observe(view).Of("app", "orders")
		}
		if got := f.CatchUp.OrZero(); got != c.want {
			t.Errorf("after a wait of %v: %v, want %v", c.waited, got, c.want)
		}
	}
}
