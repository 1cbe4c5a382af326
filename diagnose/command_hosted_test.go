package diagnose_test

import (
	"html"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// The tests here are about hosted services, which hide the transaction log, authorize outside Kafka's
// ACLs, or lack an API.

func TestAHiddenLogMakesAnApplicationUnknown(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewHosted(t, "")
		harness.HideLog(t, s.Cluster)
		exporter := harness.NewSite(t, s.Cluster, "--collector.txnlog")
		s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryAbort, 11*time.Minute)

		const note = `txnlog\s+collector\s+finds\s+no\s+topic\s+__transaction_state`
		application := exporter.DiagnoseExporter("--application=invoicing")
		application.MustSay(t, 2, `^UNKNOWN: `, note)
		harness.MustGrant(t, "the report", application.Stdout)
		exporter.DiagnoseExporter().MustSay(t, 0, note)
		if exporter.Logged("finds no topic __transaction_state") != 1 {
			t.Error("want one warning in the log")
		}
		p := exporter.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 0, harness.SweepSuccess: 1, harness.DeniedErrors: 0}))
		for series := range p {
			if strings.HasPrefix(series, "kafka_transactions_completed_total") {
				t.Errorf("%s has a sample", series)
			}
		}
	})
}

func TestANewClusterNeedsNoLog(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), "--collector.txnlog")
		s.Create("orders", harness.Everywhere(1))
		time.Sleep(11 * time.Minute)
		s.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 1, harness.SweepSuccess: 1}))
		d := s.DiagnoseExporter("--topic=orders")
		d.MustSay(t, 0, `^HEALTHY`)
		s.MustLack(d.Stdout, "txnlog")

		s.CommitAs("invoicing-0", harness.Record("orders", 0, "v"))
		time.Sleep(2 * time.Minute)
		s.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 1, `kafka_transactions_completed_total{application="invoicing",result="committed"}`: 1}))
		s.DiagnoseExporter("--application=invoicing").MustSay(t, 0)
	})
}

func TestExternalAuthorizationGetsNoACLCommand(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.ReadShop)...)
		s.Begin(s.Producer("invoicing-0", 15*time.Minute), "shop.orders", 0, 1)
		s.Serve(harness.ExternalAuthorization)
		time.Sleep(time.Minute)
		_, statusPage := harness.Get(t, s.URL+"/")
		for _, text := range []string{s.DiagnoseExporter().Stdout, s.Diagnose(harness.ExternalAuthorization).Stdout, html.UnescapeString(statusPage)} {
			s.MustLack(text, "kafka-acls.sh")
			if !strings.Contains(text, "READ on topic shop.orders") || !strings.Contains(text, "Allow this principal Read in the service that manages access") {
				t.Errorf("want the permission:\n%s", text)
			}
		}
	})
}
