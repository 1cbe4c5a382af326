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

const reloadedOnSignal = "kafka: {brokers: BROKERS}\nreload: {interval: 0s}\n"

// Kafka does not say which member was last assigned a partition, so only the sidecar knows.
func TestAReloadKeepsASidecarsPageOnItsDeadConsumer(t *testing.T) {
	const sidecar = reloadedOnSignal + "scope: {kind: assigned, client_id: pod-a}\n"
	for name, c := range map[string]struct {
		reloaded string
		pages    bool
	}{
		"an objective":          {sidecar + "alerts: {group_lag: [billing - 15m]}", true},
		"a setting of sweeps":   {sidecar + "sweep: {interval: 15s}", true},
		"the group is left out": {sidecar + "groups: {exclude: billing}", false},
		"the pod was another":   {reloadedOnSignal + "scope: {kind: assigned, client_id: pod-b}", false},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				r := harness.NewReloading(t, harness.NewCluster(t), sidecar)
				r.Create("orders", harness.Everywhere(1))
				member := harness.Connect(t, r.Cluster, kgo.ClientID("pod-a"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
				work := func(d time.Duration, step func()) {
					for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(10 * time.Second) {
						r.Produce("orders", 0, 2)
						step()
					}
				}
				work(20*time.Minute, func() { r.Must(member.CommitRecords(t.Context(), member.PollFetches(t.Context()).Records()...)) })
				member.Close()
				work(15*time.Minute, func() {})
				r.DueAlert("KafkaGroupStopped", "critical")

				r.Reload(c.reloaded, harness.Reloaded)
				work(time.Minute, func() {})
				alerts := r.Alerts("")
				if got := slices.ContainsFunc(alerts, func(a diagnose.Alert) bool { return a.Name == "KafkaGroupStopped" && a.State == "due" }); got != c.pages {
					t.Errorf("the page is due: %t, want %t: %+v", got, c.pages, alerts)
				}
			})
		})
	}
}

// A coordinator names a transactional ID's partitions only while a transaction is open, and not if it hangs.
func TestAReloadKeepsThePartitionsOfASidecarsProducer(t *testing.T) {
	for pattern, want := range map[string]float64{"invoicing-.*": 1, "shipping-.*": 0} {
		t.Run(pattern, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				sidecar := func(ids string) string {
					return reloadedOnSignal + "scope: {kind: transactional_id, transactional_ids: '" + ids + "'}\n"
				}
				r := harness.NewReloading(t, harness.NewCluster(t), sidecar("invoicing-0"))
				r.Create("orders", harness.Everywhere(1))
				producer := r.Writer("invoicing-0")
				r.Begin(producer, "orders", 0, 1)
				time.Sleep(30 * time.Second)
				r.End(producer, kgo.TryCommit)
				time.Sleep(30 * time.Second)

				r.Reload(sidecar(pattern), harness.Reloaded)
				time.Sleep(15 * time.Second)
				if got := r.Scrape()[`lso_exporter_scope_partitions{reason="transactional_id"}`]; got != want {
					t.Errorf("got %v partitions, want %v", got, want)
				}
			})
		})
	}
}
