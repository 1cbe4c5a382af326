package suggest

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// literal returns a regular expression for a name, as one line of printing characters without spaces.
// An invalid byte becomes U+FFFD, which a regular expression matches with any invalid byte.
func literal(name string) string {
	var pattern strings.Builder
	for _, r := range name {
		if r == ' ' || r == utf8.RuneError || !unicode.IsPrint(r) {
			fmt.Fprintf(&pattern, `\x{%x}`, r)
		} else {
			pattern.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	return pattern.String()
}

// exact returns the pattern for one name. An empty pattern would mean none.
func exact(name string) string {
	if name == "" {
		return "(?:)"
	}
	return literal(name)
}

// ambiguous reports whether a name's pattern also matches other names.
func ambiguous(name string) bool { return strings.ContainsRune(name, utf8.RuneError) }

const (
	uuidPattern = `[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`
	// podCharacter is in the suffixes of a pod's name. They have no vowels, so a word such as "audit" is none.
	podCharacter = `[bcdf-hj-np-tv-z24-9]`
)

var uuid = regexp.MustCompile(uuidPattern)

// variableParts are the parts of a name that differ between pods, threads and checkpoints. Each ends a word.
// The first that fits applies, so a number is never taken for the suffix of a pod.
var variableParts = func() (parts []variablePart) {
	for _, pattern := range []string{
		`-` + uuidPattern, uuidPattern, `-\d+`, `\d+`, `-` + podCharacter + `{6,10}-` + podCharacter + `{5}`, `-` + podCharacter + `{5}`, `[0-9a-f]{8,}`,
	} {
		parts = append(parts, variablePart{pattern, regexp.MustCompile(`^(` + pattern + `)(?:$|[^[:alnum:]])`)})
	}
	return parts
}()

type variablePart struct {
	pattern string
	start   *regexp.Regexp
}

// generalize returns a pattern for a text and those that differ from it only in its variableParts:
// -\d+-\d+ for "-0-7".
func generalize(text string) string {
	var pattern strings.Builder
	for text != "" {
		part, length := firstPart(text)
		pattern.WriteString(part)
		text = text[length:]
	}
	return pattern.String()
}

// firstPart returns the pattern for the variable part or the character that a text begins with, and its length.
func firstPart(text string) (pattern string, length int) {
	const longestPart = 128 // twice a SHA-256 in hexadecimal; without a limit, a long name takes quadratic time
	for _, part := range variableParts {
		if at := part.start.FindStringSubmatchIndex(text[:min(len(text), longestPart)]); at != nil {
			return part.pattern, at[3]
		}
	}
	_, length = utf8.DecodeRuneInString(text)
	return literal(text[:length]), length
}
