package command

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The IDs of two unrelated services. Both have the application name tx.
const (
	invoicingID = "tx-0b6c1f0e-52d1-4a55-9d0c-7a1e3c9b2f41-0"
	shippingID  = "tx-e4a7d2c8-3b19-4f6e-8a52-c1d09f7b6e33-0"
)

// newTwoServices returns an exporter that has seen the producer of parcels commit. The group warehouse reads parcels.
func newTwoServices(t *testing.T, flags ...string) (s *site, shipping *kgo.Client) {
	s = newSite(t, newCluster(t), flags...)
	s.create("invoices", everywhere(1))
	s.create("parcels", everywhere(1))
	s.joinWarehouse(kgo.ConsumeTopics("parcels"))
	shipping = s.writer(shippingID)
	s.begin(shipping, "parcels", 0, 1)
	time.Sleep(45 * time.Second)
	s.end(shipping, kgo.TryCommit)
	return s, shipping
}

// repeatFor takes a step after each pause, for some time.
func repeatFor(total, pause time.Duration, step func()) {
	for range total / pause {
		step()
		time.Sleep(pause)
	}
}

func (s *site) abortOn(writer *kgo.Client, topic string) {
	s.begin(writer, topic, 0, 1)
	s.end(writer, kgo.TryAbort)
}

func TestAReportOmitsTheFailingProducerOfAnotherTopic(t *testing.T) {
	const failsFor = 14 * time.Minute
	aborts := func(s *site) {
		writer := s.writer(invoicingID)
		repeatFor(failsFor, 20*time.Second, func() { s.abortOn(writer, "invoices") })
	}
	timesOut := func(s *site) {
		repeatFor(failsFor, 2*time.Minute, func() {
			s.begin(connect(s.t, s.cluster, kgo.TransactionalID(invoicingID), kgo.TransactionTimeout(time.Minute)), "invoices", 0, 1)
		})
	}
	isFenced := func(s *site) {
		repeatFor(failsFor, 20*time.Second, func() { s.begin(s.writer(invoicingID), "invoices", 0, 1) })
	}
	txnlog := []string{"--collector.txnlog"}
	for name, c := range map[string]struct {
		fail  func(*site)
		flags []string
		alert string
	}{
		"aborts":                  {aborts, txnlog, "KafkaTransactionsAborting"},
		"timeouts":                {timesOut, txnlog, "KafkaTransactionTimedOut"},
		"timeouts without txnlog": {timesOut, nil, "KafkaTransactionTimedOut"},
		"fencing":                 {isFenced, txnlog, "KafkaProducersFencing"},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s, shipping := newTwoServices(t, c.flags...)
				mustBeSilent := func() {
					for _, selection := range []string{"--group=warehouse", "--topic=parcels"} {
						d := s.diagnoseExporter(selection)
						d.mustSay(t, 0)
						s.mustLack(d.stdout, "ALERTS")
					}
				}
				c.fail(s)
				s.diagnoseExporter("--topic=invoices", "--output=json").mustSay(t, 1, `"not_committing"`, c.alert)
				mustBeSilent()

				s.begin(shipping, "parcels", 0, 1)
				time.Sleep(3 * time.Minute)
				d := s.diagnoseExporter("--group=warehouse")
				d.mustSay(t, 1, `^Ongoing transaction `+shippingID)
				s.mustLack(d.stdout, "Check the log of")
				s.end(shipping, kgo.TryCommit)

				// The alerts end, and stay listed for a while.
				time.Sleep(time.Minute)
				repeatFor(8*time.Minute, time.Minute, mustBeSilent)
			})
		})
	}
}

func TestAReportKeepsItsOwnFailingProducer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, shipping := newTwoServices(t, "--collector.txnlog")
		invoicing := s.writer(invoicingID)
		repeatFor(time.Minute, 20*time.Second, func() { s.abortOn(invoicing, "invoices") })
		repeatFor(12*time.Minute, 20*time.Second, func() {
			s.abortOn(invoicing, "invoices")
			s.abortOn(shipping, "parcels")
		})
		d := s.diagnoseExporter("--group=warehouse")
		d.mustSay(t, 1, `application tx has a producer that commits none`)
		s.mustLack(d.stdout, invoicingID)
		s.diagnoseExporter("--topic=invoices").mustSay(t, 1, invoicingID)
	})
}

// Producers that fence each other before they write abort nothing, so their topics are unknown.
func TestAReportKeepsAFailingProducerWithUnknownTopics(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, _ := newTwoServices(t, "--collector.txnlog")
		invoicing := s.writer(invoicingID)
		repeatFor(12*time.Minute, 20*time.Second, func() {
			s.abortOn(invoicing, "invoices")
			_, _, err := s.writer(shippingID).ProducerID(t.Context())
			s.must(err)
		})
		d := s.diagnoseExporter("--group=warehouse")
		d.mustSay(t, 1, `application tx keeps initializing`)
		s.mustLack(d.stdout, "commits none")
	})
}

func TestOneAbortBeforeACommitAttractsNoForeignFailure(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, shipping := newTwoServices(t, "--collector.txnlog")
		invoicing := s.writer(invoicingID)
		fail := func() { s.abortOn(invoicing, "invoices") }
		repeatFor(pastExporterStart, 20*time.Second, fail)
		s.abortOn(shipping, "parcels")
		s.begin(shipping, "parcels", 0, 1)
		s.end(shipping, kgo.TryCommit)
		repeatFor(4*time.Minute, 20*time.Second, fail)
		s.diagnoseExporter("--group=warehouse").mustSay(t, 0)
		s.diagnoseExporter("--topic=invoices").mustSay(t, 1, `keeps aborting`)
	})
}

// Each transaction fails after its first topic, so parcels gets no record and no abort.
func TestAReportKeepsAProducerThatFailsBeforeItReachesTheTopic(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, shipping := newTwoServices(t, "--collector.txnlog")
		repeatFor(12*time.Minute, 20*time.Second, func() { s.abortOn(shipping, "invoices") })
		s.diagnoseExporter("--group=warehouse").mustSay(t, 1, `application tx has a producer that commits none`, shippingID)
	})
}
