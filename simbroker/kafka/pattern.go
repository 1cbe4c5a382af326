package kafka

import (
	"regexp"
	"regexp/syntax"
)

// WholePattern compiles an RE2 expression that must match a whole name, as in
// Kafka. Errors refer to the original expression.
func WholePattern(text string) (*regexp.Regexp, error) {
	// Around the text itself, anchors would balance a)(b, and be quoted by \Qa.
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, err
	}
	return regexp.Compile(`\A(?:` + parsed.String() + `)\z`)
}
