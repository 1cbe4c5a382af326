package monitor_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

const stopTicket = "KafkaGroupMayBeStopped"

// A group that an ACL reveals looks like a job whose first checkpoint was its last.
func TestAGrantOpensNoTicketOnAnAbandonedGroup(t *testing.T) {
	for waited, want := range map[time.Duration]bool{72 * time.Hour: false, time.Minute: true} {
		t.Run(waited.String(), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSecured(t, harness.AllACLsBut(harness.DescribeGroups)...)
				s.Must(s.Client.ProduceSync(t.Context(), &kgo.Record{Topic: "shop.orders", Timestamp: time.Now().Add(-waited)}).FirstErr())
				s.Commit("billing", "shop.orders", 0, 0)
				s.Serve("--alerts.group-lag=")
				time.Sleep(5 * time.Minute)
				s.Grant(harness.DescribeGroups)
				time.Sleep(2 * time.Hour)
				if got := isDue(s.Site, stopTicket); got != want {
					t.Errorf("the ticket is due: %t, want %t", got, want)
				}
			})
		})
	}
}

func TestAReloadCanEndTheTicketOnARecreatedTopic(t *testing.T) {
	for setting, want := range map[string]bool{
		"alerts: {ephemeral_groups: billing}":  false,
		"groups: {exclude: billing}":           false,
		"alerts: {ephemeral_groups: shipping}": true,
	} {
		t.Run(setting, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				const base = "kafka: {brokers: BROKERS}\nreload: {interval: 0s}\n"
				r := harness.NewReloading(t, harness.NewCluster(t), base)
				r.Create("orders", harness.Everywhere(1))
				for offset := range int64(12) {
					r.Produce("orders", 0, 2)
					r.Commit("billing", "orders", 0, offset)
					time.Sleep(10 * time.Second)
				}
				time.Sleep(10 * time.Minute)
				_, err := r.Admin.DeleteTopic(t.Context(), "orders")
				r.Must(err)
				r.Create("orders", harness.Everywhere(1))
				time.Sleep(time.Hour)
				if !isDue(r.Site, stopTicket) {
					t.Fatalf("no ticket is due: %+v", r.Alerts(""))
				}
				r.Reload(base+setting, harness.Reloaded)
				time.Sleep(15 * time.Minute)
				if got := isDue(r.Site, stopTicket); got != want {
					t.Errorf("the ticket is due: %t, want %t", got, want)
				}
			})
		})
	}
}

func isDue(s *harness.Site, name string) bool {
	return slices.ContainsFunc(s.Alerts(""), func(a diagnose.Alert) bool { return a.Name == name && a.State == "due" })
}
