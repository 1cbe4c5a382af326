package command

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

const stopTicket = "KafkaGroupMayBeStopped"

// A group that an ACL reveals looks like a job whose first checkpoint was its last.
func TestAGrantOpensNoTicketOnAnAbandonedGroup(t *testing.T) {
	for waited, want := range map[time.Duration]bool{72 * time.Hour: false, time.Minute: true} {
		t.Run(waited.String(), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newSecured(t, allACLsBut(describeGroups)...)
				s.must(s.client.ProduceSync(t.Context(), &kgo.Record{Topic: "shop.orders", Timestamp: time.Now().Add(-waited)}).FirstErr())
				s.commit("billing", "shop.orders", 0, 0)
				s.serve("--alerts.group-lag=")
				time.Sleep(5 * time.Minute)
				s.grant(describeGroups)
				time.Sleep(2 * time.Hour)
				if got := s.isDue(stopTicket); got != want {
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
				r := newReloading(t, newCluster(t), base)
				r.create("orders", everywhere(1))
				for offset := range int64(12) {
					r.produce("orders", 0, 2)
					r.commit("billing", "orders", 0, offset)
					time.Sleep(10 * time.Second)
				}
				time.Sleep(10 * time.Minute)
				_, err := r.admin.DeleteTopic(t.Context(), "orders")
				r.must(err)
				r.create("orders", everywhere(1))
				time.Sleep(time.Hour)
				if !r.isDue(stopTicket) {
					t.Fatalf("no ticket is due: %+v", r.alerts(""))
				}
				r.reload(base+setting, reloaded)
				time.Sleep(15 * time.Minute)
				if got := r.isDue(stopTicket); got != want {
					t.Errorf("the ticket is due: %t, want %t", got, want)
				}
			})
		})
	}
}

func (s *site) isDue(name string) bool {
	return slices.ContainsFunc(s.alerts(""), func(a diagnose.Alert) bool { return a.Name == name && a.State == "due" })
}
