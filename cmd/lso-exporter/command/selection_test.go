package command

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// commitOnce lets a new producer commit one transaction, which is too quick for a sweep to see.
func (s *site) commitOnce(id, topic string) {
	writer := s.writer(id)
	s.begin(writer, topic, 0, 1)
	s.end(writer, kgo.TryCommit)
}

func TestAServiceIsNotHealthyIfOneOfItsNamesIsNot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t))
		s.create("invoices", everywhere(1))
		s.create("refunds", everywhere(1))
		s.commitOnce("billing-0", "invoices")
		s.commit("billing", "refunds", 0, 0)
		s.stopBilling()
		time.Sleep(7 * time.Minute)
		for _, healthy := range []string{"--topic=invoices", "--transactional-id=billing-0", "--application=billing"} {
			s.diagnoseExporter(healthy).mustSay(t, 0, `^HEALTHY`)
			s.diagnoseExporter("--group=billing", healthy).mustSay(t, 1, `^Group billing on orders-0 is stopped`)
		}
		s.diagnoseExporter("--group=billing", "--topic=refunds").mustSay(t, 0, `^HEALTHY`)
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
				before := newUnmonitored(t, nil)
				before.create("events", everywhere(1))
				before.commitOnce("mailer", "events") // it is idle while the exporter runs
				s := newSite(t, before.cluster, flags...)
				busy := s.writer("mailing") // it brings the topic into the sidecar's scope
				s.begin(busy, "events", 0, 1)
				time.Sleep(15 * time.Second)
				s.end(busy, kgo.TryCommit)
				time.Sleep(11 * time.Minute)
				s.diagnoseExporter("--transactional-id=mailer").mustSay(t, 0, `^HEALTHY`)
				s.diagnoseExporter("--transactional-id=mailer", "--transactional-id=mailre").mustSay(t, 2, `has not seen the transactional ID mailre;`)
			})
		})
	}
}

// A direct diagnosis first reads only the named groups on the named topics.
func TestADirectDiagnosisReadsWhatEveryNameNeeds(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("orders", []int32{2})
		s.create("refunds", everywhere(1))
		s.create("invoices", everywhere(1))
		s.commitOnce("invoicer", "invoices")
		s.commit("billing", "orders", 0, 0)
		s.commit("billing", "refunds", 0, 0)
		s.commit("archive", "refunds", 0, 0)
		s.hang("orders")
		for _, healthy := range []string{"--topic=invoices", "--transactional-id=invoicer"} {
			s.diagnose(healthy).mustSay(t, 0, `^HEALTHY`)
			s.diagnose("--group=billing", healthy).mustSay(t, 1, `hanging`)
		}
		s.diagnose("--group=archive", "--topic=orders").mustSay(t, 1, `hanging`, `billing`)
		s.diagnose("--topic=orders", "--transactional-id=invoicer").mustSay(t, 1, `hanging`)
		s.diagnose("--group=billing", "--topic=refunds").mustSay(t, 0, `^HEALTHY`)
	})
}
