package diagnose_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// Only the exporter has seen the consumer run, so the command in its page asks the exporter.
func TestExporterReportsADeadConsumer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 10)
		s.Commit("bill'ing", "orders", 0, 10)
		time.Sleep(15 * time.Second)
		s.DiagnoseExporter("--group=bill'ing").MustSay(t, 2, `^UNKNOWN: the exporter has run for only`)
		time.Sleep(9 * time.Minute) // a skip that its predecessor saw may still alert
		s.DiagnoseExporter("--group=bill'ing").MustSay(t, 2, `^UNKNOWN: the exporter has run for only`)
		time.Sleep(time.Minute)
		for committed := int64(11); committed <= 12; committed++ {
			s.Produce("orders", 0, 1)
			s.Commit("bill'ing", "orders", 0, committed)
			time.Sleep(15 * time.Second)
		}
		s.DiagnoseExporter("--group=bill'ing").MustSay(t, 0, `^HEALTHY: nothing is blocked in the selection$`)
		s.Produce("orders", 0, 5)
		time.Sleep(7 * time.Minute)
		s.DiagnoseExporter("--group=bill'ing").MustSay(t, 1, `^HELD BACK: 1 group is stopped$`)
		s.DiagnoseExporter("--group=bill'ing", "--output=json").MustSay(t, 1, `"alert": "KafkaGroupStopped"`)
		s.DiagnoseExporter("--group=other").MustSay(t, 2, `other`)
		s.DiagnoseExporter("--application=sink").MustSay(t, 2, `has not seen the application sink`)
		if _, body := harness.Get(t, s.URL+"/api/v1/conditions?topic=orders"); !strings.Contains(body, `"condition":"stopped"`) {
			t.Errorf("the API lists %s", body)
		}
		time.Sleep(5 * time.Minute) // past the default lag objective
		s.DiagnoseExporter("--group=bill'ing").MustSay(t, 1, `^HELD BACK: 1 group is stopped$`, `As a result, group .* on orders .*objective`)
	})
}

// An exporter knows that a long transaction is a checkpoint, and that aborts are a loop.
func TestExporterReportsWhatItHasLearned(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), "--collector.txnlog")
		s.Create("orders", harness.Everywhere(1))
		sink := s.Writer("sink-0-1")
		for range 4 {
			s.Begin(sink, "orders", 0, 1)
			time.Sleep(3 * time.Minute)
			s.End(sink, kgo.TryCommit)
		}
		s.Begin(sink, "orders", 0, 1)
		time.Sleep(2 * time.Minute)
		s.DiagnoseExporter("--topic=orders").MustSay(t, 0, `^HEALTHY`)
		s.DiagnoseExporter("--application=sink").MustSay(t, 0, `^HEALTHY`)
		for range 10 {
			s.End(sink, kgo.TryAbort)
			s.Begin(sink, "orders", 0, 1)
			time.Sleep(8 * time.Second)
		}
		s.DiagnoseExporter("--application=sink").MustSay(t, 1, `^HELD BACK: application sink keeps aborting transactions and commits none`)
		if _, page := harness.Get(t, s.URL+"/"); !strings.Contains(page, "Application &#34;sink&#34; keeps aborting") {
			t.Errorf("the status page does not show it:\n%s", page)
		}
	})
}

func TestAskingAnExporterFails(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		respond := func(status int, body string) string {
			return "--exporter=" + harness.ServeHTTP(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }))
		}
		file := filepath.Join(t.TempDir(), "client.yml")
		if err := os.WriteFile(file, []byte("basic_auth: hunter2"), 0o600); err != nil {
			t.Fatal(err)
		}
		for want, arguments := range map[string][]string{
			"add --exporter=HOST:PORT":     {"--application=sink"},
			"must not contain credentials": {"--exporter=http://user:hunter2@localhost:1"},
			"is no valid HTTP client file": {"--exporter=127.0.0.1:1", "--exporter.http-config=" + file},
			"connection refused":           {"--exporter=127.0.0.1:1"},
			"requires authentication":      {respond(http.StatusUnauthorized, "")},
			"has no report: status 503":    {respond(http.StatusServiceUnavailable, "no sweep has ended")},
			"is no report of lso-exporter": {respond(http.StatusOK, "<html>")},
			"is no report":                 {respond(http.StatusOK, `{"format": 1, "status": "healthy"}`)},
		} {
			if d := harness.DiagnoseAt("127.0.0.1:1", arguments...); d.Status != cli.ExitUsage || !strings.Contains(d.Stderr, want) || strings.Contains(d.Stderr, "hunter2") || d.Stdout != "" {
				t.Errorf("%v: %+v, want %q", arguments, d, want)
			}
		}
	})
}

