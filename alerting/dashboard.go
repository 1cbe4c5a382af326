package alerting

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// linkedRange is longer than the dashboards' default, because a ticket can come an hour after its cause.
const linkedRange = "from=now-3h&to=now"

// dashboardAddress matches BASE/d/UID and BASE/d/UID/TITLE. The chart's _rules.tpl repeats it.
var dashboardAddress = regexp.MustCompile(`^([^/]+//[^/]+(?:/.*)?)/d/[^/]+(?:/[^/]+)?$`)

// grafanaBase returns Grafana's base URL. An address that was copied from a browser is often a dashboard's.
func grafanaBase(address string) string {
	return dashboardAddress.ReplaceAllString(strings.TrimSuffix(address, "/"), "$1")
}

// dashboardURL returns the template of a link that selects an alert's subject, or "" without Grafana's URL.
func (s scope) dashboardURL(a *Alert) string {
	if s.GrafanaURL == "" {
		return ""
	}
	link := grafanaBase(s.GrafanaURL) + "/d/" + dashboardOf(a) + "?" + linkedRange
	// Each variable has the name of its label.
	for _, label := range s.subject("group, topic, partition") {
		if slices.Contains(a.Subject, label) {
			link += fmt.Sprintf("{{with $labels.%[1]s}}&var-%[1]s={{urlquery .}}{{end}}", label)
		}
	}
	return link
}

// ofStatistics are the alerts whose graphs only the dashboard of transactions has.
var ofStatistics = []string{condition.Aborting.Alert, condition.Fencing.Alert, condition.CoordinatorCompleting.Alert}

// dashboardOf returns the UID of an alert's dashboard. A stalled partition gets the overview, which has
// its transaction and the groups that wait.
func dashboardOf(a *Alert) string {
	switch {
	case strings.HasPrefix(a.Name, "LSOExporter"):
		return "lso-exporter-health"
	case slices.Contains(a.Subject, "group"):
		return "lso-exporter-groups"
	case slices.Contains(ofStatistics, a.Name):
		return "lso-exporter-transactions"
	default:
		return "lso-exporter"
	}
}
