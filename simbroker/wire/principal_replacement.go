package wire

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// groupReference is how Java's patterns name a group in a replacement.
var groupReference = regexp.MustCompile(`\$(\d+)`)

// substitution is one replacement of all that a pattern matches, by Java's rules.
type substitution struct {
	pattern     *regexp.Regexp
	replacement string
}

// replaceAll replaces each match in a text, as Java does: after a match that is not
// empty an empty one may follow at once, so that .* matches twice.
func (s substitution) replaceAll(text string) (string, error) {
	var b strings.Builder
	replacement := escapeMissingGroups(s.replacement, s.pattern.NumSubexp())
	for from := 0; from <= len(text); {
		at, err := s.find(text, from)
		if err != nil {
			return "", err
		}
		if at == nil {
			b.WriteString(text[from:])
			break
		}
		b.WriteString(text[from:at[0]])
		if err := s.expand(&b, text, replacement, at); err != nil {
			return "", err
		}
		from = at[1]
		if at[0] == at[1] {
			next := nextRune(text, from)
			b.WriteString(text[from:next])
			from = next
			if at[1] == len(text) {
				break
			}
		}
	}
	return b.String(), nil
}

// nextRune returns the index after the rune at the given index.
func nextRune(text string, at int) int {
	for i := range text[at:] {
		if i > 0 {
			return at + i
		}
	}
	return len(text)
}

// find returns the position and groups of the first match at or after from,
// with the preceding text as context. Go's own search omits empty matches that
// follow another match.
func (s substitution) find(text string, from int) ([]int, error) {
	behind, err := regexp.Compile(`\A` + regexp.QuoteMeta(text[:from]) + `(?s:.*?)(` + s.pattern.String() + `)`)
	if err != nil {
		return nil, fmt.Errorf("name of a certificate: %w", err)
	}
	at := behind.FindStringSubmatchIndex(text)
	if at == nil {
		return nil, nil
	}
	return at[2:], nil
}

// expand writes a replacement, substituting $1 and ${name} with the match's
// groups. A backslash escapes the next character.
func (s substitution) expand(b *strings.Builder, text, replacement string, at []int) error {
	for i := 0; i < len(replacement); i++ {
		group := 0
		switch c := replacement[i]; c {
		default:
			b.WriteByte(c)
			continue
		case '\\':
			i++
			if i == len(replacement) {
				return errors.New("replacement ends with a backslash")
			}
			b.WriteByte(replacement[i])
			continue
		case '$':
			var err error
			if group, i, err = s.group(replacement, i+1); err != nil {
				return err
			}
		}
		if at[2*group] >= 0 {
			b.WriteString(text[at[2*group]:at[2*group+1]])
		}
	}
	return nil
}

// group parses the group reference after a $ and returns its end. It consumes
// digits only while they name an existing group.
func (s substitution) group(replacement string, i int) (group, last int, err error) {
	if name, _, ok := strings.Cut(replacement[i:], "}"); ok && strings.HasPrefix(name, "{") {
		group = s.pattern.SubexpIndex(name[1:])
		if group < 0 {
			return 0, 0, fmt.Errorf("replacement %q: no group with name %s}", replacement, name)
		}
		return group, i + len(name), nil
	}
	last = i - 1
	for ; i < len(replacement) && '0' <= replacement[i] && replacement[i] <= '9'; i++ {
		longer := 10*group + int(replacement[i]-'0')
		if longer > s.pattern.NumSubexp() {
			break
		}
		group, last = longer, i
	}
	if replacement[last] == '$' {
		return 0, 0, fmt.Errorf("replacement %q: a $ without a group", replacement)
	}
	return group, last, nil
}

// escapeMissingGroups escapes each reference to a group that the pattern lacks,
// so that it stays literal. It applies only to patterns with groups. Kafka uses
// the positions from before it inserted any backslash, so only the first of two
// references is escaped. This function does the same.
func escapeMissingGroups(replacement string, groups int) string {
	if groups == 0 {
		return replacement
	}
	escaped := replacement
	for _, at := range groupReference.FindAllStringSubmatchIndex(replacement, -1) {
		digits := replacement[at[2]:at[3]]
		n, _ := strconv.Atoi(digits)
		for n > groups && n >= 10 {
			n /= 10
		}
		if n > groups && digits[0] != '0' {
			escaped = escaped[:at[0]] + `\` + escaped[at[0]:]
		}
	}
	return escaped
}
