package monitor_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

func TestATimeoutBeforeTheStartAlertsForTheRestOfItsTenMinutes(t *testing.T) {
	for flags, want := range map[string][]string{
		"":                                {timeoutTicket},
		"--no-transactions.outcomes":      {timeoutTicket},
		`--topics.include=shop\.orders`:   {timeoutTicket},
		"--topics.exclude=shop.*":         nil,
		"--shard.index=1 --shard.count=2": nil,
		harness.WithoutLog:                nil,
	} {
		t.Run(flags, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSecured(t, harness.AllACLsBut()...)
				s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Minute)
				timeOut(s, "payments-0", time.Minute)
				time.Sleep(6 * time.Minute)
				s.Serve(strings.Fields(flags)...)
				time.Sleep(30 * time.Second)
				mustBeDue(s, "after the start", want...)
				for series, value := range s.Scrape() {
					if strings.HasPrefix(series, "kafka_transactions_completed_total") && value != 0 {
						t.Errorf("%s is %v", series, value)
					}
				}
				time.Sleep(150 * time.Second)
				mustBeDue(s, "nine minutes after the timeout", want...)
				time.Sleep(90 * time.Second)
				mustBeDue(s, "after ten minutes")

				s.Serve(strings.Fields(flags)...)
				time.Sleep(30 * time.Second)
				if alerts := s.Alerts(""); len(alerts) > 0 {
					t.Errorf("a later start has %+v", alerts)
				}
			})
		})
	}
}
