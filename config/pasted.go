package config

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
)

// Wikis, chats and word processors replace spaces, quotes and hyphens with characters that look the same.

// beforeValue matches a line's indentation, key and separator. The rest of the line can have a secret.
var beforeValue = regexp.MustCompile(`^[^:]*(:\pZ)?`)

// isPasted reports whether a character is such a replacement, or invisible.
func isPasted(r rune) bool {
	return isNotASCII(r) && unicode.In(r, unicode.White_Space, unicode.Quotation_Mark, unicode.Dash, unicode.Cf)
}

// characterName describes a character that the reader may not be able to see.
func characterName(r rune) string {
	switch {
	case r == '\u00a0':
		return "a no-break space (U+00A0)"
	case r == ' ':
		return "a space"
	case r == '\n':
		return "a line break (in YAML, |- omits the last one)"
	case !unicode.IsPrint(r):
		return fmt.Sprintf("the invisible character %U", r)
	case isNotASCII(r) && unicode.Is(unicode.Quotation_Mark, r):
		return fmt.Sprintf("the typographic quote %c (%[1]U)", r)
	}
	return fmt.Sprintf("the character %c (%[1]U)", r)
}

// pastedCharacter names the first pasted character of a text, or returns "".
func pastedCharacter(text string) string {
	for _, r := range text {
		if isPasted(r) {
			return characterName(r)
		}
	}
	return ""
}

// withPastedCharacter adds the likely cause to a fault in a text. place says where the text is.
func withPastedCharacter(fault, place, text string) string {
	if name := pastedCharacter(text); name != "" && !strings.Contains(fault, name) {
		return fmt.Sprintf("%s; %s has %s", fault, place, name)
	}
	return fault
}

// PastedCharacters returns a warning for each setting with a character that probably comes from
// pasted text. Such a value is valid, because names other than those of topics may hold any character.
func (c Config) PastedCharacters() (warnings []string) {
	for _, s := range settings {
		if name := pastedCharacter(inline(s.get(&c))); name != "" {
			warnings = append(warnings, fmt.Sprintf("%s has %s, which counts as part of the value; if it comes from pasted text, retype the value", s.key, name))
		}
	}
	return warnings
}

func isNotASCII(r rune) bool { return r > unicode.MaxASCII }

// dropsTopic reports whether a character keeps an entry from selecting its topic. Blanks and quotes are
// no fault in an exclusion, where a template may have put them to exclude nothing.
func dropsTopic(r rune) bool {
	return isNotASCII(r) || r <= ' ' || unicode.Is(unicode.Quotation_Mark, r)
}

// ofTopics makes a regular expression for topics refuse characters that no topic can have.
func ofTopics(refused func(rune) bool, s setting) setting {
	set := s.set
	s.set = func(c *Config, texts []string) error {
		for _, text := range texts {
			parsed, err := syntax.Parse(text, syntax.Perl)
			if err != nil {
				continue // set reports it
			}
			if r, found := requiredCharacter(parsed, refused); found {
				return fmt.Errorf("has the entry %s with %s, which no topic's name can have; retype the entry", quote(text), characterName(r))
			}
		}
		return set(c, texts)
	}
	return s
}

// requiredCharacter returns a character of some kind without which an alternative of an expression
// cannot match.
func requiredCharacter(re *syntax.Regexp, ofKind func(rune) bool) (r rune, found bool) {
	switch {
	case re.Op == syntax.OpStar, re.Op == syntax.OpQuest, re.Op == syntax.OpRepeat && re.Min == 0:
		return 0, false
	case re.Op == syntax.OpLiteral:
		if i := slices.IndexFunc(re.Rune, ofKind); i >= 0 {
			return re.Rune[i], true
		}
	}
	for _, part := range re.Sub {
		namesNothing := re.Op == syntax.OpAlternate && part.Op == syntax.OpLiteral && string(part.Rune) == "\n" // as after a final |
		if r, found := requiredCharacter(part, ofKind); found && !namesNothing {
			return r, true
		}
	}
	return 0, false
}
