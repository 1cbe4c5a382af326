package metrics

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Reference returns the catalogue as one Markdown table per collector, for the documentation.
func Reference() string {
	byCollector := make(map[string][]Metric)
	for _, m := range Catalogue() {
		byCollector[m.Collector] = append(byCollector[m.Collector], m)
	}
	var b strings.Builder
	for _, collector := range slices.Sorted(maps.Keys(byCollector)) {
		if collector != "" {
			writeTable(&b, "Collector `"+collector+"`", byCollector[collector])
		}
	}
	writeTable(&b, "Alerts, the cluster and the exporter", byCollector[""])
	return b.String()
}

func writeTable(b *strings.Builder, title string, metrics []Metric) {
	fmt.Fprintf(b, "\n### %s\n\n| metric | type | labels | unit | meaning |\n|---|---|---|---|---|\n", title)
	for _, m := range metrics {
		labels := make([]string, len(m.Labels))
		for i, l := range m.Labels {
			labels[i] = "`" + l + "`"
		}
		meaning := m.Meaning
		if m.Sparse != "" {
			meaning += " Present only " + m.Sparse + "."
		}
		unit := strings.TrimSuffix(m.Unit, ", as of the sweep") // the page says so once
		fmt.Fprintf(b, "| `%s` | %s | %s | %s | %s |\n", m.Name, m.Type, strings.Join(labels, ", "), unit, meaning)
	}
}
