package config

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/input/configtext"
)

// environmentPrefix starts the name of every environment variable that holds a
// setting.
const environmentPrefix = "LSO_EXPORTER_"

// A section is a mapping in the file that only holds settings.
type section struct {
	key  string // path in the file, dots between its parts
	help string // one sentence
}

// depth is the number of enclosing sections.
func (s section) depth() int { return strings.Count(s.key, ".") }

// name is the last part of the section's key.
func (s section) name() string {
	_, name := split(s.key)
	return name
}

// split returns the section and the name of a key.
func split(key string) (section, name string) {
	i := strings.LastIndexByte(key, '.')
	return key[:max(i, 0)], key[i+1:]
}

// A kind is how a value is written.
type kind struct {
	name string // as shown in the reference: "duration"
	tag  string // YAML tag that a scalar of this kind has
	list bool   // a list of such values

	secret  bool // must not be shown
	mapping bool // pairs of addresses: an entry with an @ must not be shown
	host    bool // an address or URL: what may be credentials must not be shown
}

var (
	textKind     = kind{name: "text", tag: "!!str"}
	boolKind     = kind{name: "boolean", tag: "!!bool"}
	durationKind = kind{name: "duration", tag: "!!str"}
	regexpKind   = kind{name: "regular expression", tag: "!!str"}
	hostKind     = kind{name: "text", tag: "!!str", host: true}
	addressList  = kind{name: "list of addresses", tag: "!!str", list: true, host: true}

	numberKind      = kind{name: "number", tag: "!!int"}
	applicationList = kind{name: "list of applications", tag: "!!map", list: true}

	pathKind      = kind{name: "path", tag: "!!str"}
	mappingList   = kind{name: "list of address pairs", tag: "!!str", list: true, mapping: true}
	textList      = kind{name: "list of texts", tag: "!!str", list: true}
	objectiveList = kind{name: "list of objectives", tag: "!!str", list: true}
	patternList   = kind{name: "list of patterns", tag: "!!str", list: true}
)

// A setting is one thing that can be configured.
type setting struct {
	key  string // path in the file, dots between its parts
	flag string // name of the flag, without dashes
	help string // meaning, unit and limits, in whole sentences
	kind kind

	aliases     []string      // other names of the key within its section; also flags
	least, most time.Duration // the bounds of a duration
	options     []string      // the allowed values; nil for any
	fixed       bool          // cannot change while the exporter runs
	placeholder string        // stands for the value in --help; empty for that of the kind
	example     string        // an example value, for a required setting

	// set stores texts in c: exactly one, unless the setting is repeatable. Its error
	// states the requirement, or the cause and the fix: "must be a duration …".
	set func(c *Config, texts []string) error
	// get is the inverse of set, except that it masks a secret.
	get func(c *Config) []string
	// isSet reports whether a source has set it. It is nil unless setting the default's value differs
	// from leaving the setting out.
	isSet func(c *Config) bool
	// mask hides the secret parts of a valid text. It is nil if there are none.
	mask func(text string) string
	// unmasked is get without mask. It is nil if mask is.
	unmasked func(c *Config) []string
	// verify checks external state, such as whether a file is readable. It may be nil.
	verify func(c *Config) error
	// files returns the files that the value refers to. It may be nil.
	files func(c *Config) []string
	// secret returns the field of a secret; nil for other kinds.
	secret func(c *Config) *Secret
	// duration returns the field of a duration; nil for other kinds.
	duration func(c *Config) *time.Duration
}

// environment is the name of the variable that holds the setting.
func (s setting) environment() string { return variableOf(s.key) }

func variableOf(key string) string {
	return environmentPrefix + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
}

// keys returns the aliases as full keys, and then the key itself.
func (s setting) keys() (all []string) {
	for _, alias := range s.aliases {
		all = append(all, s.section()+"."+alias)
	}
	return append(all, s.key)
}

// repeatable reports whether the setting takes several values. Several regular
// expressions are alternatives.
func (s setting) repeatable() bool { return s.kind.list || s.kind == regexpKind }

// addressGap matches the other separators that people put between addresses.
var addressGap = regexp.MustCompile(`(:\d+)[\s;]+([^\s;,])`)

// withoutListSyntax removes the brackets and quotes of a YAML or JSON list. The
// brackets of an IPv6 address stay.
func withoutListSyntax(text string) string {
	inner, opened := strings.CutPrefix(strings.TrimSpace(text), "[")
	first, _, _ := strings.Cut(inner, "]")
	if _, err := netip.ParseAddr(first); err == nil || !opened || !strings.HasSuffix(inner, "]") {
		return text
	}
	return strings.NewReplacer(`"`, "", "'", "").Replace(inner[:len(inner)-1])
}

// entries splits the text of a flag, a variable or a YAML scalar.
func (s setting) entries(text string) []string {
	switch {
	case s.kind == addressList:
		return splitList(addressGap.ReplaceAllString(withoutListSyntax(text), "$1,$2"))
	case s.kind == applicationList && strings.TrimSpace(text) != "":
		return []string{text} // it is YAML
	case s.kind.list:
		return splitList(text)
	}
	return []string{text}
}

// section returns the key of the enclosing section; empty at the top level.
func (s setting) section() string {
	section, _ := split(s.key)
	return section
}

// name is the last part of the setting's key.
func (s setting) name() string {
	_, name := split(s.key)
	return name
}

// differs compares the setting's values in two configurations, including their secrets.
func (s setting) differs(a, b *Config) bool {
	switch {
	case s.secret != nil:
		return !s.secret(a).equal(*s.secret(b))
	case s.isSet != nil && s.isSet(a) != s.isSet(b):
		return true
	case s.unmasked != nil:
		return !slices.Equal(s.unmasked(a), s.unmasked(b))
	}
	return !slices.Equal(s.get(a), s.get(b))
}

// shown returns a value with its secrets masked.
func (s setting) shown(text string) string {
	switch {
	case s.kind.secret || s.kind.mapping && strings.Contains(text, "@") || strings.Contains(text, pemMarker):
		return maskSecret(text)
	case s.kind.host:
		return configtext.MaskAddress(s.masked([]string{text})[0])
	case s.mask != nil && strings.Trim(text, "[{…}]") != "": // in an invalid list, any word can be a value
		return shownSecret
	}
	return text
}
