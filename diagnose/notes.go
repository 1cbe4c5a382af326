package diagnose

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// notePairs says which groups the report covers only in part, because their other topics may have a problem.
func (r *reporter) notePairs() {
	for _, g := range r.selected.groups {
		omitted := func(topic string) bool { return !r.selected.namesGroupOn(g.Name, topic) }
		if r.selected.pairs[g.Name] != nil && slices.ContainsFunc(inputsOf(g), omitted) {
			r.report.Notes = append(r.report.Notes, fmt.Sprintf("Group %s also reads other topics, which were not examined.", quote.Name(g.Name)))
		}
	}
}

// noteDeclarations gives the declared interval of each group that is selected by its own name, so that the
// operator can see which entry applies.
func (r *reporter) noteDeclarations() {
	for _, g := range r.selected.groups {
		if interval, known := g.CommitInterval.Get(); known && g.Rhythm.Declared && slices.Contains(r.Groups, g.Name) {
			r.report.Notes = append(r.report.Notes, fmt.Sprintf("Group %s has a declared commit interval of %s.", quote.Name(g.Name), text.Span(interval)))
		}
	}
}
