package bench

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/internal/inprocess"
)

// The large cluster: ten topics, and groups with commits in a hundred partitions.
const (
	largeTopics     = 10
	largePartitions = 10_000 // of each
	largeGroups     = 1000
)

// BenchmarkLargeCluster measures a sweep, its view and its encoding, for 100,000 partitions and
// 1,000 groups with 100 committed offsets each. It runs over TCP, in process, and with cached
// responses, which isolates the exporter's own cost. It also reports the size of a scrape response
// and the exporter's live heap.
func BenchmarkLargeCluster(b *testing.B) {
	sim, err := simbroker.Start(simbroker.Config{Brokers: brokers, ListenAddress: "127.0.0.1:0"})
	must(b, err)
	b.Cleanup(func() { sim.Close() })
	fillLarge(b, sim, largePartitions, largeGroups, 100)
	tcp, err := collector.NewKafka(kgo.SeedBrokers(sim.Bootstrap()...))
	must(b, err)
	b.Cleanup(tcp.Close)
	for _, tt := range []struct {
		name   string
		client collector.Client
	}{{"TCP", tcp}, {"in process", inprocess.Client{Cluster: sim}}, {"cached responses", &kept{Client: inprocess.Client{Cluster: sim}, responses: map[string]kmsg.Response{}}}} {
		b.Run(tt.name, func(b *testing.B) { sweepLarge(b, tt.client) })
	}
}

func sweepLarge(b *testing.B, client collector.Client) {
	before := heap()
	runner := collector.NewRunner(client, collector.Options{Period: time.Minute, Serial: true, NoReadableLag: true, NoTimeIndex: true})
	exposition := metrics.NewExposition(metrics.Options{})
	j := judge.New(judge.Options{})
	runner.Subscribe(func(view *lag.View) { exposition.Publish(j.Next(view)) })
	sweep := func() {
		page(exposition, "gzip") // a view is pre-encoded only in encodings that were scraped before
		runner.Sweep(context.Background())
		if view := runner.View(); !view.Complete() || len(view.Topics) < largeTopics || len(view.Groups) != largeGroups {
			b.Fatalf("%d topics and %d groups; the sweep missed %v", len(view.Topics), len(view.Groups), view.Missed)
		}
	}
	sweep()
	b.ReportAllocs()
	for b.Loop() {
		sweep()
	}
	b.ReportMetric((heap()-before)/(1<<20), "MiB-heap")
	b.ReportMetric(float64(page(exposition, ""))/(1<<20), "MiB-page")
	b.ReportMetric(float64(page(exposition, "gzip"))/(1<<20), "MiB-compressed")
	runtime.KeepAlive(runner)
}

// page returns the size of a scrape response, in bytes.
func page(exposition http.Handler, encoding string) int {
	w := httptest.NewRecorder()
	r := httptest.NewRequest(http.MethodGet, "/metrics", nil)
	r.Header.Set("Accept-Encoding", encoding)
	exposition.ServeHTTP(w, r)
	return w.Body.Len()
}

// fillLarge creates the topics and groups, with the given numbers of partitions and committed
// offsets.
func fillLarge(b *testing.B, sim *simbroker.Cluster, partitions int32, groups int, commits int32) {
	b.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(sim.Bootstrap()...))
	must(b, err)
	defer client.Close()
	admin, ctx := kadm.NewClient(client), context.Background()
	for t := range largeTopics {
		created, err := admin.CreateTopic(ctx, partitions, 1, nil, fmt.Sprint("topic-", t))
		must(b, err)
		must(b, created.Err)
	}
	for g := range groups {
		var offsets kadm.Offsets
		for n := range commits {
			offsets.Add(kadm.Offset{Topic: fmt.Sprint("topic-", g%largeTopics), Partition: int32(g/largeTopics)*commits + n, At: 0, LeaderEpoch: -1})
		}
		must(b, admin.CommitAllOffsets(ctx, fmt.Sprintf("group-%04d", g), offsets))
	}
}

// kept is a client of an idle cluster. It caches every response indefinitely.
type kept struct {
	collector.Client
	responses map[string]kmsg.Response
}

// Request implements collector.Client.
func (k *kept) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	requested := fmt.Sprintf("%d %d %d %x", broker, req.Key(), req.GetVersion(), req.AppendTo(nil))
	if resp := k.responses[requested]; resp != nil {
		return resp, nil
	}
	resp, err := k.Client.Request(ctx, broker, req)
	if err == nil {
		k.responses[requested] = resp
	}
	return resp, err
}
