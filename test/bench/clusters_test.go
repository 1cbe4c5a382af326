package bench

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// cluster is one of the compared clusters.
type cluster struct {
	name  string // empty for the simulator
	seeds []string
}

// BenchmarkClusters runs the same franz-go workloads on the simulator and on kfake. If LSO_KAFKA
// is set, it also runs them on a real Kafka of the same size.
func BenchmarkClusters(b *testing.B) {
	b.Run("start", startClusters)
	b.Run("brokers=3", func(b *testing.B) {
		f := newField(b, kafka.Config{Brokers: brokers})
		b.Run("produce", f.produce)
		b.Run("fetch", f.fetch)
		b.Run("transactions", f.transactions)
	})
	// A real broker keeps a file open and two mapped for each partition. With an
	// eighth of them it stays within 16,384 files and Linux's 65,530 mappings.
	b.Run("brokers=8", func(b *testing.B) {
		f := newField(b, kafka.Config{Brokers: 8, JVM: []string{"-Xmx1g"}, Parent: kafka.InMemory(), Properties: map[string]string{
			"log.index.size.max.bytes":  "4096",
			"broker.session.timeout.ms": "120000", // creating the partitions must not expire a broker's session
		}})
		b.Run("offsets", f.offsets)
	})
}

// field compares clusters of one size.
type field struct {
	brokers int
	real    []string // the addresses of the real Kafka; nil if there is none
}

// newField starts the real Kafka if LSO_KAFKA is set.
func newField(b *testing.B, config kafka.Config) field {
	b.Helper()
	f := field{brokers: config.Brokers}
	config.Version = os.Getenv(kafka.VersionVariable)
	if config.Version == "" {
		b.Logf("not run against a real Kafka: set %s=4.3.1", kafka.VersionVariable)
		return f
	}
	begun := time.Now()
	f.real = kafka.StartFor(b, config).Bootstrap()
	b.Logf("a real Kafka took %v to start", time.Since(begun).Round(time.Millisecond))
	return f
}

// clusters returns a new simulator, a new kfake and the optional real Kafka. Each gets the topics
// with the given partition and replica counts. kfake has no replicas.
func (f field) clusters(b *testing.B, partitions, replicas int, topics ...string) []cluster {
	b.Helper()
	sim, err := simbroker.Start(simbroker.Config{Brokers: f.brokers, ListenAddress: "127.0.0.1:0"})
	must(b, err)
	b.Cleanup(func() { sim.Close() })
	fake, err := kfake.NewCluster(kfake.NumBrokers(f.brokers), kfake.SeedTopics(int32(partitions), topics...))
	must(b, err)
	b.Cleanup(fake.Close)
	all := []cluster{{"", sim.Bootstrap()}, {"kfake", fake.ListenAddrs()}}
	if f.real != nil {
		all = append(all, cluster{"kafka", f.real})
	}
	for _, c := range all {
		if c.name == "kfake" {
			continue
		}
		cl := client(b, c, kgo.MetadataMinAge(100*time.Millisecond))
		admin := kadm.NewClient(cl)
		for _, topic := range topics {
			_, err := admin.DeleteTopics(context.Background(), topic) // of another benchmark
			must(b, err)
			until(b, func() bool {
				created, err := admin.CreateTopic(context.Background(), int32(partitions), int16(replicas), nil, topic)
				return err == nil && created.Err == nil
			})
			// A real Kafka names leaders before they serve.
			until(b, func() bool { return listAll(cl, []string{topic}, partitions) == nil })
		}
	}
	return all
}

// until polls a condition for at most a minute.
func until(b *testing.B, done func() bool) {
	b.Helper()
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			b.Fatal("not done after a minute")
		}
	}
}

func client(b *testing.B, c cluster, opts ...kgo.Opt) *kgo.Client {
	b.Helper()
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.seeds...))...)
	must(b, err)
	b.Cleanup(cl.Close)
	return cl
}

// compare runs a workload on each cluster in turn.
func compare(b *testing.B, all []cluster, work func(cluster) func()) {
	b.Helper()
	var sides []side
	for _, c := range all {
		sides = append(sides, side{c.name, work(c)})
	}
	inTurn(b, sides[0].do, sides[1:]...)
}

// startClusters measures starting and stopping three listening brokers.
func startClusters(b *testing.B) {
	versus(b, "kfake", func() {
		sim, err := simbroker.Start(simbroker.Config{Brokers: brokers, ListenAddress: "127.0.0.1:0"})
		must(b, err)
		must(b, sim.Close())
	}, func() {
		fake, err := kfake.NewCluster(kfake.NumBrokers(brokers))
		must(b, err)
		fake.Close()
	})
}

// produce measures writing 10,000 records of 100 bytes: without replication, with three replicas,
// and in one transaction.
func (f field) produce(b *testing.B) {
	for _, tt := range []struct {
		name        string
		replicas    int
		transaction bool
	}{{"plain", 1, false}, {"three replicas", 3, false}, {"in one transaction", 1, true}} {
		b.Run(tt.name, func(b *testing.B) {
			compare(b, f.clusters(b, 3, tt.replicas, "t"), func(c cluster) func() { return producing(b, c, 10_000, tt.transaction) })
		})
	}
}

