package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// realKafka is a real cluster with a producer and an admin client.
type realKafka struct {
	*kafka.Cluster
	t      *testing.T
	client *kgo.Client
	admin  *kadm.Client
}

func startRealKafka(t *testing.T, config kafka.Config) *realKafka {
	k := &realKafka{Cluster: kafka.StartFor(t, config), t: t}
	var err error
	k.client, err = kgo.NewClient(kgo.SeedBrokers(k.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite(), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
	k.must(err)
	t.Cleanup(k.client.Close)
	k.admin = kadm.NewClient(k.client)
	return k
}

func (k *realKafka) must(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

func (k *realKafka) await(what string, done func() bool) {
	k.t.Helper()
	kit.Until(k.t, 5*time.Minute, time.Second, what, done)
}

// produce appends one record to each of the first partitions of the topic t.
func (k *realKafka) produce(partitions int32, size int, at time.Time) {
	var records []*kgo.Record
	for n := range partitions {
		records = append(records, &kgo.Record{Topic: "t", Partition: n, Value: make([]byte, size), Timestamp: at})
	}
	k.must(k.client.ProduceSync(k.t.Context(), records...).FirstErr())
}

// sweeper returns a function that sweeps with a new exporter.
func (k *realKafka) sweeper(options collector.Options) func() *lag.View {
	client, err := collector.NewKafka(kgo.SeedBrokers(k.Bootstrap()...), kgo.ClientID("lso-exporter"))
	k.must(err)
	k.t.Cleanup(client.Close)
	runner := collector.NewRunner(client, options)
	return func() *lag.View {
		runner.Sweep(k.t.Context())
		return runner.View()
	}
}

// A replication quota keeps the follower behind while it still serves requests.
func TestStorageCollectorsOnKafka(t *testing.T) {
	kafka.Long(t)
	k := startRealKafka(t, kafka.Config{Version: kafka.Version(t), Brokers: 2})
	_, err := k.admin.CreateTopic(t.Context(), 1, 2, map[string]*string{"follower.replication.throttled.replicas": new("*")}, "t")
	k.must(err)
	_, err = k.admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: "follower.replication.throttled.rate", Value: new("1")}}, 1, 2)
	k.must(err)
	k.produce(1, 100, time.Now())
	sweep := k.sweeper(collector.Options{ReplicaOffsets: true, LogDirs: true})
	follower := 3 - sweep().Topics[0].Partitions[0].Leader
	k.must(k.Stop(t.Context(), int32(follower)))
	for range 29 {
		k.produce(1, 600_000, time.Now())
	}
	k.must(k.Start(t.Context(), int32(follower)))

	var storage lag.Storage
	k.await("the follower", func() bool {
		storage = sweep().Storage
		return len(storage.Replicas) == 2 && len(storage.LogDirs) == 2 && storage.Replicas[follower-1].LogEnd > 1
	})
	t.Logf("%+v", storage)
	for i, r := range storage.Replicas {
		dir := storage.LogDirs[i]
		segment, err := os.Stat(filepath.Join(dir.Path, "t-0", "00000000000000000000.log"))
		k.must(err)
		if records := 1 + segment.Size()/600_000; int64(r.LogEnd) != records || r.Lag != lag.KnownInt(lag.Count(30-records)) || (records < 30) != (r.Broker == follower) {
			t.Errorf("replica %+v has %d records on disk", r, records)
		}
		if usable, _ := dir.UsableBytes.Get(); dir.TopicBytes["t"] != segment.Size() || dir.Bytes != segment.Size() || usable <= 0 {
			t.Errorf("log directory %+v has %d bytes on disk", dir, segment.Size())
		}
	}
}

const tieredPartitions = 400

