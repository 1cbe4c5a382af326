package config

import (
	"regexp"
	"strings"
)

const (
	// nanoIDLength is the default of the NanoID libraries.
	nanoIDLength = 21
	// nanoIDEnd is how many last characters must have both cases, as they do in 99% of NanoIDs. That rules
	// out a name with a hexadecimal number or a pod's suffix.
	nanoIDEnd = 10
	// leastSigns is how many signs of randomness a NanoID must have. It misses about 5% of them. The limit on
	// labels contains those, whereas nothing corrects a name that is taken for a NanoID.
	leastSigns = 9

	separators = "-._:"
	digits     = "0123456789"

	// The characters that are much rarer in names than in random strings, and much more common.
	rare   = "fghjkqvwxyzFGHJKQVWXYZ456789"
	common = "aeiorstAEIORST"
)

// nanoIDShape has the alphabet of a NanoID. Any name can have that shape.
var nanoIDShape = regexp.MustCompile(`^[\w-]+$`)

// jargon matches the words and abbreviations that make names of pipelines look random. About 1% of NanoIDs have one.
var jargon = regexp.MustCompile(`(?i)kafka|sql|jdbc|json|xml|csv|cdc|etl|dwh|job|sink|sync|flink|hive|hdfs|k8s|aws|gcp|gcs|db2`)

// isNanoID reports whether a string is very probably a NanoID.
func isNanoID(s string) bool {
	if len(s) != nanoIDLength {
		return false
	}
	end := s[nanoIDLength-nanoIDEnd:]
	return end != strings.ToLower(end) && end != strings.ToUpper(end) && nanoIDShape.MatchString(s) &&
		signsOfRandomness(s) >= leastSigns && !jargon.MatchString(s)
}

// beforeNanoID returns the name that precedes a separator, a NanoID and any counters, or "". It removes
// the counters first, so that the name does not depend on them.
func beforeNanoID(id string) string {
	for found := true; found; {
		id, found = cutCounter(id)
	}
	if start := len(id) - nanoIDLength; start > 1 && isSeparator(id[start-1]) && isNanoID(id[start:]) {
		return id[:start-1]
	}
	return ""
}

// cutCounter removes a separator and a number from the end of an ID.
func cutCounter(id string) (before string, found bool) {
	end := len(strings.TrimRight(id, digits))
	if end == 0 || end == len(id) || !isSeparator(id[end-1]) {
		return id, false
	}
	return id[:end-1], true
}

func isSeparator(c byte) bool { return strings.IndexByte(separators, c) >= 0 }

// signsOfRandomness counts those signs, less the signs of words.
func signsOfRandomness(s string) (signs int) {
	shape := []byte(s)
	for i, c := range shape {
		switch {
		case strings.IndexByte(rare, c) >= 0:
			signs++
		case strings.IndexByte(common, c) >= 0:
			signs--
		}
		shape[i] = classOf(c)
	}
	for pattern, weight := range shapes {
		signs += weight * strings.Count(string(shape), pattern)
	}
	return signs
}

// shapes weighs the sequences of classes. Each change of class is a sign, and those that camel case lacks count
// twice. A capitalized word makes up for the two changes that begin it.
var shapes = map[string]int{
	"aA": 1, "Aa": 1, "a0": 1, "A0": 1, "0A": 1, "0a": 2,
	"AAa": 1, "aAA": 1, "Aaa": -2,
}

// classOf returns 'a', 'A' or '0' for an ASCII letter or digit, and '-' for any other byte.
func classOf(c byte) byte {
	switch {
	case 'a' <= c && c <= 'z':
		return 'a'
	case 'A' <= c && c <= 'Z':
		return 'A'
	case '0' <= c && c <= '9':
		return '0'
	}
	return '-'
}
