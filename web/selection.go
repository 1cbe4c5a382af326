package web

import (
	"strings"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// describeSelection returns "group billing, topic orders", or "" for the whole cluster.
func describeSelection(s diagnose.Selection) string {
	var parts []string
	add := func(kind string, names []string) {
		for _, name := range names {
			parts = append(parts, kind+" "+quote.Name(name))
		}
	}
	add("team", s.Teams)
	add("group", s.Groups)
	add("topic", s.Topics)
	add("application", s.Applications)
	add("transaction", s.TransactionalIDs)
	return strings.Join(parts, ", ")
}

// describeWhole names what an exporter sees. A sidecar without alerts says nothing about the cluster.
func describeWhole(view *lag.View) string {
	if c := view.Coverage; c.Scoped || c.Shard != "" || c.TopicsFiltered || c.GroupsFiltered {
		return "what this exporter watches"
	}
	return "the cluster"
}

// describeRest counts the alerts that a cluster's report has beyond those of a selection. Related alerts
// count once, as they share a box on the page.
func describeRest(cluster, selection *diagnose.Report) string {
	key := func(a diagnose.Alert) string { return a.Name + a.Summary } // a summary names its subject
	shown := make(map[string]bool)
	for _, a := range selection.Alerts {
		shown[key(a)] = true
	}
	var others []diagnose.Alert
	for _, a := range cluster.Alerts {
		if !shown[key(a)] {
			others = append(others, a)
		}
	}
	firing, groups := 0, diagnose.GroupAlerts(others)
	for _, g := range groups {
		if g.Due() {
			firing++
		}
	}
	switch {
	case firing > 0:
		return text.Count(firing, "alert") + " firing"
	case len(groups) > 0:
		return text.Count(len(groups), "alert") + " not due"
	case cluster.Status == diagnose.Unknown:
		return "no alerts, but its state is unknown"
	}
	return "no alerts"
}
