package condition

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// An exporter starts and finds 4,000 offsets deleted after a group's committed offset. Twenty records arrive
// in each sweep.
func TestALossThatANewExporterFinds(t *testing.T) {
	returnsAt := func(at time.Duration, membersBefore int) func(*consumer) {
		return func(c *consumer) {
			c.members = membersBefore
			if c.now >= at {
				c.members = 1
				c.catchUp()
			}
		}
	}
	// A sink reads each record before its deletion, and commits every five minutes.
	sink := func(c *consumer) {
		c.end += 200
		c.start = c.end - 100
		if c.now%(5*minute) == 2*minute {
			c.catchUp()
		}
	}
	declared := func(interval time.Duration) lag.Policy {
		return lag.Policy{CommitInterval: func(string) time.Duration { return interval }}
	}
	for name, tc := range map[string]struct {
		behave   func(*consumer)
		settings lag.Policy
		pages    bool
	}{
		"a service returns at once":             {behave: returnsAt(10*time.Second, 0), pages: true},
		"a service returns after three minutes": {behave: returnsAt(3*minute, 0), pages: true},
		"a declared service returns at once":    {behave: returnsAt(10*time.Second, 0), settings: declared(sweepInterval), pages: true},
		"a frozen member resumes at once":       {behave: returnsAt(10*time.Second, 1), pages: true},
		"a frozen member resumes later":         {behave: returnsAt(3*minute, 1), pages: true},
		"a declared member resumes at once":     {behave: returnsAt(10*time.Second, 1), settings: declared(sweepInterval), pages: true},
		"a sink commits at its usual pace":      {behave: sink},
		"a declared sink does":                  {behave: sink, settings: declared(5 * minute)},
	} {
		paged := false
		run{length: 30 * minute, settings: tc.settings, behave: func(c *consumer) {
			if c.now == 0 {
				c.committed, c.start, c.end = 100, 4100, 4200
			}
			c.end += 20
			tc.behave(c)
		}}.each(func(_ time.Duration, set *Set) { paged = paged || due(set, Skipped) })
		if paged != tc.pages {
			t.Errorf("%s: the skip pages: %t", name, paged)
		}
	}
}

// A job commits every two minutes, on a topic that keeps records for four.
func TestAnUnknownRhythmDoesNotPageOnAShortRetention(t *testing.T) {
	run{length: 20 * minute, behave: with(retained(4*minute, 0), func(c *consumer) {
		c.end += 20
		if c.every(2 * minute) {
			c.catchUp()
		}
	})}.each(func(now time.Duration, set *Set) {
		if due(set, RetentionImminent) {
			t.Fatalf("it pages at %v", now)
		}
	})
}
