package diagnose_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

func TestUndeliveredRecordsBelongToTheApplicationThatWroteThem(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewFragile(t, "").Cluster,
			"--applications=[{name: billing, team: payments, transactional_ids: billing-.*}, {name: mailer, transactional_ids: mail-.*}]")
		s.Create("ledger", []int32{2})
		time.Sleep(11 * time.Minute)
		_, billing := s.Hang("ledger")
		time.Sleep(3 * time.Minute)
		s.Begin(billing, "ledger", 0, 1)
		s.End(billing, kgo.TryAbort)
		time.Sleep(3 * time.Minute)

		mailer := s.Writer("mail-0") // it becomes the partition's last holder
		s.Begin(mailer, "ledger", 0, 1)
		time.Sleep(40 * time.Second)
		s.End(mailer, kgo.TryCommit)
		time.Sleep(20 * time.Minute)

		if alerts := s.Alerts(""); !slices.ContainsFunc(alerts, func(a diagnose.Alert) bool {
			return a.Name == "KafkaTransactionUndelivered" && a.Application == "billing" && a.Team == "payments"
		}) {
			t.Errorf("the page is not that of billing: %+v", alerts)
		}
		for application, want := range map[string]int{"billing": 1, "mailer": 0} {
			if r := s.DiagnoseExporter("--application=" + application); r.Status != want {
				t.Errorf("%s: exit status %d, want %d:\n%s", application, r.Status, want, r.Stdout)
			}
		}
	})
}
