package kafka

import (
	"regexp"
	"regexp/syntax"
)

// WholePattern compiles a regular expression (RE2) that is to match whole names, as
// Kafka's do. The error is about the expression as it was written.
func WholePattern(text string) (*regexp.Regexp, error) {
	// Around the text itself, anchors would balance a)(b, and be quoted by \Qa.
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, err
	}
	return regexp.Compile(`\A(?:` + parsed.String() + `)\z`)
}
