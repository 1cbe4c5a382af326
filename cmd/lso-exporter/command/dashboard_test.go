package command_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// The output matches the checked-in file.
func TestDashboard(t *testing.T) {
	want, err := os.ReadFile("../../../dashboards/lso-exporter.json")
	if err != nil {
		t.Fatal(err)
	}
	if status, stdout, stderr := harness.Execute(t, "dashboard"); status != cli.ExitOK || stdout != string(want) || stderr != "" {
		t.Errorf("status %d, %q, and %d bytes, want %d", status, stderr, len(stdout), len(want))
	}
}

func TestDashboardDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	for range 2 {
		status, _, stderr := harness.Execute(t, "dashboard", "--output-dir", dir)
		if files, err := os.ReadDir(dir); status != cli.ExitOK || len(files) != 4 {
			t.Errorf("status %d, %s: %v, %v", status, stderr, files, err)
		}
	}
}

func TestDashboardLinksToOtherRunbooks(t *testing.T) {
	status, stdout, stderr := harness.Execute(t, "dashboard", "--alerts.runbooks=https://wiki.example/kafka/")
	if status != cli.ExitOK || !strings.Contains(stdout, "https://wiki.example/kafka/lso-stalled.md") || strings.Contains(stdout, "docs/runbooks") {
		t.Errorf("status %d, %s, and links that were not replaced", status, stderr)
	}
	if status, _, stderr := harness.Execute(t, "dashboard", "--alerts.runbooks=https://wiki.example"); status != cli.ExitUsage || !strings.Contains(stderr, "must end with a slash") {
		t.Errorf("an invalid address: status %d, %s", status, stderr)
	}
}
