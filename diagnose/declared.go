package diagnose

import (
	"fmt"
	"slices"
)

// noteDeclarations gives the declared interval of each selected group, so that the operator can see which
// entry applies.
func (r *reporter) noteDeclarations() {
	for i := range r.view.Groups {
		g := &r.view.Groups[i]
		if interval, known := g.CommitInterval.Get(); known && g.Rhythm.Declared && slices.Contains(r.Groups, g.Name) {
			r.report.Notes = append(r.report.Notes, fmt.Sprintf("Group %s has a declared commit interval of %s.", name(g.Name), span(interval)))
		}
	}
}
