// Package sidecar measures the memory of a sidecar, as a process beside a simulated cluster.
// test/bench/README.md has the results.
package sidecar

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

const (
	topic, group = "orders", "billing"
	// A broker returns a large batch unasked only for the first partition, so the second needs a Fetch of 1 MiB.
	partitions  = 2
	recordBytes = 2000
	// maxBatchBytes lets the producer and the topic accept every backlog.
	maxBatchBytes = 96 << 20
)

// backlog is what each partition has in front of a stopped group.
type backlog struct {
	codec kgo.CompressionCodec
	// ratio is the size of a record over that of its random part. Snappy cannot compress by more than 21.
	ratio int
	// batchBytes is the size of a batch before compression.
	batches, batchBytes int
}

// BenchmarkPeakBeforeABacklog fails if a sidecar takes more than twice the memory of an idle one.
func BenchmarkPeakBeforeABacklog(b *testing.B) {
	idle := peakBefore(b, backlog{codec: kgo.NoCompression()})
	run := func(name string, l backlog) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				peak := peakBefore(b, l)
				b.ReportMetric(idle, "idle-MiB")
				b.ReportMetric(peak, "peak-MiB")
				if peak > 2*idle {
					b.Errorf("a peak of %.0f MiB, and %.0f MiB when idle", peak, idle)
				}
			}
		})
	}
	for _, c := range []struct {
		name  string
		codec kgo.CompressionCodec
	}{{"gzip", kgo.GzipCompression()}, {"snappy", kgo.SnappyCompression()}, {"lz4", kgo.Lz4Compression()}, {"zstd", kgo.ZstdCompression()}} {
		for _, ratio := range []int{1, 12, 100} {
			run(fmt.Sprintf("%s/ratio=%d", c.name, ratio), backlog{c.codec, ratio, 14, ratio * 80_000}) // just over 1 MiB in the log
		}
	}
	run("zstd/oversized", backlog{kgo.ZstdCompression(), 200, 1, 70 << 20})
	run("none/8MiB", backlog{kgo.NoCompression(), 1, 1, 8 << 20})
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// write produces the backlog, and commits the group's offsets within its first batch.
func (l backlog) write(b *testing.B, bootstrap string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap))
	must(b, err)
	defer client.Close()
	ctx, admin, random := b.Context(), kadm.NewClient(client), rand.NewChaCha8([32]byte{})
	_, err = admin.CreateTopic(ctx, partitions, 1, map[string]*string{"max.message.bytes": new(fmt.Sprint(maxBatchBytes))}, topic)
	must(b, err)
	var committed kadm.Offsets
	for partition := range int32(partitions) {
		for range l.batches {
			l.writeBatch(b, bootstrap, partition, random)
		}
		committed.AddOffset(topic, partition, int64(min(1, l.batches)), -1)
	}
	must(b, admin.CommitAllOffsets(ctx, group, committed))
}

// writeBatch uses a new client, because one that has just flushed can send the next records early.
func (l backlog) writeBatch(b *testing.B, bootstrap string, partition int32, random *rand.ChaCha8) {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ManualFlushing(), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(l.codec), kgo.ProducerBatchMaxBytes(maxBatchBytes), kgo.MaxBufferedRecords(maxBatchBytes/recordBytes))
	must(b, err)
	defer client.Close()
	promise := kgo.AbortingFirstErrPromise(client)
	for range l.batchBytes / recordBytes {
		value := make([]byte, recordBytes)
		_, _ = random.Read(value[:recordBytes/l.ratio])
		client.Produce(b.Context(), &kgo.Record{Topic: topic, Partition: partition, Value: value}, promise.Promise())
	}
	must(b, client.Flush(b.Context()))
	must(b, promise.Err())
}

var fetchRequests = regexp.MustCompile(`(?m)^lso_exporter_\w+\{.*api="Fetch".*\} [1-9]`)

// peakBefore returns a sidecar's peak resident memory in MiB. It includes the binary's pages.
func peakBefore(b *testing.B, l backlog) float64 {
	const sweepsAfterFirstFetch, interval = 8, time.Second
	cluster, err := simbroker.Start(simbroker.Config{Brokers: 1, ListenAddress: "127.0.0.1:0", Properties: map[string]string{"offsets.topic.replication.factor": "1"}})
	must(b, err)
	defer cluster.Close()
	l.write(b, cluster.Bootstrap()[0])
	cmd := exec.Command(program.Path(b), "serve", "--sidecar", "--kafka.brokers="+cluster.Bootstrap()[0], "--groups.include="+group,
		"--sweep.interval="+interval.String(), "--groups.still-after=3s")
	cmd.Env = []string{"POD_NAME=billing-0", "GOMEMLIMIT=108MiB"} // as in the chart
	sidecar := program.Serve(b, cmd)
	defer sidecar.Kill()
	kit.Until(b, time.Minute, interval, "a Fetch", func() bool { return fetchRequests.MatchString(sidecar.Get("/metrics")) || l.batches == 0 })
	time.Sleep(sweepsAfterFirstFetch * interval)
	page := sidecar.Get("/metrics")
	counted := regexp.MustCompile(fmt.Sprintf(`(?m)^kafka_\w*readable\w*\{.*partition.*\} %d$`, l.batchBytes/recordBytes-1))
	if !strings.Contains(page, "\nlso_exporter_last_sweep_success 1") || l.batches == 1 && len(counted.FindAllString(page, -1)) != partitions {
		b.Fatalf("the sweep failed, or did not count a single batch:\n%s", page)
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
	if err != nil {
		b.Skip("not run: the peak memory needs Linux")
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kib float64
	_, err = fmt.Sscan(rest, &kib)
	must(b, err)
	return kib / 1024
}
