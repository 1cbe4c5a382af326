package condition

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Each group reads 20 records per sweep, and has a member unless its behaviour says otherwise.
func TestWhichMovesGetATicket(t *testing.T) {
	const stops, reset, returns = 20 * minute, 30 * minute, 40 * minute
	// A service is away for some time, and moves decides what happens to its offset meanwhile.
	away := func(from, to time.Duration, moves func(*consumer)) func(*consumer) {
		return func(c *consumer) {
			if c.members = 1; c.now < from || c.now >= to {
				c.catchUp()
				return
			}
			c.members = 0
			moves(c)
		}
	}
	at := func(times ...time.Duration) func(*consumer) {
		return func(c *consumer) {
			if slices.Contains(times, c.now) {
				c.catchUp()
			}
		}
	}
	every := func(period time.Duration) func(*consumer) {
		return func(c *consumer) {
			if c.every(period) {
				c.catchUp()
			}
		}
	}
	// A job runs between two sweeps, except that each third run lasts for some time.
	job := func(period, longRun time.Duration) func(*consumer) {
		return func(c *consumer) {
			c.members = 0
			if c.now%(3*period) < longRun {
				c.members = 1
				c.catchUp()
			}
			every(period)(c)
		}
	}
	undone := func(c *consumer) {
		at(reset)(c)
		if c.now == reset+minute {
			c.committed = 20 * lag.Offset(stops/sweepInterval)
		}
	}
	// A service returns for two sweeps, and crashes.
	crashes := func(c *consumer) {
		at(reset)(c)
		if c.now >= reset+minute && c.now < reset+minute+2*sweepInterval {
			c.members = 1
			c.catchUp()
		}
	}
	const end = 3 * hour
	for name, tc := range map[string]struct {
		behave   func(*consumer)
		declared time.Duration
		want     spans
	}{
		"a declared service":               {behave: away(stops, returns, at(reset)), declared: sweepInterval, want: spans{{33, 42}}},
		"an undeclared service":            {behave: away(stops, returns, at(reset)), want: spans{{44, 53}}},
		"a service that commits rarely":    {behave: away(stops, returns, at(reset)), declared: 5 * minute, want: spans{{45, 54}}},
		"it was stopped for an hour":       {behave: away(stops, 81*minute, at(80*minute)), want: spans{{85, 94}}},
		"it returns and crashes":           {behave: away(stops, reset+2*minute, crashes), declared: sweepInterval, want: spans{{32, 42}}},
		"it is moved again after a ticket": {behave: away(stops, end, at(reset, 50*minute)), declared: sweepInterval, want: spans{{33, 42}, {53, 62}}},
		"it returns at once":               {behave: away(stops, reset+sweepInterval, at(reset)), want: spans{{34, 44}}},
		"it never returns":                 {behave: away(stops, end, at(reset)), declared: sweepInterval, want: spans{{33, 42}}},
		"it is moved twice":                {behave: away(stops, returns, at(reset, reset+minute)), declared: sweepInterval, want: spans{{34, 43}}},
		"a new exporter of a declared one": {behave: away(0, returns, at(reset)), declared: sweepInterval, want: spans{{40, 50}}},
		"a new exporter of another":        {behave: away(0, returns, at(reset)), want: spans{{44, 53}}},

		"the move is undone":             {behave: away(stops, returns, undone)},
		"an undeclared one stays away":   {behave: away(stops, end, at(reset))},
		"Flink with rare checkpoints":    {behave: away(stops, end, every(5*minute))},
		"a job after a long first run":   {behave: away(5*minute, end, every(10*minute))},
		"a visible job after a long run": {behave: away(5*minute, end, job(10*minute, 2*minute))},
		"a late job after a long run":    {behave: away(6*minute, end, every(20*minute)), declared: 5 * minute},
		"a service that returns":         {behave: away(stops, returns, at())},
		"a last commit as it leaves":     {behave: away(stops, returns, at(stops))},
		"a deployment with a brief pod":  {behave: away(stops, stops+minute, at(stops+30*time.Second)), declared: sweepInterval},
		"a mirror after a failover": {behave: away(stops, end, func(c *consumer) {
			if c.now >= reset {
				every(minute)(c)
			}
		}), declared: sweepInterval},
		"Flink takes over the group":     {behave: away(stops, end, every(2*minute))},
		"a job that no sweep sees":       {behave: job(10*minute, 0)},
		"a job that a sweep can see":     {behave: job(10*minute, sweepInterval)},
		"a job with some longer runs":    {behave: job(10*minute, 2*minute)},
		"a declared job":                 {behave: job(10*minute, 2*minute), declared: 10 * minute},
		"a declared job that is late":    {behave: job(20*minute, sweepInterval), declared: sweepInterval},
		"a declared job of every minute": {behave: job(minute, sweepInterval), declared: minute},
		"a frequent job that misses runs": {behave: func(c *consumer) {
			c.members = 0
			if c.now < stops || c.now >= reset {
				job(minute, sweepInterval)(c)
			}
		}, declared: minute},
	} {
		var got spans
		settings := lag.Policy{CommitInterval: func(string) time.Duration { return tc.declared }}
		run{length: 100 * minute, settings: settings, behave: func(c *consumer) {
			c.end += 20
			tc.behave(c)
		}}.each(func(now time.Duration, set *Set) {
			if due(set, OffsetsMoved) {
				got.add(now)
			}
			if due(set, Skipped) {
				t.Fatalf("%s: it pages at %v", name, now)
			}
		})
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: the ticket is due in the minutes %v, want %v", name, got, tc.want)
		}
	}
}
