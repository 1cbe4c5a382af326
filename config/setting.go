package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// environmentPrefix starts the name of every environment variable that holds a
// setting.
const environmentPrefix = "LSO_EXPORTER_"

// A section is a mapping in the file that only holds settings.
type section struct {
	key  string // path in the file, dots between its parts
	help string // what it is about, a sentence
}

// depth is in how many other sections it stands.
func (s section) depth() int { return strings.Count(s.key, ".") }

// name is the last part of the section's key.
func (s section) name() string {
	_, name := split(s.key)
	return name
}

// split takes a key apart into that of its section and its name.
func split(key string) (section, name string) {
	i := strings.LastIndexByte(key, '.')
	return key[:max(i, 0)], key[i+1:]
}

// A kind is how a value is written.
type kind struct {
	name string // as shown in the reference: "duration"
	tag  string // YAML tag that a scalar of this kind has
	list bool   // a list of such values

	secret bool // must not be shown
	host   bool // says where something is: what stands before an @ must not be shown
}

var (
	textKind     = kind{name: "text", tag: "!!str"}
	boolKind     = kind{name: "true or false", tag: "!!bool"}
	durationKind = kind{name: "duration", tag: "!!str"}
	regexpKind   = kind{name: "regular expression", tag: "!!str"}
	hostKind     = kind{name: "text", tag: "!!str", host: true}
	addressList  = kind{name: "list of addresses", tag: "!!str", list: true, host: true}

	objectiveList = kind{name: "list of objectives", tag: "!!str", list: true}
	patternList   = kind{name: "list of patterns", tag: "!!str", list: true}
)

// A setting is one thing that can be configured.
type setting struct {
	key  string // path in the file, dots between its parts
	flag string // name of the flag, without dashes
	help string // meaning, unit and limits, in whole sentences
	kind kind

	options []string // the only values there are; nil for any of the kind
	fixed   bool     // cannot change while the exporter runs
	example string   // a value for what is required and has no default; empty else

	// set stores texts (one, unless the kind is a list) in c. Its error words
	// fault and remedy: "is not a duration; write …".
	set func(c *Config, texts []string) error
	// get gives the texts from which set would make what c holds, but for a
	// secret, of which it tells no more than may be shown.
	get func(c *Config) []string
	// verify checks what set cannot tell, as it may change while the exporter
	// runs: that a file can be read. Its error words fault and remedy. Nil for
	// nothing to check.
	verify func(c *Config) error
	// files gives the files on which the meaning of the value depends, nil for
	// a setting that names none.
	files func(c *Config) []string
}

// environment is the name of the variable that holds the setting.
func (s setting) environment() string {
	return environmentPrefix + strings.ToUpper(strings.ReplaceAll(s.key, ".", "_"))
}

// section is the key of the section in which the setting stands, empty at the
// top of the file.
func (s setting) section() string {
	section, _ := split(s.key)
	return section
}

// name is the last part of the setting's key.
func (s setting) name() string {
	_, name := split(s.key)
	return name
}

// shown is a value of the setting as a Problem names it.
func (s setting) shown(text string) string {
	switch {
	case s.kind.secret:
		return maskSecret(text)
	case s.kind.host:
		return maskUser(text)
	}
	return text
}

// fixed marks a setting that cannot change while the exporter runs.
func fixed(s setting) setting {
	s.fixed = true
	s.help += " Cannot change while the exporter runs."
	return s
}

// namesFile marks a setting whose value is empty or the name of a file.
func namesFile(s setting) setting {
	s.files = func(c *Config) []string {
		return slices.DeleteFunc(slices.Clone(s.get(c)), func(name string) bool { return name == "" })
	}
	return s
}

// namesHost marks a text that is an address or a URL.
func namesHost(s setting) setting {
	s.kind = hostKind
	return s
}

// required marks a setting without a default that a command which reaches a
// cluster cannot do without.
func required(s setting, example string) setting {
	s.example = example
	return s
}

func text(key, flag, help string, field func(*Config) *string, check func(string) error) setting {
	return setting{
		key: key, flag: flag, help: help, kind: textKind,
		set: func(c *Config, texts []string) error {
			if err := check(texts[0]); err != nil {
				return err
			}
			*field(c) = texts[0]
			return nil
		},
		get: func(c *Config) []string { return []string{*field(c)} },
	}
}

func choice(key, flag, help string, field func(*Config) *string, options ...string) setting {
	help += " One of " + strings.Join(options, ", ") + "."
	s := text(key, flag, help, field, func(text string) error { return CheckChoice(text, options...) })
	s.options = options
	return s
}

// CheckChoice says that text is none of the options, and how to mend it; nil if
// it is one.
func CheckChoice(text string, options ...string) error {
	if slices.Contains(options, text) {
		return nil
	}
	return fmt.Errorf("is not one of %s; choose one of them%s", strings.Join(options, ", "), Suggestion(text, options, ""))
}

func boolean(key, flag, help string, field func(*Config) *bool) setting {
	return setting{
		key: key, flag: flag, help: help, kind: boolKind,
		set: func(c *Config, texts []string) error {
			switch texts[0] {
			case "true":
				*field(c) = true
			case "false":
				*field(c) = false
			default:
				return errors.New("is neither true nor false; write one of them")
			}
			return nil
		},
		get: func(c *Config) []string { return []string{strconv.FormatBool(*field(c))} },
	}
}

