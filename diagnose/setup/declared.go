package setup

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// someDeclared is needed because only a declared group is sure to page. The others depend on what the
// exporter has learned. An entry that matches none of the groups declares nothing.
var someDeclared = &need{"a group in `applications` or `groups.commit_intervals`", func(f *Facts) gap {
	hasGroups := func(a config.Application) bool { return a.Groups != nil }
	declaresSome := slices.ContainsFunc(f.Config.Declared().Applications(), hasGroups) || len(f.Config.GroupStates.CommitIntervals.Entries()) > 0
	notDeployedYet := len(f.View.Groups) == 0 && declaresSome
	if f.declaredGroups() > 0 || notDeployedYet {
		return met
	}
	return lack(Partly, "no group is declared",
		"Declare the groups that matter in applications. Once the exporter has run for ten minutes, this prints their entries: lso-exporter config suggest --exporter=HOST:PORT")
}}

// declaredGroups counts the groups whose stop pages by their declaration.
func (f *Facts) declaredGroups() (n int) {
	for i := range f.View.Groups {
		if g := &f.View.Groups[i]; g.Declared && !g.Ephemeral {
			n++
		}
	}
	return n
}

func shareDeclared(f *Facts) string {
	return fmt.Sprintf("%d of %s declared", f.declaredGroups(), text.Count(len(f.View.Groups), "group"))
}
