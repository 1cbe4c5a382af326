package diagnose_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// commitOnce lets a new producer commit one transaction, which is too quick for a sweep to see.
func commitOnce(s *harness.Site, id, topic string) {
	writer := s.Writer(id)
	s.Begin(writer, topic, 0, 1)
	s.End(writer, kgo.TryCommit)
}

func TestAServiceIsNotHealthyIfOneOfItsNamesIsNot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("invoices", harness.Everywhere(1))
		s.Create("refunds", harness.Everywhere(1))
		commitOnce(s, "billing-0", "invoices")
		s.Commit("billing", "refunds", 0, 0)
		stopBilling(s)
		time.Sleep(7 * time.Minute)
		for _, healthy := range []string{"--topic=invoices", "--transactional-id=billing-0", "--application=billing"} {
			s.DiagnoseExporter(healthy).MustSay(t, 0, `^HEALTHY`)
			s.DiagnoseExporter("--group=billing", healthy).MustSay(t, 1, `^Group billing on orders-0 is stopped`)
		}
		s.DiagnoseExporter("--group=billing", "--topic=refunds").MustSay(t, 0, `^HEALTHY`)
	})
}

func TestAnExporterKnowsWhichTransactionalIDsExist(t *testing.T) {
	for name, flags := range map[string][]string{
		"default settings": nil,
		"without the log":  {"--no-collector.txnlog"},
		"a sidecar":        {"--scope.kind=auto", "--scope.transactional-ids=mail.*"},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				before := harness.NewUnmonitored(t, nil)
				before.Create("events", harness.Everywhere(1))
				commitOnce(before, "mailer", "events") // it is idle while the exporter runs
				s := harness.NewSite(t, before.Cluster, flags...)
				busy := s.Writer("mailing") // it brings the topic into the sidecar's scope
				s.Begin(busy, "events", 0, 1)
				time.Sleep(15 * time.Second)
				s.End(busy, kgo.TryCommit)
				time.Sleep(11 * time.Minute)
				s.DiagnoseExporter("--transactional-id=mailer").MustSay(t, 0, `^HEALTHY`)
				s.DiagnoseExporter("--transactional-id=mailer", "--transactional-id=mailre").MustSay(t, 2, `has not seen the transactional ID mailre;`)
			})
		})
	}
}

// A direct diagnosis first reads only the named groups on the named topics.
func TestADirectDiagnosisReadsWhatEveryNameNeeds(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", []int32{2})
		s.Create("refunds", harness.Everywhere(1))
		s.Create("invoices", harness.Everywhere(1))
		commitOnce(s, "invoicer", "invoices")
		s.Commit("billing", "orders", 0, 0)
		s.Commit("billing", "refunds", 0, 0)
		s.Commit("archive", "refunds", 0, 0)
		s.Hang("orders")
		for _, healthy := range []string{"--topic=invoices", "--transactional-id=invoicer"} {
			s.Diagnose(healthy).MustSay(t, 0, `^HEALTHY`)
			s.Diagnose("--group=billing", healthy).MustSay(t, 1, `hanging`)
		}
		s.Diagnose("--group=archive", "--topic=orders").MustSay(t, 1, `hanging`, `billing`)
		s.Diagnose("--topic=orders", "--transactional-id=invoicer").MustSay(t, 1, `hanging`)
		s.Diagnose("--group=billing", "--topic=refunds").MustSay(t, 0, `^HEALTHY`)
	})
}
