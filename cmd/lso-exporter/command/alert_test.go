package command

import (
	"encoding/json"
	"html"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// stopBilling lets the group billing work for twelve minutes, and then leaves it a record to read.
func (s *site) stopBilling() {
	s.create("orders", everywhere(1))
	for i := range int64(24) {
		s.produce("orders", 0, 1)
		s.commit("billing", "orders", 0, i+1)
		time.Sleep(30 * time.Second)
	}
	s.produce("orders", 0, 1)
}

// alerts returns what the API lists for a query.
func (s *site) alerts(query string) []diagnose.Alert {
	s.t.Helper()
	_, body := get(s.t, s.base+"/api/v1/alerts"+query)
	var response struct{ Items []diagnose.Alert }
	s.must(json.Unmarshal([]byte(body), &response))
	return response.Items
}

// diagnoseBeside runs diagnose with the settings of the site's exporter, as kubectl exec does.
func (s *site) diagnoseBeside(arguments ...string) commandResult {
	return s.diagnoseInPod(append(podVariables, "LSO_EXPORTER_WEB_LISTEN_ADDRESS="+strings.TrimPrefix(s.base, "http://")), arguments...)
}

// The metrics, the API, the status page and diagnose have the same text, and its command works.
func TestEveryPresenterShowsTheSameAlert(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t))
		s.stopBilling()
		time.Sleep(4 * time.Minute)
		if pending := s.alerts("?group=billing"); len(pending) == 0 || pending[0].State != "pending" || pending[0].DueInSeconds == nil {
			t.Fatalf("after four minutes the API lists %+v", pending)
		}

		time.Sleep(3 * time.Minute)
		alerts := s.alerts("?group=billing")
		if len(alerts) == 0 || alerts[0].Name != "KafkaGroupStopped" || !alerts[0].Due() {
			t.Fatalf("after seven minutes the API lists %+v", alerts)
		}
		stopped := alerts[0]
		s.mustServe("/metrics", strconv.Quote(stopped.Summary))
		s.mustServe("/", html.EscapeString(stopped.Summary))
		s.diagnoseBeside("--group=billing").mustSay(t, 1, regexp.QuoteMeta(stopped.Summary))

		address := strings.TrimPrefix(s.base, "http://")
		if !strings.Contains(stopped.Command, "--exporter="+address) {
			t.Errorf("the command does not name %s: %s", address, stopped.Command)
		}
		diagnoseAt("127.0.0.1:1", strings.Fields(stopped.Command)[2:]...).mustSay(t, 1, `^HELD BACK: 1 group is stopped$`)
	})
}

// A page continues through a restart, so the new exporter must not call its group healthy.
func TestADeadConsumerIsNotHealthyAfterARestart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		old := newSite(t, newCluster(t))
		old.stopBilling()
		time.Sleep(7 * time.Minute)
		s := newSite(t, old.cluster)
		for _, pause := range []time.Duration{15 * time.Second, 15 * time.Minute} {
			time.Sleep(pause)
			s.diagnoseBeside("--group=billing").mustSay(t, 2, `^UNKNOWN`)
			s.diagnoseBeside().mustSay(t, 2, `^UNKNOWN`)
		}
		s.diagnose("--group=billing").mustSay(t, 2, `^UNKNOWN`)
	})
}

// The group has not committed for ten minutes, of which the exporter has seen only the last ones.
func TestAfterARestartTheWaitIsALowerBound(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		before := newUnmonitored(t, nil)
		before.stopBilling()
		before.joinBilling()
		time.Sleep(7 * time.Minute)
		s := newSite(t, before.cluster)
		time.Sleep(3 * time.Minute)
		s.diagnoseExporter("--group=billing").mustSay(t, 1, `to read and no commit for at least [23] m`)
	})
}