func duration(key, flag, help string, field func(*Config) *time.Duration, least, most time.Duration) setting {
	return setting{
		key: key, flag: flag, help: help, kind: durationKind,
		set: func(c *Config, texts []string) error {
			d, err := ParseDuration(texts[0], least, most)
			if err != nil {
				return err
			}
			*field(c) = d
			return nil
		},
		get: func(c *Config) []string { return []string{brief(*field(c))} },
	}
}

// ParseDuration reads a duration between least and most. Its error words fault
// and remedy.
func ParseDuration(text string, least, most time.Duration) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	switch {
	case err != nil && !durationForm.MatchString(text):
		return 0, errors.New("is not a duration; write a number with its unit (ms, s, m or h), such as 10s or 1m30s")
	case err != nil || d > most:
		return 0, fmt.Errorf("is too long; write at most %s", brief(most))
	case d < least:
		return 0, fmt.Errorf("is too short; write at least %s", brief(least))
	}
	return d, nil
}

// durationForm matches what is a duration, though it may be one that Go cannot
// hold.
var durationForm = regexp.MustCompile(`^\+?(?:(?:\d+\.?\d*|\.\d+)(?:ns|us|µs|ms|s|m|h))+$`)

// brief writes a duration without the zero parts that Duration.String has at
// its end: 1h, not 1h0m0s.
func brief(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

func expression(key, flag, help string, field func(*Config) **regexp.Regexp, required bool) setting {
	return setting{
		key: key, flag: flag, help: help, kind: regexpKind,
		set: func(c *Config, texts []string) error {
			if texts[0] == "" {
				if required {
					return errors.New("is empty and would match nothing; write .* for all, or remove it")
				}
				*field(c) = nil
				return nil
			}
			re, err := wholeName(texts[0])
			if err != nil {
				return err
			}
			*field(c) = re
			return nil
		},
		get: func(c *Config) []string {
			re := *field(c)
			if re == nil {
				return []string{""}
			}
			return []string{bare(re)}
		},
	}
}

// wholeName compiles an expression that is to match whole names. A name may
// hold line breaks, which a dot must match too.
func wholeName(text string) (*regexp.Regexp, error) {
	// The bare text is compiled first, so that a stray parenthesis cannot be
	// balanced by the anchors and the message shows what the user wrote.
	if _, err := regexp.Compile(text); err != nil {
		fault := cut(strings.TrimPrefix(err.Error(), "error parsing regexp: "))
		return nil, fmt.Errorf("is not a regular expression (%s); mend it by the RE2 syntax, https://github.com/google/re2/wiki/Syntax", fault)
	}
	whole, err := regexp.Compile("^(?s:" + text + ")$")
	if err != nil {
		return nil, errors.New(`cannot be held to whole names; end a \Q with \E, or nest less deeply`)
	}
	return whole, nil
}

// bare is the text of which wholeName made an expression.
func bare(re *regexp.Regexp) string {
	return strings.TrimSuffix(strings.TrimPrefix(re.String(), "^(?s:"), ")$")
}

// addresses declares a list of addresses, of which no two may be the same. clash
// says whether two of them are.
func addresses(key, flag, help string, field func(*Config) *[]string, check func(string) error, clash func(a, b string) bool) setting {
	return setting{
		key: key, flag: flag, help: help, kind: addressList,
		set: func(c *Config, texts []string) error {
			if len(texts) == 0 {
				return errors.New("is empty; list at least one host:port")
			}
			// A password may have a comma, so that entries are parts of it.
			if strings.Contains(inline(texts), "@") {
				return errHasUser
			}
			for i, address := range texts {
				if err := check(address); err != nil {
					return fmt.Errorf("has the entry %s, which %w", quote(address), err)
				}
				for _, before := range texts[:i] {
					switch {
					case before == address:
						return fmt.Errorf("has the entry %s twice; remove one", quote(address))
					case clash(before, address):
						return fmt.Errorf("has the entries %s and %s, which are the same; remove one", quote(before), quote(address))
					}
				}
			}
			*field(c) = slices.Clone(texts)
			return nil
		},
		get: func(c *Config) []string { return *field(c) },
	}
}

func anyText(string) error { return nil }

// longestText is how many characters a name may have: as many as the value of a
// label (metrics.MaxLabelValue), and far less than Kafka's protocol can say.
const longestText = 1024

// oneLine accepts what can be shown in one line.
func oneLine(text string) error {
	switch {
	case strings.ContainsFunc(text, unicode.IsControl):
		return errors.New("has a line break or another control character; remove it")
	case utf8.RuneCountInString(text) > longestText:
		return fmt.Errorf("has more than %d characters; shorten it", longestText)
	}
	return nil
}

// notEmpty accepts a line that is not empty.
func notEmpty(text string) error {
	if strings.TrimSpace(text) == "" {
		return errors.New("is empty; write a text, or remove it for the default")
	}
	return oneLine(text)
}

// noneOr accepts an empty text, and what check does.
func noneOr(check func(string) error) func(string) error {
	return func(text string) error {
		if text == "" {
			return nil
		}
		return check(text)
	}
}
