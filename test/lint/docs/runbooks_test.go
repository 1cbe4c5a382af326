package docs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// The page covers aborts and timeouts, and the remedy for one does not help with the other.
func TestTheRunbookOnFailingProducersCoversAborts(t *testing.T) {
	runbook, err := os.ReadFile(filepath.Join(root, "docs/runbooks", condition.NotCommitting.Runbook+".md"))
	if err != nil {
		t.Fatal(err)
	}
	_, steps, _ := strings.Cut(string(runbook), "## Diagnosis")
	for _, cause := range []string{"record always fails", "dependency is unavailable", "share a transactional ID", "transaction.timeout.ms"} {
		if !strings.Contains(steps, cause) {
			t.Errorf("the runbook lacks %q", cause)
		}
	}
}
