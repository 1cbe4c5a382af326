package config

import (
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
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
	entries  []E
	byPrefix prefixIndex
	matches  *matchCache
}

// Declare returns the list of some entries.
func Declare[E declaration](entries ...E) Declarations[E] {
	if len(entries) == 0 {
		return Declarations[E]{}
	}
	byPrefix := prefixIndex{positions: make(map[string][]int)}
	for i, entry := range entries {
		byPrefix.add(entry.pattern(), i)
	}
	return Declarations[E]{entries, byPrefix, new(matchCache)}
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
	return d.matches.get(name, func() []int { return d.match(name) })
}

// match is matching without the cache.
func (d Declarations[E]) match(name string) []int {
	var positions []int
	for _, i := range d.byPrefix.candidates(name) {
		if d.entries[i].pattern().MatchString(name) {
			positions = append(positions, i)
		}
	}
	return positions
}

// A prefixIndex has the positions of patterns by the text with which all their names begin. Most patterns begin
// with the name of an application, so few have to be tried.
type prefixIndex struct {
	positions map[string][]int
	lengths   []int // of the prefixes
}

func (x *prefixIndex) add(pattern *regexp.Regexp, position int) {
	var prefix string
	if unanchored, err := regexp.Compile(bare(pattern)); err == nil { // an anchor can hide the prefix
		prefix, _ = unanchored.LiteralPrefix()
	}
	x.positions[prefix], x.lengths = append(x.positions[prefix], position), slicesx.AppendNew(x.lengths, len(prefix))
}

// candidates returns the positions of the patterns that may match a name, in order.
func (x prefixIndex) candidates(name string) (positions []int) {
	for _, length := range x.lengths {
		if length <= len(name) {
			positions = append(positions, x.positions[name[:length]]...)
		}
	}
	slices.Sort(positions)
	return positions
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
