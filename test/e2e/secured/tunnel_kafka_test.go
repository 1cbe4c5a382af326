package secured

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/certificates"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// The brokers advertise names that only the tunnels know, and each certificate is
// valid for its broker's name alone.
func TestTunnelsOnKafka(t *testing.T) {
	kafka.Long(t)
	version, w := kafka.Version(t), &world{dir: t.TempDir()}
	if strings.HasPrefix(version, "3.") {
		t.Skip("not run: only Kafka 4 skips the marker of a leaderless partition")
	}
	ca := certificates.NewAuthority(t, "Cluster CA")
	advertised, own := map[int32]string{}, map[int32]map[string]string{}
	for _, id := range []int32{1, 2, 3} {
		name := fmt.Sprintf("kafka-%d.invalid", id)
		store := certificates.WriteFile(t, w.dir, name, ca.Issue(t, certificates.Request{Names: []string{name}}).KeyStore())
		advertised[id], own[id] = name+":9093", map[string]string{"ssl.keystore.type": "PEM", "ssl.keystore.location": store}
	}
	cluster := kafka.StartFor(t, kafka.Config{
		Version: version, Brokers: 3, Listeners: map[string]string{"TLS": "SSL"}, Advertised: map[string]map[int32]string{"TLS": advertised}, Own: own,
		Properties: map[string]string{"transaction.state.log.num.partitions": "1", "transaction.state.log.min.isr": "1"},
	})
	w.seed = cluster.Bootstrap()[0]
	w.hang(t, cluster, "forwarded", "proxied")

	routes, local, pairs := map[string]string{}, map[int32]string{}, []string{}
	for id, address := range cluster.Listener("TLS") {
		routes[advertised[id]], local[id] = address, portForward(t, address)
		pairs = append(pairs, advertised[id]+"="+local[id])
	}
	secured := []string{"--kafka.tls.enabled", "--kafka.tls.ca-file", certificates.WriteFile(t, w.dir, "ca.crt", ca.PEM)}
	for topic, tunnel := range map[string][]string{
		"forwarded": {"--bootstrap-server", local[1], "--kafka.address-map", strings.Join(pairs, ",")},
		"proxied":   {"--bootstrap-server", advertised[1], "--kafka.socks5-proxy", socksProxy(t, routes, "")},
	} {
		line := func(command string) []string {
			return slices.Concat(strings.Fields(command), []string{"--topic", topic}, secured, tunnel)
		}
		t.Log(expect(t, nil, line("diagnose --wait=5s"), 1, "HELD BACK"))
		t.Log(expect(t, nil, line("repair --partition=0 --execute --backup="+w.file(topic+".jsonl")), 0))
		expect(t, nil, line("diagnose --wait=0s"), 0, "HEALTHY")
	}

	diagnose := func(pairs ...string) []string {
		return slices.Concat([]string{"diagnose", "--wait=0s", "--bootstrap-server", advertised[1], "--kafka.address-map", strings.Join(pairs, ",")}, secured)
	}
	oneBroker := diagnose(advertised[1]+"="+local[1], advertised[2]+"="+local[1], advertised[3]+"="+local[1])
	expect(t, nil, oneBroker, 2, "is valid for kafka-1.invalid, not kafka-2.invalid")
	expect(t, nil, append(oneBroker, "--kafka.tls.skip-hostname-verification"), 2, advertised[2]+" reaches broker 1")
}

// hang leaves a committed transaction open in each topic: Kafka 4 skips the marker of a
// partition that has no leader.
func (w *world) hang(t *testing.T, cluster *kafka.Cluster, topics ...string) {
	placement := map[string]int32{"other": 1}
	for _, topic := range topics {
		placement[topic] = 2
	}
	w.createTopics(t, placement)
	producer, err := kgo.NewClient(kgo.SeedBrokers(w.seed), kgo.TransactionalID("writer"), kgo.TransactionTimeout(5*time.Minute), kgo.MetadataMinAge(100*time.Millisecond))
	must(t, err)
	defer producer.Close()
	must(t, producer.BeginTransaction())
	for _, topic := range topics {
		must(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte("v")}).FirstErr())
	}
	must(t, cluster.Stop(t.Context(), 2))
	must(t, producer.EndTransaction(t.Context(), kgo.TryCommit))
	admin := kadm.NewClient(producer)
	await := func(what string, is func() bool) {
		for end := time.Now().Add(patience); !is(); time.Sleep(200 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("timed out waiting until %s", what)
			}
		}
	}
	await("the commit is complete", func() bool {
		described, _ := admin.DescribeTransactions(t.Context(), "writer")
		return described["writer"].State == "CompleteCommit"
	})
	must(t, cluster.Start(t.Context(), 2))
	await("the partitions have a leader", func() bool {
		ends, err := admin.ListEndOffsets(t.Context(), topics...)
		return err == nil && ends.Error() == nil
	})
}
