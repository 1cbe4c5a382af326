package command

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// awaitText reads a page until it holds a text, and returns it.
func (s *site) awaitText(path, text string) string {
	s.t.Helper()
	return kit.AwaitText(s.t, patience, 2*time.Second, text, func() string {
		_, body := get(s.t, s.base+path)
		return body
	})
}

// The status page and the report of a running exporter both show blocked
// partitions and their blockers.
func TestStatusPage(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t), "--cluster=blue")
		page := s.awaitText("/?view=exporter", "HEALTHY")
		for _, want := range []string{"lso-exporter · blue", "3 brokers", "<dt>Collector offsets</dt><dd>complete"} {
			if !strings.Contains(page, want) {
				t.Errorf("the page does not say %q:\n%s", want, page)
			}
		}
		s.create("ledger", []int32{2})
		id, _ := s.hang("ledger")
		s.awaitText("/api/v1/incidents", `"transactional_id":"`+id+`"`)
		page = s.awaitText("/?transaction="+id, "1 hanging transaction blocks 1 partition")
		for _, want := range []string{">ledger</a>-0", "lso-exporter repair"} {
			if !strings.Contains(page, want) {
				t.Errorf("the page does not say %q:\n%s", want, page)
			}
		}
		var report diagnose.Report
		status, body := get(t, s.base+"/api/report")
		if err := json.Unmarshal([]byte(body), &report); err != nil || status != http.StatusOK {
			t.Fatalf("%d, %v", status, err)
		}
		if report.Status != diagnose.HeldBack || len(report.Transactions) != 1 || report.Transactions[0].TransactionalID != id {
			t.Errorf("the report is %s", body)
		}
		status, body = get(t, s.base+"/config")
		if status != http.StatusOK || !strings.Contains(body, "\ncluster: \"blue\"\n") {
			t.Errorf("the configuration has status %d and is\n%s", status, body)
		}
	})
}

// No page shows a secret of the configuration.
func TestPagesShowNoSecrets(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "exporter.yml")
		if err := os.WriteFile(file, []byte("kafka: {sasl: {mechanism: PLAIN, username: exporter, password: correct-horse}}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		s := newSite(t, newCluster(t), "--config.file="+file)
		s.awaitText("/", "UNKNOWN:</b> <span>no broker") // the cluster has no authentication
		if _, body := get(t, s.base+"/config"); !strings.Contains(body, "username: \"exporter\"\n") {
			t.Errorf("the configuration is\n%s", body)
		}
		for _, path := range []string{"/", "/config", "/api/report", "/metrics", "/readyz"} {
			if _, body := get(t, s.base+path); strings.Contains(body, "correct-horse") {
				t.Errorf("%s shows the password:\n%s", path, body)
			}
		}
	})
}
