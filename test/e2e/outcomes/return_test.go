package outcomes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	finder "github.com/lso-exporter/lso-exporter/recovery/outcomes"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// meter counts the requests of a client, and the bytes of their responses.
type meter struct {
	logread.Client
	requests, fetches, received atomic.Int64
}

func (m *meter) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	m.requests.Add(1)
	if req.Key() == kmsg.Fetch.Int16() {
		m.fetches.Add(1)
	}
	resp, err := m.Client.Request(ctx, broker, req)
	if err == nil {
		m.received.Add(int64(len(resp.AppendTo(nil))))
	}
	return resp, err
}

// BenchmarkReturn measures the check of 20,000 partitions that return together. Each has had a
// transaction since the last sweep, so none can be skipped. It takes about three minutes.
func BenchmarkReturn(b *testing.B) {
	const (
		topics, partitionsPerTopic, leader = 100, 200, 2
		recordBytes                        = 1000
		requestsPerSecond, mibPerSecond    = 200, 8
		sweepInterval                      = 10 * time.Second
	)
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	sim, err := simbroker.Start(simbroker.Config{Brokers: 2, ListenAddress: "127.0.0.1:0", Properties: map[string]string{
		"transaction.state.log.num.partitions": "1", "broker.session.timeout.ms": "600000",
	}})
	must(err)
	b.Cleanup(func() { must(sim.Close()) })
	writer, err := kgo.NewClient(kgo.SeedBrokers(sim.Bootstrap()[0]), kgo.TransactionalID("app"), kgo.MaxVersions(kversion.V3_5_0()),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	must(err)
	b.Cleanup(writer.Close)
	kit.Create(b, writer, kit.Placed(stateTopic, []int32{coordinator}))
	for n := range topics {
		kit.Create(b, writer, kit.Placed(fmt.Sprint("topic-", n), slices.Repeat([][]int32{{leader}}, partitionsPerTopic)...))
	}

	loaded, err := config.Load(config.Sources{Environment: []string{"LSO_EXPORTER_KAFKA_BROKERS=" + sim.Bootstrap()[0]}})
	must(err)
	settings, err := loaded.Validated()
	must(err)
	connect := func() *collector.Kafka {
		client, err := monitor.NewKafka(settings, func(string) {})
		must(err)
		b.Cleanup(client.Close)
		return client
	}
	reads := &meter{Client: connect()}
	var f finder.Finder
	f.Start(b.Context(), finder.Options{Connect: func() (logread.Client, func(), error) { return reads, func() {}, nil }})
	defer f.Stop()
	runner := collector.NewRunner(connect(), monitor.VerdictOptions(settings))
	var delays []time.Duration // that the check adds to each sweep
	sweep := func() *lag.View {
		runner.Sweep(b.Context())
		began := time.Now()
		f.Attach(runner.View())
		delays = append(delays, time.Since(began))
		return runner.View()
	}

	kit.Until(b, 5*time.Minute, time.Second, "a sweep of all partitions", func() bool { return sweep().PartitionsRead() >= topics*partitionsPerTopic })
	for n := range topics {
		var records []*kgo.Record
		for partition := range int32(partitionsPerTopic) {
			records = append(records, &kgo.Record{Topic: fmt.Sprint("topic-", n), Partition: partition, Value: make([]byte, recordBytes)})
		}
		must(errors.Join(writer.BeginTransaction(), writer.ProduceSync(b.Context(), records...).FirstErr(), writer.EndTransaction(b.Context(), kgo.TryCommit)))
	}
	time.Sleep(sweepInterval) // for the last markers
	must(sim.Stop(leader))
	time.Sleep(sweepInterval)
	sweep()
	must(sim.Start(leader))

	returned := time.Now()
	var check lag.OutageCheck
	kit.Until(b, 20*time.Minute, sweepInterval, "the check", func() bool {
		if checks := sweep().OutageChecks; len(checks) > 0 {
			check = checks[0]
		}
		return check.ID > 0 && check.Pending == 0
	})
	seconds, requests, mib := time.Since(returned).Seconds(), float64(reads.requests.Load()), float64(reads.received.Load())/(1<<20)
	if check.Intact+check.Unchecked != topics*partitionsPerTopic || requests/seconds > requestsPerSecond || mib/seconds > mibPerSecond {
		b.Errorf("%d intact and %d unchecked partitions, with %.0f requests and %.0f MiB in %.0f s", check.Intact, check.Unchecked, requests, mib, seconds)
	}
	slices.Sort(delays)
	for unit, value := range map[string]float64{
		"requests": requests, "fetches": float64(reads.fetches.Load()), "MiB": mib, "seconds": seconds, "left-out": float64(check.Unchecked),
		"median-sweep-delay-ms": delays[len(delays)/2].Seconds() * 1000, "max-sweep-delay-ms": slices.Max(delays).Seconds() * 1000,
	} {
		b.ReportMetric(value, unit)
	}
}
