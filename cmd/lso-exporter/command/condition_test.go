package command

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
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// diagnoseExporter runs diagnose against the site's exporter. The brokers that it is given do not exist.
func (s *site) diagnoseExporter(arguments ...string) commandResult {
	return diagnoseAt("127.0.0.1:1", append([]string{"--exporter=" + strings.TrimPrefix(s.base, "http://")}, arguments...)...)
}

// Only the exporter has seen the consumer run, so the command in its page asks the exporter.
func TestExporterReportsADeadConsumer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t))
		s.create("orders", everywhere(1))
		s.produce("orders", 0, 10)
		s.commit("bill'ing", "orders", 0, 10)
		time.Sleep(15 * time.Second)
		s.diagnoseExporter("--group=bill'ing").mustSay(t, 2, `^UNKNOWN: the exporter has run for only`)
		time.Sleep(9 * time.Minute) // a skip that its predecessor saw may still alert
		s.diagnoseExporter("--group=bill'ing").mustSay(t, 2, `^UNKNOWN: the exporter has run for only`)
		time.Sleep(time.Minute)
		s.produce("orders", 0, 5)
		s.commit("bill'ing", "orders", 0, 15)
		time.Sleep(15 * time.Second)
		s.diagnoseExporter("--group=bill'ing").mustSay(t, 0, `^HEALTHY: nothing is blocked in the selection$`)
		s.produce("orders", 0, 5)
		time.Sleep(7 * time.Minute)
		s.diagnoseExporter("--group=bill'ing").mustSay(t, 1, `^HELD BACK: 1 group is stopped$`)
		s.diagnoseExporter("--group=bill'ing", "--output=json").mustSay(t, 1, `"alert": "KafkaGroupStopped"`)
		s.diagnoseExporter("--group=other").mustSay(t, 2, `other`)
		s.diagnoseExporter("--application=sink").mustSay(t, 2, `has not seen the application sink`)
		if _, body := get(t, s.base+"/api/v1/conditions?topic=orders"); !strings.Contains(body, `"condition":"stopped"`) {
			t.Errorf("the API lists %s", body)
		}
		time.Sleep(5 * time.Minute) // past the default lag objective
		s.diagnoseExporter("--group=bill'ing").mustSay(t, 1, `^HELD BACK: 1 group is stopped$`, `As a result, group .* on orders .*objective`)
	})
}

// An exporter knows that a long transaction is a checkpoint, and that aborts are a loop.
func TestExporterReportsWhatItHasLearned(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t), "--collector.txnlog")
		s.create("orders", everywhere(1))
		sink := s.writer("sink-0-1")
		for range 4 {
			s.begin(sink, "orders", 0, 1)
			time.Sleep(3 * time.Minute)
			s.end(sink, kgo.TryCommit)
		}
		s.begin(sink, "orders", 0, 1)
		time.Sleep(2 * time.Minute)
		s.diagnoseExporter("--topic=orders").mustSay(t, 0, `^HEALTHY`)
		s.diagnoseExporter("--application=sink").mustSay(t, 0, `^HEALTHY`)
		for range 10 {
			s.end(sink, kgo.TryAbort)
			s.begin(sink, "orders", 0, 1)
			time.Sleep(8 * time.Second)
		}
		s.diagnoseExporter("--application=sink").mustSay(t, 1, `^HELD BACK: application sink keeps aborting transactions and commits none`)
		if _, page := get(t, s.base+"/"); !strings.Contains(page, "Application &#34;sink&#34; keeps aborting") {
			t.Errorf("the status page does not show it:\n%s", page)
		}
	})
}

func TestAskingAnExporterFails(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		respond := func(status int, body string) string {
			return "--exporter=" + serveHTTP(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }))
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
			if d := diagnoseAt("127.0.0.1:1", arguments...); d.status != cli.ExitUsage || !strings.Contains(d.stderr, want) || strings.Contains(d.stderr, "hunter2") || d.stdout != "" {
				t.Errorf("%v: %+v, want %q", arguments, d, want)
			}
		}
	})
}

