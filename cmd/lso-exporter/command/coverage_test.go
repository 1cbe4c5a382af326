package command

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// A report is healthy only if something was examined.
func TestDiagnoseThatExaminesNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("ledger", everywhere(1))
		s.commit("billing", "ledger", 0, 0)
		for argument, want := range map[string]string{
			"--topics.include=led*":           `did you mean --topics.include='led\.\*'`,
			"--topics.include=orders,ledger":  `did you mean --topics.include='orders\|ledger'`,
			"--topics.exclude=.*":             `topics.exclude select none`,
			"--groups.include=bill":           `did you mean --groups.include='bill\.\*'`,
			"--transactional-id=ledger-imprt": `transactional ID ledger-imprt not found`,
			"--no-collector.groups":           `the groups collector is disabled`,
			"--no-collector.transactions":     `the transactions collector is disabled`,
		} {
			s.diagnose(argument).mustSay(t, 2, want)
		}
		s.diagnose("--scope.kind=assigned", "--scope.client-id=nobody").mustSay(t, 2, `the scope selects no partition`)
	})
}

func TestDiagnoseFindsAStallWithoutLookups(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("ledger", everywhere(1))
		s.begin(s.writer("ledger-import"), "ledger", 0, 3)
		s.diagnose("--no-collector.transactions").mustSay(t, 1, `1 partition is stalled by an unknown transaction`)
	})
}

func TestExporterHasNotSeenAnApplication(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t), "--collector.txnlog")
		s.create("orders", everywhere(1))
		sink := s.writer("sink-0-1")
		s.begin(sink, "orders", 0, 1)
		s.end(sink, kgo.TryCommit)
		time.Sleep(11 * time.Minute)
		for _, wrong := range []string{"snik", "sink-0-1"} {
			s.diagnoseExporter("--application=sink", "--application="+wrong).mustSay(t, 2, `^UNKNOWN: the exporter has not seen the application `+wrong+`;`)
		}
		s.diagnoseExporter("--application=sink").mustSay(t, 0, `^HEALTHY`)
	})
}

func TestExporterMonitorsAnotherCluster(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster := newCluster(t)
		named := newSite(t, cluster, "--cluster=demo")
		several := newReloading(t, cluster, "clusters: [{cluster: demo, kafka: {brokers: BROKERS}}, {cluster: test, kafka: {brokers: BROKERS}}]\n").site
		unnamed := newSite(t, cluster)
		named.create("orders", everywhere(1))
		time.Sleep(time.Minute)
		for names, s := range map[string]*site{"demo": named, "demo, test": several, "one cluster without a name": unnamed} {
			if d := s.diagnoseExporter("--cluster=prod"); d.status != 2 || d.stdout != "" || !strings.Contains(d.stderr, "unknown cluster prod: this exporter monitors "+names) {
				t.Errorf("%s: %+v", names, d)
			}
		}
		named.diagnoseExporter().mustSay(t, 0, `^HEALTHY`)
		named.diagnoseExporter("--cluster=demo").mustSay(t, 0, `^HEALTHY`)
		several.diagnoseExporter("--cluster=demo").mustSay(t, 0, `^HEALTHY`)
	})
}
