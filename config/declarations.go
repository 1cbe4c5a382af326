package config

import (
	"regexp"
	"sync"
	"time"
)

// A declaration is one entry of a list that applies to the names that it matches.
type declaration interface {
	// pattern matches whole names.
	pattern() *regexp.Regexp
}

// Declarations is an ordered list in which the first entry that matches a name applies. The zero value is the
// empty list. It is safe for concurrent use.
//
// A sweep asks several times about every group, and 1,000 patterns for 20,000 groups take a second each
// time. So the list and its copies remember which entries match a name.
type Declarations[E declaration] struct {
	entries []E
	matches *matchCache
}

// Declare returns the list of some entries.
func Declare[E declaration](entries ...E) Declarations[E] {
	if len(entries) == 0 {
		return Declarations[E]{}
	}
	return Declarations[E]{entries, new(matchCache)}
}

// Entries returns the entries in order. The caller must not modify them.
func (d Declarations[E]) Entries() []E { return d.entries }

// Index returns the position of the entry that applies to a name, or -1.
func (d Declarations[E]) Index(name string) int {
	if all := d.matching(name); len(all) > 0 {
		return all[0]
	}
	return -1
}

// matching returns the positions of all entries that match a name, in order.
func (d Declarations[E]) matching(name string) []int {
	if len(d.entries) == 0 {
		return nil
	}
	return d.matches.get(name, func() (positions []int) {
		for i, entry := range d.entries {
			if entry.pattern().MatchString(name) {
				positions = append(positions, i)
			}
		}
		return positions
	})
}

// A matchCache begins a new period at the first of these limits, so that the names of deleted groups do not pile up.
const (
	// matchRetention is many sweeps.
	matchRetention = 10 * time.Minute
	// maxMatched is five times the groups of a large cluster.
	maxMatched = 100_000
)

// A matchCache holds the names that were asked for in the present period, and those of the previous one.
type matchCache struct {
	mu                sync.Mutex
	began             time.Time
	present, previous map[string][]int
}

// get returns the positions for a name. It calls match only if it does not have them.
func (c *matchCache) get(name string, match func() []int) []int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.began) >= matchRetention || len(c.present) >= maxMatched {
		c.began, c.present, c.previous = time.Now(), make(map[string][]int), c.present
	}
	if positions, found := c.present[name]; found {
		return positions
	}
	positions, found := c.previous[name]
	if !found {
		positions = match()
	}
	delete(c.previous, name)
	c.present[name] = positions
	return positions
}