// A sidecar's scope hides nothing that is asked for by name, and a healthy report names
// what limited it.
func TestDiagnoseUnderAScope(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("ledger", harness.Everywhere(1))
		s.Create("orders", harness.Everywhere(1))
		s.Begin(s.Writer("ledger-import"), "ledger", 0, 1)
		time.Sleep(5 * time.Minute)
		for _, scope := range [][]string{
			{"--scope.kind=assigned", "--scope.client-id=.*invoic.*"}, {"--scope.kind=transactional-id", "--scope.transactional-ids=other"},
		} {
			s.Diagnose(append(scope, "--transactional-id=ledger-import")...).MustSay(t, 1, `^HELD BACK`)
			s.Diagnose(append(scope, "--topic=ledger")...).MustSay(t, 1, `^HELD BACK`)
		}
		s.Diagnose("--topics.include=orders").MustSay(t, 0, `^HEALTHY: nothing is blocked \(only what the topic filter selects was examined\)$`)
		s.Diagnose("--scope.kind=auto", "--topics.include=orders").MustSay(t, 0, `^HEALTHY: nothing is blocked \(only the exporter's scope was examined\)$`)
	})
}

// A reload neither ends an incident nor leaves anything of the old configuration behind.
func TestReloadDuringAnIncident(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster := harness.NewCluster(t)
		const fixed = "reload: {interval: 0s}\ncluster_label: kafka_cluster\n"
		one := func(broker int) string {
			return fmt.Sprintf("cluster: blue, kafka: {brokers: [%q]}, groups: {read_uncommitted: dispatch}", cluster.Bootstrap()[broker])
		}
		r := harness.NewReloading(t, cluster, fixed+"clusters: [{"+one(0)+"}]")
		r.Create("orders", harness.Everywhere(1))
		r.Commit("billing", "orders", 0, 0)
		r.Commit("dispatch", "orders", 0, 0)
		r.Begin(r.Writer("sink"), "orders", 0, 1)
		time.Sleep(time.Minute)
		if line := r.Next("incident started"); fmt.Sprint(line["blocked_groups"]) != "[billing]" {
			t.Errorf("a read_uncommitted group is not blocked: %v", line)
		}
		r.AwaitText("/?view=exporter", "Collector replicas")

		r.Reload(fixed+"clusters: [{"+one(1)+", collectors: {replicas: false}}, {cluster: green, kafka: {brokers: BROKERS}, topics: {include: none}}]", harness.Reloaded)
		time.Sleep(time.Minute)
		if r.Logged("incident ended")+r.Logged("incident started") > 0 {
			t.Errorf("the incident did not continue: %v", r.Log.Seen)
		}
		if page := r.AwaitText("/clusters/blue/?view=exporter", "Collector offsets"); strings.Contains(page, "Collector replicas") {
			t.Error("the status page shows a disabled collector")
		}
		if page := r.AwaitText("/metrics", `lso_exporter_last_sweep_success{kafka_cluster="green"}`); strings.Contains(page, `{cluster=`) || strings.Contains(page, `,cluster=`) {
			t.Errorf("a series has the default label:\n%s", page)
		}
		r.DiagnoseExporter("--cluster=blue", "--topic=orders").MustSay(t, 1, `^HELD BACK`)
		// The command in an alert names no cluster.
		if d := r.DiagnoseExporter("--group=billing"); d.Status != 1 || !strings.HasPrefix(d.Stdout, "HELD BACK") || !strings.Contains(d.Stderr, `this report is on "blue"`) {
			t.Errorf("%+v", d)
		}
		for _, selection := range [][]string{nil, {"--group=other"}} {
			if d := r.DiagnoseExporter(selection...); !strings.Contains(d.Stderr, "select one with --cluster") {
				t.Errorf("%v: %+v", selection, d)
			}
		}
		r.Writer("sink").ProducerID(t.Context()) // fences the producer
		if line := r.Next("incident ended"); line["cluster"] != "blue" {
			t.Errorf("the log does not name the cluster: %v", line)
		}
	})
}
