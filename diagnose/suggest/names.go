package suggest

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

// longestName is the most bytes of an entry's name, without a number that makes it unique. It is about
// that of a topic, and well within the limit of a label.
const longestName = 240

// chooseNames gives each entry a name that the configuration accepts. An entry owns the producers that have
// its name, so a changed name avoids those of all producers and groups.
func (s *suggester) chooseNames(entries []*entry, view *lag.View) {
	chosen, tried := make(map[string]bool), make(map[string]int)
	reserved := func(name string) bool { return name == config.OtherApplication || s.entries[name] }
	taken := func(name string) bool {
		return reserved(name) || chosen[name] || s.producers[name] != nil || view.Group(name) != nil
	}
	for _, e := range entries {
		stem := acceptable(e.name)
		if stem == e.name && !reserved(stem) {
			continue
		}
		for e.name = stem; taken(e.name); e.name = fmt.Sprint(stem, "-", tried[stem]+1) {
			tried[stem]++
		}
		chosen[e.name] = true
	}
}

// acceptable returns a name as one line of limited length, without a reference to a variable.
func acceptable(name string) string {
	name = strings.Map(func(r rune) rune {
		if r == utf8.RuneError || !unicode.IsPrint(r) {
			return '_'
		}
		return r
	}, strings.ReplaceAll(name, "${", "_{"))
	return cmp.Or(strings.TrimSpace(shortened(name)), "unnamed")
}

// shortened cuts a name to longestName, between two characters.
func shortened(name string) string {
	if len(name) <= longestName {
		return name
	}
	return strings.ToValidUTF8(name[:longestName], "")
}

// shown returns a name for a comment.
func shown(name string) string { return quote.Name(shortened(name)) }
