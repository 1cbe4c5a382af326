package setup

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

func TestTheManualHasTheTable(t *testing.T) {
	const (
		document = "../../docs/guides/check-your-setup.md"
		begin    = "<!-- incidents: make generate fills in this table. -->\n\n"
		end      = "\n<!-- end of incidents -->\n"
	)
	table := "| incident | ID | page | needs |\n|---|---|---|---|\n"
	for _, i := range incidents {
		table += fmt.Sprintf("| %s | `%s` | [`%s`](../runbooks/%s.md) | %s |\n", i.title, i.id, i.alert.Alert, i.alert.Runbook, needsOf(i))
	}
	golden.CheckSection(t, document, begin, end, table)
}

func needsOf(i incident) string {
	var lines []string
	if names := namesOf(i.needs); names != "" {
		lines = append(lines, names)
	}
	if names := namesOf(i.enough); names != "" {
		lines = append(lines, "**Or instead:** "+names)
	}
	for _, l := range i.lesser {
		if names := namesOf(l.needs); names != "" {
			lines = append(lines, fmt.Sprintf("%s (**otherwise %s**)", names, l.outcome))
		}
	}
	return strings.Join(lines, "<br>")
}

func namesOf(needs []*need) string {
	var names []string
	for _, n := range needs {
		if n.manual != "" && !slices.Contains(names, n.manual) {
			names = append(names, n.manual)
		}
	}
	return strings.Join(names, "; ")
}
