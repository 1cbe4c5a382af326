package command_test

import (
	"os"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/internal/manual"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

func TestDiagnosePrintsARunbook(t *testing.T) {
	want, err := os.ReadFile("../../../docs/runbooks/group-stopped.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"group-stopped", manual.URL("runbooks/group-stopped.md")} {
		if status, stdout, stderr := harness.Execute(t, "diagnose", "--runbook", name); status != cli.ExitOK || stdout != string(want) {
			t.Errorf("%s: status %d, %s%s", name, status, stdout, stderr)
		}
	}
	status, stdout, stderr := harness.Execute(t, "diagnose", "--runbook", "typo")
	if status != cli.ExitUsage || stdout != "" || !strings.Contains(stderr, ", group-stopped, ") {
		t.Errorf("a wrong name: status %d, %s%s", status, stdout, stderr)
	}
}