// producing returns a function that writes the given number of records to the topic t.
func producing(b *testing.B, c cluster, records int, transaction bool) func() {
	b.Helper()
	opts := []kgo.Opt{kgo.DefaultProduceTopic("t"), kgo.ProducerBatchCompression(kgo.NoCompression())}
	if transaction {
		opts = append(opts, kgo.TransactionalID("x"))
	}
	cl := client(b, c, opts...)
	value := make([]byte, 100)
	ctx := context.Background()
	return func() {
		if transaction {
			must(b, cl.BeginTransaction())
		}
		for range records {
			cl.Produce(ctx, &kgo.Record{Value: value}, func(_ *kgo.Record, err error) {
				if err != nil {
					b.Error(err)
				}
			})
		}
		must(b, cl.Flush(ctx))
		if transaction {
			must(b, cl.EndTransaction(ctx, kgo.TryCommit))
		}
	}
}

// fetch measures reading 100,000 records of 100 bytes from the log start: plain records, and
// transactions of 10,000 records with read_committed.
func (f field) fetch(b *testing.B) {
	const records = 100_000
	for _, tt := range []struct {
		name      string
		committed bool
	}{{"plain", false}, {"committed", true}} {
		b.Run(tt.name, func(b *testing.B) {
			all := f.clusters(b, 3, 1, "t")
			for _, c := range all {
				produce := producing(b, c, 10_000, tt.committed)
				for range records / 10_000 {
					produce()
				}
			}
			compare(b, all, func(c cluster) func() {
				opts := []kgo.Opt{kgo.SeedBrokers(c.seeds...), kgo.ConsumeTopics("t"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())}
				if tt.committed {
					opts = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
				}
				return func() { consume(b, records, opts) }
			})
		})
	}
}

// consume reads the given number of records with a new client.
func consume(b *testing.B, records int, opts []kgo.Opt) {
	cl, err := kgo.NewClient(opts...)
	must(b, err)
	defer cl.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for n := 0; n < records; {
		fetches := cl.PollFetches(ctx)
		must(b, fetches.Err())
		n += fetches.NumRecords()
	}
}

// transactions measures 1,000 transactions of one record each, from one producer and from ten
// concurrent producers.
func (f field) transactions(b *testing.B) {
	const transactions = 1000
	for _, producers := range []int{1, 10} {
		b.Run(fmt.Sprintf("producers=%d", producers), func(b *testing.B) {
			compare(b, f.clusters(b, 3, 1, "t"), func(c cluster) func() {
				var writers []func()
				for p := range producers {
					cl := client(b, c, kgo.TransactionalID(fmt.Sprint("x", p)), kgo.DefaultProduceTopic("t"), kgo.ProducerLinger(0))
					writers = append(writers, func() {
						for range transactions / producers {
							transact(b, cl)
						}
					})
				}
				return func() {
					var running sync.WaitGroup
					for _, write := range writers {
						running.Go(write)
					}
					running.Wait()
				}
			})
		})
	}
}

// transact writes and commits one transaction.
func transact(b *testing.B, cl *kgo.Client) {
	ctx := context.Background()
	for _, err := range []error{
		cl.BeginTransaction(),
		cl.ProduceSync(ctx, &kgo.Record{Value: []byte("v")}).FirstErr(),
		cl.EndTransaction(ctx, kgo.TryCommit),
	} {
		if err != nil {
			b.Error(err)
		}
	}
}

// offsets measures reading the high watermarks of 100,000 partitions.
func (f field) offsets(b *testing.B) {
	const partitions = 5000
	var topics []string
	for n := range 100_000 / partitions {
		topics = append(topics, fmt.Sprint("offsets-", n))
	}
	compare(b, f.clusters(b, partitions, 1, topics...), func(c cluster) func() {
		cl := client(b, c, kgo.MetadataMinAge(time.Hour), kgo.MetadataMaxAge(time.Hour))
		return func() { must(b, listAll(cl, topics, partitions)) }
	})
}

// listAll asks for the high watermarks of all partitions, each at its leader.
func listAll(cl *kgo.Client, topics []string, partitions int) error {
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = -1
	for _, topic := range topics {
		t := kmsg.NewListOffsetsRequestTopic()
		t.Topic = topic
		for n := range partitions {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.Timestamp = int32(n), -1
			t.Partitions = append(t.Partitions, p)
		}
		req.Topics = append(req.Topics, t)
	}
	resp, err := req.RequestWith(context.Background(), cl)
	if err != nil {
		return err
	}
	responded := 0
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return fmt.Errorf("%s-%d: %w", t.Topic, p.Partition, err)
			}
			responded++
		}
	}
	if want := len(topics) * partitions; responded != want {
		return fmt.Errorf("%d of %d partitions are answered", responded, want)
	}
	return nil
}