// A sidecar's scope hides nothing that is asked for by name, and a healthy report names
// what limited it.
func TestDiagnoseUnderAScope(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("ledger", everywhere(1))
		s.create("orders", everywhere(1))
		s.begin(s.writer("ledger-import"), "ledger", 0, 1)
		time.Sleep(5 * time.Minute)
		for _, scope := range [][]string{
			{"--scope.kind=assigned", "--scope.client-id=.*invoic.*"}, {"--scope.kind=transactional-id", "--scope.transactional-ids=other"},
		} {
			s.diagnose(append(scope, "--transactional-id=ledger-import")...).mustSay(t, 1, `^HELD BACK`)
			s.diagnose(append(scope, "--topic=ledger")...).mustSay(t, 1, `^HELD BACK`)
		}
		s.diagnose("--topics.include=orders").mustSay(t, 0, `^HEALTHY: nothing is blocked \(only what the topic filter selects was examined\)$`)
		s.diagnose("--scope.kind=auto", "--topics.include=orders").mustSay(t, 0, `^HEALTHY: nothing is blocked \(only the exporter's scope was examined\)$`)
	})
}

// A reload neither ends an incident nor leaves anything of the old configuration behind.
func TestReloadDuringAnIncident(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster := newCluster(t)
		const fixed = "reload: {interval: 0s}\ncluster_label: kafka_cluster\n"
		one := func(broker int) string {
			return fmt.Sprintf("cluster: blue, kafka: {brokers: [%q]}, groups: {read_uncommitted: dispatch}", cluster.Bootstrap()[broker])
		}
		r := newReloading(t, cluster, fixed+"clusters: [{"+one(0)+"}]")
		r.create("orders", everywhere(1))
		r.commit("billing", "orders", 0, 0)
		r.commit("dispatch", "orders", 0, 0)
		r.begin(r.writer("sink"), "orders", 0, 1)
		time.Sleep(time.Minute)
		if line := r.next("incident started"); fmt.Sprint(line["blocked_groups"]) != "[billing]" {
			t.Errorf("a read_uncommitted group is not blocked: %v", line)
		}
		r.awaitText("/?view=exporter", "Collector replicas")

		r.reload(fixed+"clusters: [{"+one(1)+", collectors: {replicas: false}}, {cluster: green, kafka: {brokers: BROKERS}, topics: {include: none}}]", reloaded)
		time.Sleep(time.Minute)
		if r.logged("incident ended")+r.logged("incident started") > 0 {
			t.Errorf("the incident did not continue: %v", r.log.seen)
		}
		if page := r.awaitText("/clusters/blue/?view=exporter", "Collector offsets"); strings.Contains(page, "Collector replicas") {
			t.Error("the status page shows a disabled collector")
		}
		if page := r.awaitText("/metrics", `lso_exporter_last_sweep_success{kafka_cluster="green"}`); strings.Contains(page, `{cluster=`) || strings.Contains(page, `,cluster=`) {
			t.Errorf("a series has the default label:\n%s", page)
		}
		r.diagnoseExporter("--cluster=blue", "--topic=orders").mustSay(t, 1, `^HELD BACK`)
		// The command in an alert names no cluster.
		if d := r.diagnoseExporter("--group=billing"); d.status != 1 || !strings.HasPrefix(d.stdout, "HELD BACK") || !strings.Contains(d.stderr, `this report is on "blue"`) {
			t.Errorf("%+v", d)
		}
		for _, selection := range [][]string{nil, {"--group=other"}} {
			if d := r.diagnoseExporter(selection...); !strings.Contains(d.stderr, "select one with --cluster") {
				t.Errorf("%v: %+v", selection, d)
			}
		}
		r.writer("sink").ProducerID(t.Context()) // fences the producer
		if line := r.next("incident ended"); line["cluster"] != "blue" {
			t.Errorf("the log does not name the cluster: %v", line)
		}
	})
}
