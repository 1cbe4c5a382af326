package monitor_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// ticketReasons is how the rules of every release find a denied lookup.
var ticketReasons = regexp.MustCompile(`^kafka_partition_blocking_transaction_info\{.*reason="(no_read_on_topic|no_describe_on_.*)"`)

// raisesTicket reports whether a job with a checkpoint every minute keeps LSOExporterUnauthorized's
// condition true. Its reader has one marker left, so the exporter fetches too.
func raisesTicket(s harness.Secured, topic string) bool {
	before, named := s.Scrape()[harness.DeniedErrors], false
	producer := s.Producer("sink-0", 15*time.Minute)
	s.Commit("billing", topic, 0, 0)
	for range 6 {
		s.Begin(producer, topic, 0, 1)
		time.Sleep(time.Minute)
		for series := range s.Scrape() {
			named = named || ticketReasons.MatchString(series)
		}
		s.End(producer, kgo.TryCommit)
	}
	return named || s.Scrape()[harness.DeniedErrors] > before
}

func TestWithheldReadRaisesNoTicket(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.ReadShop)...)
		s.Create("refunds", harness.Everywhere(1))
		s.Serve(`--topics.without-read=shop\..*`)
		if raisesTicket(s, "shop.orders") {
			t.Error("a withheld topic raises the ticket")
		}
		s.Await(harness.Has(harness.Samples{harness.SweepSuccess: 1}))
		harness.MustGrant(t, "the report", s.DiagnoseExporter().Stdout)

		s.Begin(s.Producer("invoicing-0", 8*time.Minute), "shop.orders", 0, 1)
		time.Sleep(5 * time.Minute)
		s.DueAlert("KafkaTransactionNearTimeout", "critical")
		s.DiagnoseExporter("--topic=shop.orders").MustSay(t, 1, `topics.without_read`)
		if !raisesTicket(s, "refunds") {
			t.Error("another topic raises no ticket")
		}
	})
}

func TestWithoutTheSettingADeniedReadKeepsItsTicket(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.ReadShop)...)
		s.Serve()
		if !raisesTicket(s, "shop.orders") {
			t.Error("no ticket")
		}
	})
}

func TestWithholdingEverythingHidesNoOtherDenialAndLosesNoPage(t *testing.T) {
	harness.WithInstallation(t, harness.Installation{ACLs: harness.AllACLsBut(harness.ReadLog), Settings: "--topics.without-read=.*"}, func(s harness.Secured) {
		if s.Scrape()[harness.DeniedErrors] == 0 {
			s.T.Error("the denied txnlog collector raises no ticket")
		}
		s.LoseMarker()
		s.DueAlert("KafkaTransactionHanging", "critical")
	})
}
