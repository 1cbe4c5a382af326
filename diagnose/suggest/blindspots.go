package suggest

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// blindSpots says which applications an exporter cannot see.
func blindSpots(view *lag.View) (warnings []string) {
	add := func(applies bool, warning string) {
		if applies {
			warnings = append(warnings, warning)
		}
	}
	c := view.Coverage
	add(c.Scoped, "This exporter has a scope, as a sidecar does, so it suggests only what it sees there.")
	add(c.Shard != "", "This exporter is "+c.Shard+". Ask the other shards too, and keep one entry for each name.")
	add(!c.Scoped && (c.GroupsFiltered || c.TopicsFiltered), "This exporter has a filter on groups or topics, so it suggests only what the filter selects.")
	add(slices.Contains(c.Disabled, "groups"), "This exporter reads no groups, because collectors.groups is off.")
	add(!c.Scoped && (!c.TransactionLog || view.LogAccess == lag.LogDenied || view.HidesTransactionLog()),
		"This exporter does not read the transaction log, so producers with short transactions can be missing.")
	add(!view.Complete(), "The last sweep was incomplete, so applications can be missing. Run diagnose to see why.")
	return warnings
}
