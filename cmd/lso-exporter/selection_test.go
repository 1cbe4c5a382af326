package main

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
