package command

import (
	"html"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The tests here are about hosted services, which hide the transaction log, authorize outside Kafka's
// ACLs, or lack an API.

const (
	external         = "--kafka.authorization=external"
	deniedErrors     = `lso_exporter_errors_total{kind="unauthorized"}`
	sweepSuccess     = "lso_exporter_last_sweep_success{}"
	collectorSuccess = `lso_exporter_collector_success{collector="txnlog"}`
)

// newHosted returns a cluster that allows everything, and on which a transaction has been committed.
func newHosted(t *testing.T, vendor string) secured {
	s := newSecuredWith(t, vendor, map[string]string{"allow.everyone.if.no.acl.found": "true"})
	s.transact(s.producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
	return s
}

func TestAHiddenLogMakesAnApplicationUnknown(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newHosted(t, "")
		hideLog(t, s.cluster)
		exporter := newSite(t, s.cluster, "--collector.txnlog")
		s.transact(s.producer("invoicing-0", time.Minute), kgo.TryAbort, 11*time.Minute)

		const note = `txnlog\s+collector\s+finds\s+no\s+topic\s+__transaction_state`
		application := exporter.diagnoseExporter("--application=invoicing")
		application.mustSay(t, 2, `^UNKNOWN: `, note)
		mustGrant(t, "the report", application.stdout)
		exporter.diagnoseExporter().mustSay(t, 0, note)
		if exporter.logged("finds no topic __transaction_state") != 1 {
			t.Error("want one warning in the log")
		}
		p := exporter.await(has(page{collectorSuccess: 0, sweepSuccess: 1, deniedErrors: 0}))
		for series := range p {
			if strings.HasPrefix(series, "kafka_transactions_completed_total") {
				t.Errorf("%s has a sample", series)
			}
		}
	})
}

func TestANewClusterNeedsNoLog(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newSite(t, newCluster(t), "--collector.txnlog")
		s.create("orders", everywhere(1))
		time.Sleep(11 * time.Minute)
		s.await(has(page{collectorSuccess: 1, sweepSuccess: 1}))
		d := s.diagnoseExporter("--topic=orders")
		d.mustSay(t, 0, `^HEALTHY`)
		s.mustLack(d.stdout, "txnlog")

		s.commitAs("invoicing-0", record("orders", 0, "v"))
		time.Sleep(2 * time.Minute)
		s.await(has(page{collectorSuccess: 1, `kafka_transactions_completed_total{application="invoicing",result="committed"}`: 1}))
		s.diagnoseExporter("--application=invoicing").mustSay(t, 0)
	})
}

func TestExternalAuthorizationGetsNoACLCommand(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newSecured(t, allACLsBut(readShop)...)
		s.begin(s.producer("invoicing-0", 15*time.Minute), "shop.orders", 0, 1)
		s.serve(external)
		time.Sleep(time.Minute)
		_, statusPage := get(t, s.base+"/")
		for _, text := range []string{s.diagnoseExporter().stdout, s.diagnose(external).stdout, html.UnescapeString(statusPage)} {
			s.mustLack(text, "kafka-acls.sh")
			if !strings.Contains(text, "READ on topic shop.orders") || !strings.Contains(text, "Allow this principal Read in the service that manages access") {
				t.Errorf("want the permission:\n%s", text)
			}
		}
	})
}
