package suggest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// A document is the text of a suggestion.
type document struct {
	entries  []string       // as YAML
	leftOut  map[string]int // the number of groups of each kind
	warnings []string
}

// fill adds the entries for which a configuration has room, also once they are uncommented.
func (d *document) fill(entries []*entry, r room) {
	var omitted []string
	for _, e := range entries {
		if written := e.text(); r.take(e, len(written)) {
			d.entries = append(d.entries, written)
		} else {
			omitted = append(omitted, shown(e.name))
		}
	}
	if len(omitted) > 0 {
		d.warnings = append(d.warnings, fmt.Sprintf("The suggestion lacks %s, such as %s, because a configuration is limited to %s entries and in size. "+
			"Declare applications with similar names by one pattern in groups.commit_intervals or transactions.durations, and run this command again.",
			text.Count(len(omitted), "application"), omitted[0], text.Number(maxEntries)))
	}
}

func (d *document) text() string {
	var b strings.Builder
	b.WriteString(comment("", "Keep the entries that matter, and add them to the exporter's configuration."))
	for _, warning := range d.warnings {
		b.WriteString(comment("", warning))
	}
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(d.leftOut)) {
		kinds = append(kinds, text.Number(d.leftOut[kind])+" "+kind)
	}
	if len(kinds) > 0 {
		b.WriteString(comment("", "Groups left out: "+strings.Join(kinds, ", ")+"."))
	}
	if len(d.entries) == 0 {
		b.WriteString(comment("", "There is nothing to suggest."))
	}
	return b.String() + "applications:\n" + strings.Join(d.entries, "\n")
}

// comment returns a paragraph as YAML comments. No name in it can end them.
func comment(indent, paragraph string) string {
	const width = 100
	return prefixed(indent+"# ", text.Wrap("", quote.Printable(paragraph), width))
}

func prefixed(prefix, lines string) string {
	var b strings.Builder
	for line := range strings.Lines(lines) {
		b.WriteString(prefix + line)
	}
	return b.String()
}

// text returns the entry as an item of the list. The comments of a doubtful entry are commented out once
// more, so that an editor can uncomment the whole block.
func (e *entry) text() string {
	item := struct {
		Name                scalar `yaml:"name"`
		Groups              scalar `yaml:"groups,omitempty"`
		TransactionalIDs    any    `yaml:"transactional_ids,omitempty"`
		CommitInterval      string `yaml:"commit_interval,omitempty"`
		TransactionDuration string `yaml:"transaction_duration,omitempty"`
	}{Name: scalar(e.name), Groups: scalar(e.groups), CommitInterval: duration(e.commitInterval), TransactionDuration: duration(e.transactionDuration)}
	var ids []scalar
	for _, pattern := range e.transactionalIDs {
		ids = append(ids, scalar(pattern))
	}
	if len(ids) == 1 {
		item.TransactionalIDs = ids[0]
	} else if len(ids) > 1 {
		item.TransactionalIDs = ids
	}
	fields, _ := yaml.Marshal([]any{item}) // strings cannot fail
	var comments string
	for _, paragraph := range append([]string{e.doubt}, e.notes...) {
		if paragraph != "" {
			comments += comment("", paragraph)
		}
	}
	if e.doubt != "" {
		return prefixed("  # ", comments+string(fields))
	}
	return prefixed("  ", comments+string(fields))
}

// A scalar is text that YAML reads as text. The library quotes all other such values, but not the merge key.
type scalar string

// MarshalYAML implements yaml.Marshaler.
func (s scalar) MarshalYAML() (any, error) {
	if s == "<<" {
		return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.SingleQuotedStyle, Value: string(s)}, nil
	}
	return string(s), nil
}

// duration returns "" for 0, which omits the field.
func duration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return text.Duration(d)
}
