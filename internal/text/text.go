// Package text formats numbers, nouns, lists, durations and paragraphs for people.
// Package quote formats the names in them.
package text

import (
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
)

// Number formats n with thousands separators: 1,200.
func Number[N ~int | ~int64](n N) string { return humanize.Comma(int64(n)) }

// Count formats n with a noun: 1 partition, 1,200 partitions.
func Count[N ~int | ~int64](n N, noun string) string { return Number(n) + " " + Noun(n, noun) }

// Noun returns the form of a noun for n things.
func Noun[N ~int | ~int64 | ~float64](n N, noun string) string {
	if n == 1 {
		return noun
	}
	return Plural(noun)
}

// Plural returns the plural of a regular noun.
func Plural(noun string) string { return english.PluralWord(2, noun, "") }

// Enumerate joins items as a sentence does: "a, b and c". The words rest replace
// all that follow the first most items: "a, b and 7 more".
func Enumerate(items []string, most int, rest string) string {
	if len(items) > most {
		items = append(slices.Clip(items[:most]), rest)
	}
	return english.WordSeries(items, "and")
}

// List is Enumerate, but joins a complete list with commas alone: "a, b, c".
func List(items []string, most int, rest string) string {
	if len(items) > most {
		return Enumerate(items, most, rest)
	}
	return strings.Join(items, ", ")
}
