package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// blockedUpstream returns a blocked group whose output a selected group may lack, or "". A running
// exporter reads no records to find out.
func (r *reporter) blockedUpstream() string {
	idle := func(g lag.GroupView) bool {
		if !slices.Contains(r.Groups, g.Name) || g.QuietFor < r.StillAfter || hasUnread(&g) {
			return false
		}
		// The group's own alert already says why the group does not commit.
		return !slices.ContainsFunc(r.decided.All, func(a alert.Alert) bool { return a.Group == g.Name })
	}
	if !r.Unending || len(r.Groups) == 0 || !slices.ContainsFunc(r.view.Groups, idle) {
		return ""
	}
	for i := range r.decided.All {
		if a := &r.decided.All[i]; a.Kind == condition.Blocked && a.State != alert.Ended && !slices.Contains(r.Groups, a.Group) {
			return a.Group
		}
	}
	return ""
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