// startTiered returns a broker whose topic t has records in remote storage, which the
// group g has yet to read.
func startTiered(t *testing.T) *realKafka {
	version, plugin := kafka.Version(t), t.TempDir()
	classifier := "test"
	if strings.HasPrefix(version, "4.4.") {
		classifier = "test-fixtures"
	}
	if out, err := exec.Command("mvn", "-q", "-B", "dependency:copy", "-DoutputDirectory="+plugin, "-Dartifact=org.apache.kafka:kafka-storage:"+version+":jar:"+classifier).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	k := startRealKafka(t, kafka.Config{Version: version, Brokers: 1, JVM: []string{"-Xmx1g"}, Properties: map[string]string{
		"remote.log.storage.system.enable":                         "true",
		"remote.log.storage.manager.class.name":                    "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
		"remote.log.storage.manager.class.path":                    plugin + "/*",
		"rsm.config.dir":                                           t.TempDir(),
		"remote.log.metadata.manager.listener.name":                "PLAINTEXT",
		"rlmm.config.remote.log.metadata.topic.replication.factor": "1",
		"rlmm.config.remote.log.metadata.topic.min.isr":            "1",
		"rlmm.config.remote.log.metadata.topic.num.partitions":     "1",
		"remote.log.manager.task.interval.ms":                      "5000",
		"log.retention.check.interval.ms":                          "5000",
		"log.initial.task.delay.ms":                                "1000",
		"log.index.size.max.bytes":                                 "4096",
		"offsets.topic.replication.factor":                         "1",
		"offsets.topic.num.partitions":                             "5",
		"broker.session.timeout.ms":                                "120000",
	}})
	_, err := k.admin.CreateTopic(t.Context(), tieredPartitions, 1, map[string]*string{"remote.storage.enable": new("true"), "local.retention.ms": new("1800000"), "segment.ms": new("1800000")}, "t")
	k.must(err)
	for _, age := range []time.Duration{70, 65, 60, 0} {
		k.produce(tieredPartitions, 100, time.Now().Add(-age*time.Minute))
	}
	var committed kadm.Offsets
	for n := range int32(tieredPartitions) {
		committed.AddOffset("t", n, 1, -1)
	}
	k.await("the coordinator", func() bool { return k.admin.CommitAllOffsets(t.Context(), "g", committed) == nil })
	k.await("the deletion of local segments", func() bool {
		starts, _ := k.admin.ListLocalLogStartOffsets(t.Context(), "t")
		remote := 0
		starts.Each(func(o kadm.ListedOffset) { remote += int(o.Offset / 3) })
		return remote == tieredPartitions
	})
	return k
}

// readRemotely searches remote storage like another client. The function that it returns
// stops it and returns the number of responses by error code.
func (k *realKafka) readRemotely() func() map[int16]int {
	ctx, stop := context.WithCancel(k.t.Context())
	codes := make(map[int16]int)
	var reader sync.WaitGroup
	reader.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			req := kmsg.NewPtrListOffsetsRequest()
			req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "t", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: 1}}}}
			if resp, err := req.RequestWith(k.t.Context(), k.client.Broker(1)); err != nil {
				codes[-1]++
			} else {
				codes[resp.Topics[0].Partitions[0].ErrorCode]++
			}
		}
	})
	return func() map[int16]int {
		stop()
		reader.Wait()
		return codes
	}
}

func TestTieredStorageAndQuotaOnKafka(t *testing.T) {
	kafka.Long(t)
	k := startTiered(t)
	loggedErrors := func() int { return strings.Count(k.Log(1), " ERROR ") }
	before, otherReader := loggedErrors(), k.readRemotely()
	sweep, sweeps := k.sweeper(collector.Options{StillAfter: time.Second}), 0
	k.await("every time lag, and enough sweeps to fetch from every partition", func() bool {
		sweeps++
		groups := sweep().Groups
		return len(groups) == 1 && len(groups[0].Topics) == 1 && !slices.ContainsFunc(groups[0].Topics[0].Partitions, func(p lag.GroupPartitionView) bool {
			age, _ := p.HWMLagFor.Get()
			return age < 60*time.Minute || sweeps < 8
		})
	})
	codes := otherReader()
	t.Logf("%d sweeps; the other reader's responses by error code: %v", sweeps, codes)
	if n := loggedErrors() - before; n > 0 || len(codes) != 1 || codes[0] == 0 {
		t.Errorf("%d broker errors", n)
	}

	_, err := k.admin.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new("lso-exporter")}}, Ops: []kadm.AlterClientQuotaOp{{Key: "request_percentage", Value: 0.1}},
	}})
	k.must(err)
	sweep, throttled := k.sweeper(collector.Options{}), false
	for range 7 {
		v := sweep()
		t.Logf("%d partitions in %v; missed %v", v.PartitionsRead(), v.Ended.Sub(v.Started), v.Missed)
		if v.PartitionsRead() != tieredPartitions+6 || len(v.Groups) != 1 {
			t.Error("offsets are missing under the quota")
		}
		throttled = throttled || slices.ContainsFunc(v.Missed, func(m lag.Miss) bool { return m.Kind == lag.MissThrottled })
	}
	if !throttled {
		t.Error("no sweep reported throttling")
	}
}
