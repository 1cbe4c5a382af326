package suggest

import (
	"regexp"
	"strings"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/input"
)

// The limits of a suggestion follow from those of a configuration, to which a test compares them.
const (
	maxEntries = 1000
	// maxPatternSize leaves a fifth of the limit to filters and other patterns.
	maxPatternSize = 200_000
	// maxBytes leaves half of a file to what it already has.
	maxBytes = input.MaxSize / 2
	// countSize is the most that a count adds to a suggested pattern, as {12} does in a UUID.
	countSize = 16
)

// room is what a configuration can still take.
type room struct{ entries, patternSize, bytes int }

func roomIn(c config.Config) room {
	declared := c.Declared().Applications()
	r := room{maxEntries - len(declared), maxPatternSize, maxBytes}
	subtract := func(patterns ...*regexp.Regexp) {
		for _, re := range patterns {
			if re != nil {
				r.patternSize -= sizeOf(re.String())
			}
		}
	}
	for _, a := range declared {
		subtract(a.Groups, a.TransactionalIDs)
	}
	for _, list := range []config.Cadences{c.GroupStates.CommitIntervals, c.Transactions.Durations} {
		for _, cadence := range list.Entries() {
			subtract(cadence.Names)
		}
	}
	return r
}

// take reports whether an entry of some length fits, and then subtracts it.
func (r *room) take(e *entry, bytes int) bool {
	left := room{r.entries - 1, r.patternSize - sizeOf(e.groups+strings.Join(e.transactionalIDs, "")), r.bytes - bytes}
	if min(left.entries, left.patternSize, left.bytes) < 0 {
		return false
	}
	*r = left
	return true
}

// sizeOf returns at least the size for which the configuration counts a suggested pattern.
func sizeOf(pattern string) int { return len(pattern) + countSize*strings.Count(pattern, "{") }
