package generate

import (
	"os"
	"strings"
	"testing"
)

// The tests with Prometheus run the manual's text.
func TestTheManualHasTheQueryOfThePanelOnObjectives(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guides/queries.md")
	if err != nil {
		t.Fatal(err)
	}
	withoutVariables := func(name string, matchers ...string) string {
		return of(name, append(matchers, without("cluster"), without("group"))...)
	}
	if want := "```promql\n" + objectiveShares(withoutVariables, "30d") + "\n```"; !strings.Contains(string(page), want) {
		t.Errorf("queries.md lacks this block:\n%s", want)
	}
}