// Only a group with nothing to read can lack the output of a blocked one.
func TestAStoppedGroupIsNotCalledDownstream(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t))
		s.create("ledger", everywhere(1))
		s.create("totals", everywhere(1))
		s.commit("bookkeeping", "ledger", 0, 0)
		s.commit("summing", "totals", 0, 0)
		s.stopBilling()
		s.begin(s.writer("import"), "ledger", 0, 1)
		time.Sleep(7 * time.Minute)
		s.diagnoseExporter("--group=summing").mustSay(t, 2, `downstream`)
		if d := s.diagnoseExporter("--group=billing"); d.status != 1 || strings.Contains(d.stdout, "downstream") {
			t.Errorf("%+v", d)
		}
	})
}

// The open transaction of a failing producer is not one to wait for.
func TestTheReportOnAFailingProducerSaysSoFirst(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t), "--collector.txnlog")
		s.create("orders", everywhere(1))
		sink := s.writer("sink-0-1")
		for range 25 {
			s.begin(sink, "orders", 0, 1)
			time.Sleep(30 * time.Second)
			s.end(sink, kgo.TryAbort)
		}
		s.begin(sink, "orders", 0, 1)
		time.Sleep(2 * time.Minute)
		s.diagnoseExporter("--application=sink").mustSay(t, 1, `1\. Check the log of`)
	})
}

func TestAReportOnASelectionHasNoAudit(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		const advice = "min.compaction.lag.ms"
		s.command(0, "diagnose", advice)
		if output := s.command(0, "diagnose --topic=orders"); strings.Contains(output, advice) {
			t.Errorf("the report has the audit:\n%s", output)
		}
	})
}

// Annotations run queries only on request, apart from the few on a Kafka fault.
func TestAnnotationsQueryOnlyOnRequest(t *testing.T) {
	query := regexp.MustCompile(`[{(|] *query\b`)
	ofFault := regexp.MustCompile(`.*(kafka_fault_|Kafka may be down).*`)
	for arguments, want := range map[string]bool{"rules": false, "rules --query-annotations": true} {
		if status, stdout, _ := execute(t, strings.Fields(arguments)...); status != cli.ExitOK || query.MatchString(ofFault.ReplaceAllString(stdout, "")) != want {
			t.Errorf("%s: status %d, want queries: %v", arguments, status, want)
		}
	}
}

// The group archive comes first by name, but its alert is still pending.
func TestTheStatusPageStartsWithTheDueAlerts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t), "--groups.commit-intervals=archive 4m")
		s.stopBilling()
		s.commit("archive", "orders", 0, 23)
		time.Sleep(30 * time.Second)
		s.commit("archive", "orders", 0, 24)
		time.Sleep(8 * time.Minute)

		_, page := get(t, s.base+"/")
		rest := page[max(0, strings.Index(page, "<h2")):]
		if !strings.HasPrefix(rest, "<h2>Alerts</h2>") {
			t.Fatalf("the first section is not that of the alerts:\n%s", rest)
		}
		alerts, _, _ := strings.Cut(strings.TrimPrefix(rest, "<h2>"), "<h2")
		if !regexp.MustCompile(`(?s)<article class="critical" .*billing.*</article>.*archive.*KafkaGroupStopped, due in `).MatchString(alerts) {
			t.Errorf("want the page on billing, and then when that on archive is due:\n%s", alerts)
		}
	})
}

func TestADeclaredGroupIsKnownAtOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t), "--groups.commit-intervals=declared 1h")
		s.create("orders", everywhere(1))
		s.commit("declared", "orders", 0, 0)
		s.commit("undeclared", "orders", 0, 0)
		time.Sleep(time.Minute)

		_, metrics := get(t, s.base+"/metrics")
		known := regexp.MustCompile(`(?m)^kafka_group_commit_interval_seconds.*`).FindAllString(metrics, -1)
		if len(known) != 1 || !strings.Contains(known[0], `group="declared"`) {
			t.Errorf("got %q, want only the declared group", known)
		}
	})
}
