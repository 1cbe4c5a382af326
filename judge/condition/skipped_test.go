package condition

import (
	"testing"
	"time"
)

// A group freezes, and loses records of partition 0. That pages after five minutes. Later it commits again.
func TestOnlyAFurtherLossPagesAgain(t *testing.T) {
	const freezes, deleted, repaired = 20 * minute, 25 * minute, 40 * minute
	cut := func(p *partition, at time.Duration, c *consumer) {
		if c.now == at {
			p.start = p.end - 20
		}
	}
	reset := func(c *consumer) {
		c.members = 0
		for _, p := range c.partitions {
			p.committed = max(p.committed, p.start)
		}
	}
	for name, tc := range map[string]struct {
		meanwhile, repair func(*consumer)
		pages             bool
	}{
		"a reset to the log start":     {repair: reset},
		"a consumer that starts there": {repair: func(c *consumer) { c.committed = c.start + 50 }},
		"a loss that grows under the page": {
			meanwhile: func(c *consumer) { cut(c.on(0), 35*minute, c) }, repair: reset,
		},
		"two partitions of one page": {
			meanwhile: func(c *consumer) { cut(c.on(1), deleted+minute, c) }, repair: reset,
		},
		"a partition that loses records after the page": {
			meanwhile: func(c *consumer) { cut(c.on(1), 35*minute, c) }, repair: reset, pages: true,
		},
		"a deletion that no sweep saw before the reset": {
			meanwhile: func(c *consumer) { cut(c.on(0), repaired, c) }, repair: reset, pages: true,
		},
		"a reset beyond the log start":     {repair: func(c *consumer) { c.members, c.committed = 0, c.start+5 }, pages: true},
		"a consumer that jumps to the end": {repair: func(c *consumer) { c.catchUp() }, pages: true},
		"a second loss after the reset": {
			meanwhile: func(c *consumer) {
				cut(c.on(0), repaired+2*minute, c)
				if c.now == repaired+4*minute {
					reset(c)
				}
			},
			repair: reset, pages: true,
		},
	} {
		var lossPaged, skipPaged bool
		last := run{length: repaired + 5*minute, behave: func(c *consumer) {
			for _, p := range []*partition{c.on(0), c.on(1)} {
				p.end += 10
				if c.now < freezes {
					p.catchUp()
				}
			}
			cut(c.on(0), deleted, c)
			if tc.meanwhile != nil {
				tc.meanwhile(c)
			}
			if c.now == repaired {
				tc.repair(c)
			}
		}}.each(func(_ time.Duration, set *Set) {
			lossPaged, skipPaged = lossPaged || due(set, Lost), skipPaged || due(set, Skipped)
		})
		if !lossPaged || skipPaged != tc.pages {
			t.Errorf("%s: the loss pages: %t, and the skip: %t, want true and %t", name, lossPaged, skipPaged, tc.pages)
		}
		skip := last.Find(Skipped, reader)
		if skip == nil || !skip.Holds() {
			t.Fatalf("%s: reports lack the skip", name)
		}
		if mayWithhold := skip.Handover.Unlearned != ""; mayWithhold == tc.pages {
			t.Errorf("%s: the rules may withhold the page: %t", name, mayWithhold)
		}
	}
}
