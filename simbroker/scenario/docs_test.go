package scenario

import (
	"os"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

const (
	page          = "../../docs/simulator/scenarios.md"
	commandsBegin = "<!-- begin commands: written by go test ./simbroker/scenario -update -->\n"
	commandsEnd   = "<!-- end commands -->\n"
)

// The page lists exactly the commands of the language.
func TestPageListsCommands(t *testing.T) {
	content, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := strings.Cut(string(content), commandsBegin)
	_, after, ended := strings.Cut(rest, commandsEnd)
	if !found || !ended {
		t.Fatalf("%s has no list of commands", page)
	}
	golden.Check(t, page, before+commandsBegin+commandList()+commandsEnd+after)
}

// The page documents every directive, mode and symbol of the language.
func TestPageIsComplete(t *testing.T) {
	content, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	var wanted []string
	for directive := range directives {
		wanted = append(wanted, "`"+directive+" ")
	}
	for _, mode := range []string{"await", "hold 5s", "send"} {
		wanted = append(wanted, "| `"+mode+" command")
	}
	for _, symbol := range []string{"T1", "X1", "G1", "U1", "F1", "S1", "L1", "P1", "CE1"} {
		wanted = append(wanted, "| `"+symbol+"`")
	}
	for _, row := range append(wanted, "`"+asUser+" U1 ", "`"+noResponse+"`") {
		if !strings.Contains(string(content), row) {
			t.Errorf("%s has no row %s", page, row)
		}
	}
}

func commandList() string {
	var b strings.Builder
	for _, v := range Verbs() {
		b.WriteString("\n- `" + strings.ReplaceAll(v.Usage, " or PARTITION", "`, `PARTITION") + "`\n\n  " + v.Doc + "\n")
	}
	b.WriteString("\n")
	return b.String()
}
