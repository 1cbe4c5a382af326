package diagnose_test

import (
	"html"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// stopBilling lets the group billing work for twelve minutes, and then leaves it a record to read.
func stopBilling(s *harness.Site) {
	s.Create("orders", harness.Everywhere(1))
	for i := range int64(24) {
		s.Produce("orders", 0, 1)
		s.Commit("billing", "orders", 0, i+1)
		time.Sleep(30 * time.Second)
	}
	s.Produce("orders", 0, 1)
}

// diagnoseBeside runs diagnose with the settings of the site's exporter, as kubectl exec does.
func diagnoseBeside(s *harness.Site, arguments ...string) harness.Result {
	return s.DiagnoseInPod(append(harness.PodVariables, "LSO_EXPORTER_WEB_LISTEN_ADDRESS="+strings.TrimPrefix(s.URL, "http://")), arguments...)
}

// The metrics, the API, the status page and diagnose have the same text, and its command works.
func TestEveryPresenterShowsTheSameAlert(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		stopBilling(s)
		time.Sleep(4 * time.Minute)
		if pending := s.Alerts("?group=billing"); len(pending) == 0 || pending[0].State != "pending" || pending[0].DueInSeconds == nil {
			t.Fatalf("after four minutes the API lists %+v", pending)
		}

		time.Sleep(3 * time.Minute)
		alerts := s.Alerts("?group=billing")
		if len(alerts) == 0 || alerts[0].Name != "KafkaGroupStopped" || !alerts[0].Due() {
			t.Fatalf("after seven minutes the API lists %+v", alerts)
		}
		stopped := alerts[0]
		s.MustServe("/metrics", strconv.Quote(stopped.Summary))
		s.MustServe("/", html.EscapeString(stopped.Summary))
		diagnoseBeside(s, "--group=billing").MustSay(t, 1, regexp.QuoteMeta(stopped.Summary))

		address := strings.TrimPrefix(s.URL, "http://")
		if !strings.Contains(stopped.Command, "--exporter="+address) {
			t.Errorf("the command does not name %s: %s", address, stopped.Command)
		}
		harness.DiagnoseAt("127.0.0.1:1", strings.Fields(stopped.Command)[2:]...).MustSay(t, 1, `^HELD BACK: 1 group is stopped$`)
	})
}

// A page continues through a restart, so the new exporter must not call its group healthy.
func TestADeadConsumerIsNotHealthyAfterARestart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		old := harness.NewSite(t, harness.NewCluster(t))
		stopBilling(old)
		time.Sleep(7 * time.Minute)
		s := harness.NewSite(t, old.Cluster)
		for _, pause := range []time.Duration{15 * time.Second, 15 * time.Minute} {
			time.Sleep(pause)
			diagnoseBeside(s, "--group=billing").MustSay(t, 2, `^UNKNOWN`)
			diagnoseBeside(s).MustSay(t, 2, `^UNKNOWN`)
		}
		s.Diagnose("--group=billing").MustSay(t, 2, `^UNKNOWN`)
	})
}

// The group has not committed for ten minutes, of which the exporter has seen only the last ones.
func TestAfterARestartTheWaitIsALowerBound(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		before := harness.NewUnmonitored(t, nil)
		stopBilling(before)
		before.JoinBilling()
		time.Sleep(7 * time.Minute)
		s := harness.NewSite(t, before.Cluster)
		time.Sleep(3 * time.Minute)
		s.DiagnoseExporter("--group=billing").MustSay(t, 2, `behind and no commit for at least [23] m`)
	})
}

// Only a group with nothing to read can lack the output of a blocked one.
func TestAStoppedGroupIsNotCalledDownstream(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("ledger", harness.Everywhere(1))
		s.Create("totals", harness.Everywhere(1))
		s.Commit("bookkeeping", "ledger", 0, 0)
		s.CommitAs("bookkeeping-0", harness.Record("totals", 0, "total"))
		time.Sleep(time.Second)
		s.Commit("summing", "totals", 0, 2)
		stopBilling(s)
		s.Begin(s.Writer("import"), "ledger", 0, 1)
		time.Sleep(7 * time.Minute)
		s.DiagnoseExporter("--group=summing").MustSay(t, 2, `downstream`)
		if d := s.DiagnoseExporter("--group=billing"); d.Status != 1 || strings.Contains(d.Stdout, "downstream") {
			t.Errorf("%+v", d)
		}
	})
}

// The open transaction of a failing producer is not one to wait for.
func TestTheReportOnAFailingProducerSaysSoFirst(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), "--collector.txnlog")
		s.Create("orders", harness.Everywhere(1))
		sink := s.Writer("sink-0-1")
		for range 25 {
			s.Begin(sink, "orders", 0, 1)
			time.Sleep(30 * time.Second)
			s.End(sink, kgo.TryAbort)
		}
		s.Begin(sink, "orders", 0, 1)
		time.Sleep(2 * time.Minute)
		s.DiagnoseExporter("--application=sink").MustSay(t, 1, `1\. Check the log of`)
	})
}

func TestAReportOnASelectionHasNoAudit(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		const advice = "min.compaction.lag.ms"
		s.Command(0, "diagnose", advice)
		if output := s.Command(0, "diagnose --topic=orders"); strings.Contains(output, advice) {
			t.Errorf("the report has the audit:\n%s", output)
		}
	})
}

// Annotations run queries only on request, apart from the few on a Kafka fault.
func TestAnnotationsQueryOnlyOnRequest(t *testing.T) {
	query := regexp.MustCompile(`[{(|] *query\b`)
	ofFault := regexp.MustCompile(`.*(kafka_fault_|Kafka may be down).*`)
	for arguments, want := range map[string]bool{"rules": false, "rules --query-annotations": true} {
		if status, stdout, _ := harness.Execute(t, strings.Fields(arguments)...); status != cli.ExitOK || query.MatchString(ofFault.ReplaceAllString(stdout, "")) != want {
			t.Errorf("%s: status %d, want queries: %v", arguments, status, want)
		}
	}
}

// The group archive comes first by name, but its alert is still pending.
func TestTheStatusPageStartsWithTheDueAlerts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), "--groups.commit-intervals=archive 4m")
		stopBilling(s)
		s.Commit("archive", "orders", 0, 23)
		time.Sleep(30 * time.Second)
		s.Commit("archive", "orders", 0, 24)
		time.Sleep(8 * time.Minute)

		_, page := harness.Get(t, s.URL+"/")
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
		s := harness.NewSite(t, harness.NewCluster(t), "--groups.commit-intervals=declared 1h")
		s.Create("orders", harness.Everywhere(1))
		s.Commit("declared", "orders", 0, 0)
		s.Commit("undeclared", "orders", 0, 0)
		time.Sleep(time.Minute)

		_, metrics := harness.Get(t, s.URL+"/metrics")
		known := regexp.MustCompile(`(?m)^kafka_group_commit_interval_seconds.*`).FindAllString(metrics, -1)
		if len(known) != 1 || !strings.Contains(known[0], `group="declared"`) {
			t.Errorf("got %q, want only the declared group", known)
		}
	})
}
