package config

import (
	"regexp"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/random"
)

const (
	// nanoIDLength is the default of the NanoID libraries.
	nanoIDLength = 21
	// nanoIDEnd is how many last characters must have both cases, as they do in 99% of NanoIDs. That rules
	// out a name with a counter, a hexadecimal number or a pod's suffix.
	nanoIDEnd = 10

	separators = "-._:"
	digits     = "0123456789"
)

// nanoIDShape has the alphabet of a NanoID. Any name can have that shape.
var nanoIDShape = regexp.MustCompile(`^[\w-]+$`)

// isNanoID reports whether a string is very probably a NanoID.
func isNanoID(s string) bool {
	if len(s) != nanoIDLength {
		return false
	}
	end := s[nanoIDLength-nanoIDEnd:]
	return end != strings.ToLower(end) && end != strings.ToUpper(end) && nanoIDShape.MatchString(s) && random.Looks(s)
}

// beforeNanoID returns the name that precedes a separator, a NanoID and any counters, or "". A NanoID can
// contain separators and end in digits, so the first possible one counts.
func beforeNanoID(id string) string {
	beforeCounters := len(strings.TrimRight(id, separators+digits))
	for end := max(beforeCounters, nanoIDLength+2); end <= len(id); end++ {
		start := end - nanoIDLength
		splitsCounter := end < len(id) && !isSeparator(id[end]) && strings.ContainsAny(id[beforeCounters:end], separators)
		if isSeparator(id[start-1]) && !splitsCounter && isNanoID(id[start:end]) {
			return id[:start-1]
		}
	}
	return ""
}

func isSeparator(c byte) bool { return strings.IndexByte(separators, c) >= 0 }
