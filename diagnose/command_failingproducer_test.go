package diagnose_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The IDs of two unrelated services. Both have the application name tx.
const (
	invoicingID = "tx-0b6c1f0e-52d1-4a55-9d0c-7a1e3c9b2f41-0"
	shippingID  = "tx-e4a7d2c8-3b19-4f6e-8a52-c1d09f7b6e33-0"
)

// newTwoServices returns an exporter that has seen the producer of parcels commit. The group warehouse reads parcels.
func newTwoServices(t *testing.T, flags ...string) (s *harness.Site, shipping *kgo.Client) {
	s = harness.NewSite(t, harness.NewCluster(t), flags...)
	s.Create("invoices", harness.Everywhere(1))
	s.Create("parcels", harness.Everywhere(1))
	s.JoinWarehouse(kgo.ConsumeTopics("parcels"))
	shipping = s.Writer(shippingID)
	s.Begin(shipping, "parcels", 0, 1)
	time.Sleep(45 * time.Second)
	s.End(shipping, kgo.TryCommit)
	return s, shipping
}

// repeatFor takes a step after each pause, for some time.
func repeatFor(total, pause time.Duration, step func()) {
	for range total / pause {
		step()
		time.Sleep(pause)
	}
}

func abortOn(s *harness.Site, writer *kgo.Client, topic string) {
	s.Begin(writer, topic, 0, 1)
	s.End(writer, kgo.TryAbort)
}

func TestAReportOmitsTheFailingProducerOfAnotherTopic(t *testing.T) {
	const failsFor = 14 * time.Minute
	aborts := func(s *harness.Site) {
		writer := s.Writer(invoicingID)
		repeatFor(failsFor, 20*time.Second, func() { abortOn(s, writer, "invoices") })
	}
	timesOut := func(s *harness.Site) {
		repeatFor(failsFor, 2*time.Minute, func() {
			s.Begin(harness.Connect(s.T, s.Cluster, kgo.TransactionalID(invoicingID), kgo.TransactionTimeout(time.Minute)), "invoices", 0, 1)
		})
	}
	isFenced := func(s *harness.Site) {
		repeatFor(failsFor, 20*time.Second, func() { s.Begin(s.Writer(invoicingID), "invoices", 0, 1) })
	}
	txnlog := []string{"--collector.txnlog"}
	for name, c := range map[string]struct {
		fail  func(*harness.Site)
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
						d := s.DiagnoseExporter(selection)
						d.MustSay(t, 0)
						s.MustLack(d.Stdout, "ALERTS")
					}
				}
				c.fail(s)
				s.DiagnoseExporter("--topic=invoices", "--output=json").MustSay(t, 1, `"not_committing"`, c.alert)
				mustBeSilent()

				s.Begin(shipping, "parcels", 0, 1)
				time.Sleep(3 * time.Minute)
				d := s.DiagnoseExporter("--group=warehouse")
				d.MustSay(t, 1, `^Ongoing transaction `+shippingID)
				s.MustLack(d.Stdout, "Check the log of")
				s.End(shipping, kgo.TryCommit)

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
		invoicing := s.Writer(invoicingID)
		repeatFor(time.Minute, 20*time.Second, func() { abortOn(s, invoicing, "invoices") })
		repeatFor(12*time.Minute, 20*time.Second, func() {
			abortOn(s, invoicing, "invoices")
			abortOn(s, shipping, "parcels")
		})
		d := s.DiagnoseExporter("--group=warehouse")
		d.MustSay(t, 1, `application tx has a producer that commits none`)
		s.MustLack(d.Stdout, invoicingID)
		s.DiagnoseExporter("--topic=invoices").MustSay(t, 1, invoicingID)
	})
}

// Producers that fence each other before they write abort nothing, so their topics are unknown.
func TestAReportKeepsAFailingProducerWithUnknownTopics(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, _ := newTwoServices(t, "--collector.txnlog")
		invoicing := s.Writer(invoicingID)
		repeatFor(12*time.Minute, 20*time.Second, func() {
			abortOn(s, invoicing, "invoices")
			_, _, err := s.Writer(shippingID).ProducerID(t.Context())
			s.Must(err)
		})
		d := s.DiagnoseExporter("--group=warehouse")
		d.MustSay(t, 1, `application tx keeps initializing`)
		s.MustLack(d.Stdout, "commits none")
	})
}

func TestOneAbortBeforeACommitAttractsNoForeignFailure(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, shipping := newTwoServices(t, "--collector.txnlog")
		invoicing := s.Writer(invoicingID)
		fail := func() { abortOn(s, invoicing, "invoices") }
		repeatFor(pastExporterStart, 20*time.Second, fail)
		abortOn(s, shipping, "parcels")
		s.Begin(shipping, "parcels", 0, 1)
		s.End(shipping, kgo.TryCommit)
		repeatFor(4*time.Minute, 20*time.Second, fail)
		s.DiagnoseExporter("--group=warehouse").MustSay(t, 0)
		s.DiagnoseExporter("--topic=invoices").MustSay(t, 1, `keeps aborting`)
	})
}

// Each transaction fails after its first topic, so parcels gets no record and no abort.
func TestAReportKeepsAProducerThatFailsBeforeItReachesTheTopic(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, shipping := newTwoServices(t, "--collector.txnlog")
		repeatFor(12*time.Minute, 20*time.Second, func() { abortOn(s, shipping, "invoices") })
		s.DiagnoseExporter("--group=warehouse").MustSay(t, 1, `application tx has a producer that commits none`, shippingID)
	})
}
