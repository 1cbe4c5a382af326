package setup

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

// someDeclared is needed because only a declared group is sure to page. The others depend on what the
// exporter has learned. An entry that matches none of the groups declares nothing.
var someDeclared = &need{"an entry in `groups.commit_intervals`", func(f *Facts) gap {
	notDeployedYet := len(f.View.Groups) == 0 && len(f.Config.GroupStates.CommitIntervals.Entries()) > 0
	if f.declaredGroups() > 0 || notDeployedYet {
		return met
	}
	return lack(Partly, "no group is declared", `Declare the groups that matter in groups.commit_intervals, such as "billing 10s".`)
}}

// declaredGroups counts the groups whose stop pages by their declaration.
func (f *Facts) declaredGroups() (n int) {
	for i := range f.View.Groups {
		if g := &f.View.Groups[i]; !g.Ephemeral && f.Config.GroupStates.CommitIntervals.Of(g.Name) > 0 {
			n++
		}
	}
	return n
}

func shareDeclared(f *Facts) string {
	return fmt.Sprintf("%d of %s declared", f.declaredGroups(), text.Count(len(f.View.Groups), "group"))
}
