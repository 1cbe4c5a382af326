package command

import (
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// ticketReasons is how the rules of every release find a denied lookup.
var ticketReasons = regexp.MustCompile(`^kafka_partition_blocking_transaction_info\{.*reason="(no_read_on_topic|no_describe_on_.*)"`)

// raisesTicket reports whether a job with a checkpoint every minute keeps LSOExporterUnauthorized's
// condition true. Its reader has one marker left, so the exporter fetches too.
func (s secured) raisesTicket(topic string) bool {
	before, named := s.scrape()[deniedErrors], false
	producer := s.producer("sink-0", 15*time.Minute)
	s.commit("billing", topic, 0, 0)
	for range 6 {
		s.begin(producer, topic, 0, 1)
		time.Sleep(time.Minute)
		for series := range s.scrape() {
			named = named || ticketReasons.MatchString(series)
		}
		s.end(producer, kgo.TryCommit)
	}
	return named || s.scrape()[deniedErrors] > before
}

func TestWithheldReadRaisesNoTicket(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newSecured(t, allACLsBut(readShop)...)
		s.create("refunds", everywhere(1))
		s.serve(`--topics.without-read=shop\..*`)
		if s.raisesTicket("shop.orders") {
			t.Error("a withheld topic raises the ticket")
		}
		s.await(has(page{sweepSuccess: 1}))
		mustGrant(t, "the report", s.diagnoseExporter().stdout)

		s.begin(s.producer("invoicing-0", 8*time.Minute), "shop.orders", 0, 1)
		time.Sleep(5 * time.Minute)
		s.dueAlert("KafkaTransactionNearTimeout", "critical")
		s.diagnoseExporter("--topic=shop.orders").mustSay(t, 1, `topics.without_read`)
		if !s.raisesTicket("refunds") {
			t.Error("another topic raises no ticket")
		}
	})
}

func TestWithoutTheSettingADeniedReadKeepsItsTicket(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newSecured(t, allACLsBut(readShop)...)
		s.serve()
		if !s.raisesTicket("shop.orders") {
			t.Error("no ticket")
		}
	})
}

func TestWithholdingEverythingHidesNoOtherDenialAndLosesNoPage(t *testing.T) {
	withInstallation(t, installation{acls: allACLsBut(readLog), settings: "--topics.without-read=.*"}, func(s secured) {
		if s.scrape()[deniedErrors] == 0 {
			s.t.Error("the denied txnlog collector raises no ticket")
		}
		s.loseMarker()
		s.dueAlert("KafkaTransactionHanging", "critical")
	})
}
