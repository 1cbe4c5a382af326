package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

var mayBeDownstream = omission{"upstream", "a selected group has nothing to read and no recent commit, and may be downstream of the blocked group %s; " +
	"run the command with --bootstrap-server instead of --exporter to follow the pipeline"}

func (r *reporter) checkUpstream() {
	if blocked := r.blockedUpstream(); blocked != "" {
		r.omit(mayBeDownstream.of("pipeline", quote.Name(blocked)))
	}
}

// blockedUpstream returns a blocked group whose output a selected group may lack, or "". A running
// exporter reads no records to find out.
func (r *reporter) blockedUpstream() string {
	if !r.Unending || !slices.ContainsFunc(r.selected.groups, r.mayStarve) {
		return ""
	}
	for i := range r.decided.All {
		if a := &r.decided.All[i]; a.Kind == condition.Blocked && a.State != alert.Ended && !r.selected.NamesGroup(a.Group) {
			return a.Group
		}
	}
	return ""
}

// mayStarve reports whether a group has nothing to read and no recent commit, and no alert of its own says why.
func (r *reporter) mayStarve(g *lag.GroupView) bool {
	own := func(a alert.Alert) bool { return a.Group == g.Name }
	return g.QuietFor >= r.StillAfter && !hasUnread(g) && !slices.ContainsFunc(r.decided.All, own)
}

// hasUnread reports whether a group may have something to read on any partition.
func hasUnread(g *lag.GroupView) bool {
	for t := range g.AllTopics {
		for row := range t.AllPartitions {
			if row.HasUnread {
				return true
			}
		}
	}
	return false
}
