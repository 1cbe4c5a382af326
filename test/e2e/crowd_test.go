package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/litmus"
	"github.com/lso-exporter/lso-exporter/test/witness"
)

// crowd runs franz-go applications on a cluster, over recorded connections.
type crowd struct {
	t     *testing.T
	w     *world
	seeds []string
	wg    sync.WaitGroup
	// sweeps counts the exporter's completed sweeps.
	sweeps atomic.Int64
}

// client returns a recorded client that closes with the test. A broker may not
// know yet of a topic that another one created.
func (c *crowd) client(opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.seeds...), kgo.Dialer(c.w.witness.Dial),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))...)
	if err != nil {
		c.t.Fatal(err)
	}
	return cl
}

// run runs an application until ctx is done.
func (c *crowd) run(ctx context.Context, cl *kgo.Client, work func(context.Context) error) {
	c.wg.Go(func() {
		defer cl.Close()
		for ctx.Err() == nil {
			// Finish the work in flight, so that its outcome is recorded.
			if err := work(context.WithoutCancel(ctx)); err != nil {
				c.t.Error(err)
				return
			}
		}
	})
}

// transactor commits transactions at full speed, and aborts one in five.
func (c *crowd) transactor(ctx context.Context, id string, seed uint64, places []place) {
	cl := c.client(kgo.TransactionalID(id), kgo.TransactionTimeout(time.Minute))
	rnd := rand.New(rand.NewPCG(seed, 1))
	c.run(ctx, cl, func(ctx context.Context) error {
		if err := cl.BeginTransaction(); err != nil {
			return err
		}
		for range 1 + rnd.IntN(4) {
			p := places[rnd.IntN(len(places))]
			if err := cl.ProduceSync(ctx, records(p, 1+rnd.IntN(5))...).FirstErr(); err != nil {
				return fmt.Errorf("%s: produce: %w", id, err)
			}
		}
		return cl.EndTransaction(ctx, kgo.TransactionEndTry(rnd.IntN(5) > 0))
	})
}

// lingerer commits transactions that stay open for a number of sweeps, however long
// these take.
func (c *crowd) lingerer(running context.Context, id string, sweeps int64, places ...place) {
	cl := c.client(kgo.TransactionalID(id), kgo.TransactionTimeout(time.Minute))
	c.run(running, cl, func(ctx context.Context) error {
		if err := cl.BeginTransaction(); err != nil {
			return err
		}
		for _, p := range places {
			if err := cl.ProduceSync(ctx, records(p, 1)...).FirstErr(); err != nil {
				return fmt.Errorf("%s: produce: %w", id, err)
			}
		}
		for until := c.sweeps.Load() + sweeps; c.sweeps.Load() < until && running.Err() == nil; {
			time.Sleep(time.Millisecond)
		}
		return cl.EndTransaction(ctx, kgo.TryCommit)
	})
}

// plain appends records without a transaction.
func (c *crowd) plain(ctx context.Context, p place) {
	cl := c.client()
	c.run(ctx, cl, func(ctx context.Context) error { return cl.ProduceSync(ctx, records(p, 7)...).FirstErr() })
}

// reader commits the end of a partition, as either isolation level sees it.
func (c *crowd) reader(ctx context.Context, group string, p place, committed bool) {
	cl := c.client()
	admin := kadm.NewClient(cl)
	list := admin.ListEndOffsets
	if committed {
		list = admin.ListCommittedOffsets
	}
	c.run(ctx, cl, func(ctx context.Context) error {
		ends, err := list(ctx, p.topic)
		if err != nil {
			return err
		}
		end, ok := ends.Lookup(p.topic, p.partition)
		if !ok || kerr.IsRetriable(end.Err) {
			return nil
		}
		if end.Err != nil {
			return end.Err
		}
		var offsets kadm.Offsets
		offsets.AddOffset(p.topic, p.partition, end.Offset, -1)
		return admin.CommitAllOffsets(ctx, group, offsets)
	})
}

func records(p place, n int) []*kgo.Record {
	var out []*kgo.Record
	for range n {
		out = append(out, &kgo.Record{Topic: p.topic, Partition: p.partition, Value: []byte("v")})
	}
	return out
}

