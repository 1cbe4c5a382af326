package config

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

// The parsers in this file accept every spelling that has one meaning. Their
// errors state the requirement that the text does not meet.

// ParseBool accepts true, yes, on and 1, and their opposites, in any case.
func ParseBool(text string) (bool, error) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "yes", "on", "1":
		return true, nil
	case "false", "no", "off", "0":
		return false, nil
	}
	return false, errors.New("must be true or false")
}

// synonyms maps other tools' names to the options of a choice.
var synonyms = map[string]string{
	"warning": "warn", "kerberos": "GSSAPI", "aws-iam": "AWS_MSK_IAM", "irsa": "web_identity",
}

var withoutSeparators = strings.NewReplacer("-", "", "_", "")

// ParseChoice returns the option that text names, ignoring case, dashes and
// underscores.
func ParseChoice(text string, options ...string) (string, error) {
	for _, option := range options {
		for _, spelling := range spellings(option) {
			if strings.EqualFold(withoutSeparators.Replace(strings.TrimSpace(text)), withoutSeparators.Replace(spelling)) {
				return option, nil
			}
		}
	}
	return "", CheckChoice(text, options...)
}

func spellings(option string) []string {
	all := []string{option}
	for _, synonym := range slices.Sorted(maps.Keys(synonyms)) {
		if synonyms[synonym] == option {
			all = append(all, synonym)
		}
	}
	return all
}

// CheckChoice returns an error unless text is exactly one of the options.
func CheckChoice(text string, options ...string) error {
	if slices.Contains(options, text) {
		return nil
	}
	return fmt.Errorf("must be one of %s%s", strings.Join(options, ", "), Suggestion(text, options, ""))
}

// durationSyntax matches Go's and Prometheus' durations, including those that
// overflow.
const durationSyntax = `\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|ms|s|m|h))+|([0-9]+y([0-9]+w)?([0-9]+d)?|[0-9]+w([0-9]+d)?|[0-9]+d)([0-9]+h)?([0-9]+m)?([0-9]+s)?([0-9]+ms)?|0`

var durationForm = regexp.MustCompile(`^(` + durationSyntax + `)$`)

// ParseDuration parses a duration between least and most, in Go's or Prometheus'
// syntax.
func ParseDuration(value string, least, most time.Duration) (time.Duration, error) {
	value = strings.TrimSpace(value)
	d, err := time.ParseDuration(value)
	if err != nil {
		var long model.Duration
		long, err = model.ParseDuration(value)
		d = time.Duration(long)
	}
	switch {
	case err != nil && !durationForm.MatchString(value):
		return 0, errors.New("must be a duration with a unit (ms, s, m, h, d or w), such as 10s or 1m30s")
	case err != nil || d > most:
		return 0, fmt.Errorf("must be at most %s", text.Duration(most))
	case d < least:
		return 0, fmt.Errorf("must be at least %s", text.Duration(least))
	}
	return d, nil
}

var globStar = regexp.MustCompile(`\.?\*+`)

// wholeName compiles an expression that matches whole names. A name may contain
// line breaks, which a dot must match too.
func wholeName(text string) (*regexp.Regexp, error) {
	if patternSize(text) > maxPatternSize {
		return nil, errPatternSize
	}
	// Compile without anchors first, so that they cannot balance a stray
	// parenthesis and the message shows what the user wrote.
	if _, err := regexp.Compile(text); err != nil {
		meant := globStar.ReplaceAllString(text, ".*")
		if _, err := regexp.Compile(meant); err == nil {
			return nil, fmt.Errorf("must be a regular expression, not a glob; use `%s`", cut(meant))
		}
		fault := cut(strings.TrimPrefix(err.Error(), "error parsing regexp: "))
		return nil, fmt.Errorf("is not a regular expression (%s); use RE2 syntax, https://github.com/google/re2/wiki/Syntax", fault)
	}
	whole, err := regexp.Compile("^(?s:" + text + ")$")
	if err != nil {
		return nil, errors.New(`cannot be anchored to whole names; end a \Q with \E, or nest less deeply`)
	}
	return whole, nil
}

// anyOf compiles the union of some expressions for whole names.
func anyOf(texts []string) (*regexp.Regexp, error) {
	if len(texts) > 1 { // each must be valid by itself
		for _, text := range texts {
			if _, err := wholeName(text); err != nil {
				return nil, err
			}
		}
	}
	return wholeName(strings.Join(texts, "|"))
}

// bare returns the text that wholeName compiled.
func bare(re *regexp.Regexp) string {
	return strings.TrimSuffix(strings.TrimPrefix(re.String(), "^(?s:"), ")$")
}

// maxEntries limits the length of a list.
const maxEntries = 1000

var errTooManyEntries = fmt.Errorf("has more than %d entries; shorten the list", maxEntries)

// splitList splits at commas, except those that are escaped or inside the
// brackets of a regular expression, as in \d{1,3}. A trailing comma is ignored.
func splitList(text string) []string {
	parts := []string{}
	text = strings.TrimSpace(text)
	if text == "" {
		return parts
	}
	text = strings.TrimSuffix(text, ",")
	start, depth, inClass := 0, 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case inClass || c == '[':
			inClass = c != ']'
		case c == '(' || c == '{':
			depth++
		case c == ')' || c == '}':
			depth = max(depth-1, 0)
		case c == ',' && depth == 0:
			parts, start = append(parts, strings.TrimSpace(text[start:i])), i+1
		}
	}
	return append(parts, strings.TrimSpace(text[start:]))
}

// inline joins the entries of a value with commas.
func inline(texts []string) string { return strings.Join(texts, ",") }
