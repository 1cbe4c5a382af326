package config

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/hbollon/go-edlib"
)

// Suggestion returns "; did you mean …?" with the option closest to text, or "" if none
// is close. prefix precedes the option.
func Suggestion(text string, options []string, prefix string) string {
	best, distance := "", near(text)+1
	if len(text) > longestWord {
		return ""
	}
	for _, option := range options {
		if d := edlib.OSADamerauLevenshteinDistance(strings.ToLower(text), strings.ToLower(option)); d < distance {
			best, distance = option, d
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %s%s?", prefix, best)
}

// longestWord exceeds the length of every key, variable and flag, in bytes.
const longestWord = 100

// near is the number of typos tolerated in a word of this length. Two swapped letters are one typo.
func near(text string) int {
	n := utf8.RuneCountInString(text)
	return min(n/6+1, n/3, 3)
}
