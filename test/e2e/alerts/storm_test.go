package alerts

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
)

// One transaction over 200 partitions of 10 topics, read by 20 groups, sends one page.
func TestOneTransactionIsOnePage(t *testing.T) {
	tools(t)
	sim, err := simbroker.Start(simbroker.Config{Brokers: 3, ListenAddress: "127.0.0.1:0", Properties: map[string]string{"broker.session.timeout.ms": "600000"}})
	if err != nil {
		t.Fatal(err)
	}
	defer sim.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(sim.Bootstrap()...), kgo.TransactionalID("sessions-0-7"),
		kgo.TransactionTimeout(15*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	admin := kadm.NewClient(client)
	var offsets kadm.Offsets
	var records []*kgo.Record
	for n := range 10 {
		topic := fmt.Sprint("topic-", n)
		_, err := admin.CreateTopic(t.Context(), 20, 1, nil, topic)
		must(err)
		for p := range int32(20) {
			offsets.AddOffset(topic, p, 0, -1)
			records = append(records, &kgo.Record{Topic: topic, Partition: p})
		}
	}
	must(client.BeginTransaction())
	must(client.ProduceSync(t.Context(), records...).FirstErr())
	for n := range 20 {
		must(admin.CommitAllOffsets(t.Context(), fmt.Sprint("group-", n), offsets))
	}

	s := &site{webhook: newWebhook(t)}
	s.exporter = serve(t, sim.Bootstrap(), "--sweep.interval=2s", "--transactions.look-up-after=2s", "--alerts.stalled=12s", "--alerts.group-blocked=14s")
	s.monitor(t, "group_wait: 30s", "group_wait: 10s")
	s.webhook.await(t, "KafkaLSOStalled", "firing", "topic-9")
	alerts := s.webhook.received()
	pages := make(map[int]int) // the number of alerts, by notification
	for _, a := range alerts {
		if a.receiver == "/pager" && a.Labels["application"] == "sessions" {
			pages[a.notification]++
		} else {
			t.Errorf("%s also got %v", a.receiver, a.Labels)
		}
	}
	// Beyond 100 partitions, each of the five further topics has one alert.
	if len(pages) != 1 || len(alerts) != 105 {
		t.Errorf("%d alerts in the pages %v, want one page with 105", len(alerts), pages)
	}
}
