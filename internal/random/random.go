// Package random tells a random string from a name that a person has chosen.
package random

import "strings"

// The characters that are much rarer in names than in random strings, and much more common.
const (
	rare   = "fghjkqvwxyzFGHJKQVWXYZ456789"
	common = "aeiorstAEIORST"
)

// leastSigns is reached by 98% of NanoIDs. Of names with as many characters, only chains of abbreviations
// such as MySqlCdcToPgSqlJobV10 reach it.
const leastSigns = 6

// Looks reports whether a string looks random. It counts the signs of that, less the signs of words.
func Looks(s string) bool {
	shape := []byte(s)
	signs := 0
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
	return signs >= leastSigns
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