// awaitLeadersOf waits until every partition can be read. A busy broker takes seconds to lead a new one.
func awaitLeadersOf(t *testing.T, bootstrap []string, topics ...string) {
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(bootstrap...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	kit.Until(t, time.Minute, 100*time.Millisecond, "the leaders of the new topics", func() bool {
		ends, err := admin.ListEndOffsets(t.Context(), topics...)
		return err == nil && ends.Error() == nil && len(ends) == len(topics)
	})
}

// underCrowd sweeps continuously while applications commit transactions at full
// speed. Every sample must have been true at some moment of its sweep, and no
// transaction may be classified as hanging.
func underCrowd(t *testing.T, bootstrap []string, faults scenario.Faults, while time.Duration) {
	network, err := scenario.Dial(t.Context(), bootstrap, faults)
	if err != nil {
		t.Fatal(err)
	}
	defer network.Close()
	w := &world{t: t, witness: witness.New(network.Brokers(), timing, network.Now())}
	w.Cluster = w.witness.Watch(network)
	w.createTopic("transactions", []int32{1, 2}, []int32{2, 3})
	w.createTopic("mixed", []int32{3, 1})
	w.createTopic("plain", []int32{1, 2}, []int32{2, 3})
	awaitLeadersOf(t, bootstrap, "transactions", "mixed", "plain")
	client, err := collector.NewKafka(kgo.SeedBrokers(bootstrap...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	// A fully loaded cluster on a small machine responds slowly. A blocker is
	// looked up whenever two sweeps see the same LSO.
	e := newExporter(t, t.Name(), client, time.Now,
		collector.Options{Period: time.Minute, BrokerTimeout: 20 * time.Second, LookUpAfter: time.Nanosecond}, metrics.Options{})

	c := &crowd{t: t, w: w, seeds: bootstrap}
	ctx, cancel := context.WithCancel(t.Context())
	transactions := []place{{"transactions", 0, 1}, {"transactions", 1, 2}, {"mixed", 0, 3}}
	for i := range 3 {
		c.transactor(ctx, fmt.Sprint("x", i), uint64(i), transactions)
	}
	c.lingerer(ctx, "lingering-0", 3, transactions...)
	c.lingerer(ctx, "lingering-1", 8, transactions[1:]...)
	c.plain(ctx, transactions[2])
	c.plain(ctx, place{"plain", 0, 1})
	for i, p := range append(transactions, place{"plain", 0, 1}) {
		c.reader(ctx, fmt.Sprint("committed-", i), p, true)
		c.reader(ctx, fmt.Sprint("uncommitted-", i), p, false)
	}
	verdicts, below := map[string]int{}, 0.0
	// On a busy machine the run lasts until it has seen everything that it checks.
	unfinished := func() bool { return c.sweeps.Load() < 20 || len(verdicts) == 0 || below == 0 }
	for began := time.Now(); time.Since(began) < while || unfinished() && c.sweeps.Load() < 1000; c.sweeps.Add(1) {
		page := parsePage(e.sweep())
		for _, m := range page["kafka_partition_blocking_transaction_info"] {
			verdicts[labelsOf(m)["verdict"]]++
		}
		for _, m := range page["kafka_partition_lso_below_hwm_seconds_total"] {
			if labels := labelsOf(m); labels["topic"] == "transactions" && labels["partition"] == "0" {
				below = valueOf(m)
			}
		}
	}
	cancel()
	c.wg.Wait()
	page := parsePage(e.scrape())
	t.Logf("%d sweeps, %d acts; below on transactions-0 for %v of %v s", c.sweeps.Load(), len(w.witness.Acts()), below,
		value(t, page, "kafka_partition_observed_seconds_total", "topic", "transactions", "partition", "0"))
	t.Logf("transactions that held partitions: %v", verdicts)
	if len(verdicts) == 0 {
		t.Error("no blocking transaction was found")
	}
	if n := verdicts["hanging"] + verdicts["ownerless"] + verdicts["overdue"]; n > 0 {
		t.Errorf("%d healthy transactions of %v were called hanging, ownerless or overdue", n, verdicts)
	}
	if below == 0 {
		t.Error("no transaction was ever seen open: there was no load")
	}
	for partition := range 2 {
		if below := value(t, page, "kafka_partition_lso_below_hwm_seconds_total", "topic", "plain", "partition", fmt.Sprint(partition)); below != 0 {
			t.Errorf("plain-%d: below for %v s", partition, below)
		}
	}
	e.judge(w.witness.Acts())
}

// On the simulator over TCP, with concurrent clients.
func TestCrowd(t *testing.T) {
	t.Parallel()
	sim, err := simbroker.Start(simbroker.Config{Brokers: 3, Properties: litmus.Properties(), ListenAddress: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := sim.Close(); err != nil {
			t.Error(err)
		}
	})
	underCrowd(t, sim.Bootstrap(), simulated.New(sim), time.Second)
}

// On a real Kafka, for a minute.
func TestCrowdOnKafka(t *testing.T) {
	cluster := kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Properties: litmus.Properties()})
	underCrowd(t, cluster.Bootstrap(), cluster, time.Minute)
}
