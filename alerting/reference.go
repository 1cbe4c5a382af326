package alerting

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Reference returns one Markdown table per group, for the documentation. Runbook links
// are relative to the page.
func Reference(groups []Group) string {
	var b strings.Builder
	for _, g := range groups {
		if len(g.Alerts) == 0 {
			continue
		}
		fmt.Fprintf(&b, "\n### %s\n\n| alert | severity | labels | thresholds | meaning |\n|---|---|---|---|---|\n", g.Title)
		for _, a := range g.Alerts {
			labels := slices.Concat(a.Subject, a.Routing)
			for _, name := range slices.Sorted(maps.Keys(a.Labels)) {
				if a.Labels[name] != "" {
					labels = append(labels, name)
				}
			}
			for i := range labels {
				labels[i] = "`" + labels[i] + "`"
			}
			thresholds := make([]string, len(a.Thresholds))
			for i, t := range a.Thresholds {
				thresholds[i] = fmt.Sprintf("`%s`: `%s`", t.Setting, t.Value)
			}
			fmt.Fprintf(&b, "| [`%s`](../runbooks/%s.md) | %s | %s | %s | %s |\n",
				a.Name, a.Runbook, a.Severity, strings.Join(labels, ", "), strings.Join(thresholds, "<br>"), a.Meaning)
		}
	}
	return b.String()
}
