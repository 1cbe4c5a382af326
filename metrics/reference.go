package metrics

import (
	"fmt"
	"strings"
)

// Reference returns the catalogue as a Markdown table, for the documentation.
func Reference() string {
	var b strings.Builder
	b.WriteString("| metric | type | labels | unit | collector | meaning |\n|---|---|---|---|---|---|\n")
	for _, m := range Catalogue() {
		labels := make([]string, len(m.Labels))
		for i, l := range m.Labels {
			labels[i] = "`" + l + "`"
		}
		meaning := m.Meaning
		if m.Sparse != "" {
			meaning += " Present only " + m.Sparse + "."
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s | %s |\n",
			m.Name, m.Type, strings.Join(labels, ", "), m.Unit, m.Collector, meaning)
	}
	return b.String()
}
