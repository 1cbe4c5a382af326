package monitor_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The status page and the report of a running exporter both show blocked
// partitions and their blockers.
func TestStatusPage(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), "--cluster=blue")
		page := s.AwaitText("/?view=exporter", "HEALTHY")
		for _, want := range []string{"lso-exporter · blue", "3 brokers", "<dt>Collector offsets</dt><dd>complete"} {
			if !strings.Contains(page, want) {
				t.Errorf("the page does not say %q:\n%s", want, page)
			}
		}
		s.Create("ledger", []int32{2})
		id, _ := s.Hang("ledger")
		s.AwaitText("/api/v1/incidents", `"transactional_id":"`+id+`"`)
		page = s.AwaitText("/?transaction="+id, "1 hanging transaction blocks 1 partition")
		for _, want := range []string{">ledger</a>-0", "lso-exporter repair"} {
			if !strings.Contains(page, want) {
				t.Errorf("the page does not say %q:\n%s", want, page)
			}
		}
		var report diagnose.Report
		status, body := harness.Get(t, s.URL+"/api/report")
		if err := json.Unmarshal([]byte(body), &report); err != nil || status != http.StatusOK {
			t.Fatalf("%d, %v", status, err)
		}
		if report.Status != diagnose.HeldBack || len(report.Transactions) != 1 || report.Transactions[0].TransactionalID != id {
			t.Errorf("the report is %s", body)
		}
		status, body = harness.Get(t, s.URL+"/config")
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
		s := harness.NewSite(t, harness.NewCluster(t), "--config.file="+file)
		s.AwaitText("/", "UNKNOWN:</b> <span>no broker") // the cluster has no authentication
		if _, body := harness.Get(t, s.URL+"/config"); !strings.Contains(body, "username: \"exporter\"\n") {
			t.Errorf("the configuration is\n%s", body)
		}
		for _, path := range []string{"/", "/config", "/api/report", "/metrics", "/readyz"} {
			if _, body := harness.Get(t, s.URL+path); strings.Contains(body, "correct-horse") {
				t.Errorf("%s shows the password:\n%s", path, body)
			}
		}
	})
}
