package outcomes

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// The command's tests run the same scenarios on the simulator.
func TestScenariosOnKafka(t *testing.T) {
	kafka.Long(t)
	if strings.HasPrefix(kafka.Version(t), "3.") {
		t.Skip("not run: the scenarios need transaction version 2")
	}
	cluster := kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Properties: map[string]string{
		"transaction.state.log.num.partitions": "5", "transaction.abort.timed.out.transaction.cleanup.interval.ms": "3600000",
	}})
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	l := &live{t: t, ctx: ctx, seed: cluster.Bootstrap()[0]}
	network, err := scenario.Dial(ctx, cluster.Bootstrap(), cluster)
	l.must(err)
	defer network.Close()
	for _, c := range []struct{ name, result string }{
		{"failed-abort-then-commit", "Wrote the COMMIT marker"},
		{"long-commit-merged-with-abort", "produced again: 120"},
		{"live-transaction-without-records", "Wrote the COMMIT marker"},
	} {
		text, err := os.ReadFile("../../../recovery/testdata/" + c.name + ".txt")
		l.must(err)
		story, err := scenario.Parse(c.name, string(text))
		l.must(err)
		given := make(map[string]string) // Kafka's defaults, or set above
		for _, p := range story.Properties {
			given[p.Name] = p.Value
		}
		result, err := story.Run(ctx, network, scenario.Options{Given: given, Within: time.Minute})
		l.must(err)
		l.must(result.Err())
		l.run(1, "Hanging transaction", "diagnose", "--topic", c.name+"-t1")
		t.Log(l.run(0, c.result, "repair", "--topic", c.name+"-t1", "--execute", "--backup", filepath.Join(t.TempDir(), "backup")))
	}
}

// Kafka responds to a throttled Fetch without topics.
func TestQuotaOnKafka(t *testing.T) {
	l := onKafka(t)
	l.create(target, []int32{2, 3}, "unclean.leader.election.enable=true")
	cl := l.begin(l.client(kgo.TransactionalID(transactionalID), kgo.TransactionTimeout(10*time.Minute), kgo.ProducerBatchCompression(kgo.NoCompression())), target, "first")
	for range 40 {
		l.write(cl, target, strings.Repeat("v", 500_000))
	}
	_, err := l.admin.AlterClientQuotas(l.ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id"}}, Ops: []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: 1 << 20}},
	}})
	l.must(err)
	time.Sleep(2 * time.Second) // Kafka cannot report when a broker has applied it
	out := l.run(0, "client quota", "repair", "--all", "--save", "--backup", filepath.Join(t.TempDir(), "backup"))
	if !strings.Contains(out, "backup: 41\n") {
		t.Error(out)
	}
	l.run(0, "open 41", "inspect", "--topic", target, "--partition=0")
}
