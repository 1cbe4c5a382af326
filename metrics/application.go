package metrics

import "github.com/lso-exporter/lso-exporter/lag"

// applicationSources describe the applications that the operator has declared.
var applicationSources = []source{
	ofConditions(Metric{
		Name:    "kafka_application_info",
		Meaning: "Always 1. A declared application and its team: one series for each of its monitored groups, and one without a group.",
		Sparse:  "for the entries of applications; a sidecar has only those whose groups or transactions it has seen",
	}, func(o *objects, add emit) {
		seen := make(map[string]bool)
		for i := range o.View.Groups {
			g := &o.View.Groups[i]
			if a := o.View.Application(g.Application); a != nil {
				seen[a.Name] = true
				add(1, a.Name, a.Team, g.Name)
			}
		}
		for _, a := range o.View.Applications {
			if o.describesApplication(a.Name, seen[a.Name]) {
				add(1, a.Name, a.Team, "")
			}
		}
	}, "application", "team", "group"),
}

// describesApplication reports whether this exporter has an application's series without a group. Hundreds of
// sidecars can share one list of entries, so each has only its own.
func (o *objects) describesApplication(name string, hasGroup bool) bool {
	if !o.View.Coverage.Scoped {
		return o.shard.OwnsCluster()
	}
	return hasGroup || holdsPartition(o.View, name)
}

// holdsPartition reports whether an application was the last to have a transaction open on some partition.
func holdsPartition(view *lag.View, application string) bool {
	for _, p := range view.AllPartitions {
		if p.Application == application {
			return true
		}
	}
	return false
}
