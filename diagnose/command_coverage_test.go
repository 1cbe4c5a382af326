package diagnose_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// A report is healthy only if something was examined.
func TestDiagnoseThatExaminesNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("ledger", harness.Everywhere(1))
		s.Commit("billing", "ledger", 0, 0)
		for argument, want := range map[string]string{
			"--topics.include=led*":           `did you mean --topics.include='led\.\*'`,
			"--topics.include=orders,ledger":  `did you mean --topics.include='orders\|ledger'`,
			"--topics.exclude=.*":             `topics.exclude select none`,
			"--groups.include=bill":           `did you mean --groups.include='bill\.\*'`,
			"--transactional-id=ledger-imprt": `transactional ID ledger-imprt not found`,
			"--no-collector.groups":           `the groups collector is disabled`,
			"--no-collector.transactions":     `the transactions collector is disabled`,
		} {
			s.Diagnose(argument).MustSay(t, 2, want)
		}
		s.Diagnose("--scope.kind=assigned", "--scope.client-id=nobody").MustSay(t, 2, `the scope selects no partition`)
	})
}

func TestDiagnoseFindsAStallWithoutLookups(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("ledger", harness.Everywhere(1))
		s.Begin(s.Writer("ledger-import"), "ledger", 0, 3)
		s.Diagnose("--no-collector.transactions").MustSay(t, 1, `1 partition is stalled by an unknown transaction`)
	})
}

func TestExporterHasNotSeenAnApplication(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), "--collector.txnlog")
		s.Create("orders", harness.Everywhere(1))
		sink := s.Writer("sink-0-1")
		s.Begin(sink, "orders", 0, 1)
		s.End(sink, kgo.TryCommit)
		time.Sleep(11 * time.Minute)
		for _, wrong := range []string{"snik", "sink-0-1"} {
			s.DiagnoseExporter("--application=sink", "--application="+wrong).MustSay(t, 2, `^UNKNOWN: the exporter has not seen the application `+wrong+`;`)
		}
		s.DiagnoseExporter("--application=sink").MustSay(t, 0, `^HEALTHY`)
	})
}

func TestExporterMonitorsAnotherCluster(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster := harness.NewCluster(t)
		named := harness.NewSite(t, cluster, "--cluster=demo")
		several := harness.NewReloading(t, cluster, "clusters: [{cluster: demo, kafka: {brokers: BROKERS}}, {cluster: test, kafka: {brokers: BROKERS}}]\n").Site
		unnamed := harness.NewSite(t, cluster)
		named.Create("orders", harness.Everywhere(1))
		time.Sleep(time.Minute)
		for names, s := range map[string]*harness.Site{"demo": named, "demo, test": several, "one cluster without a name": unnamed} {
			if d := s.DiagnoseExporter("--cluster=prod"); d.Status != 2 || d.Stdout != "" || !strings.Contains(d.Stderr, "unknown cluster prod: this exporter monitors "+names) {
				t.Errorf("%s: %+v", names, d)
			}
		}
		named.DiagnoseExporter().MustSay(t, 0, `^HEALTHY`)
		named.DiagnoseExporter("--cluster=demo").MustSay(t, 0, `^HEALTHY`)
		several.DiagnoseExporter("--cluster=demo").MustSay(t, 0, `^HEALTHY`)
	})
}
