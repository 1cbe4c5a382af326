package hangs

import (
	"context"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// TestUndeliveredRecords lets a Java producer abort its own committed hang, and follows the page.
func TestUndeliveredRecords(t *testing.T) {
	const topic, id, hanging, undelivered = "orders", "billing-7", "KafkaTransactionHanging", "KafkaTransactionUndelivered"
	r := &run{t: t, dir: t.TempDir(), kafka3: strings.HasPrefix(kafka.Version(t), "3.")}
	if _, err := exec.LookPath("prometheus"); err != nil {
		t.Skip("not run: Prometheus is missing")
	}
	r.must(os.Symlink(program.Path(t), filepath.Join(r.dir, "lso-exporter")))
	r.cluster = kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Parent: kafka.InMemory(), Properties: map[string]string{
		"transaction.state.log.num.partitions": "1", "transaction.state.log.min.isr": "1", "broker.heartbeat.interval.ms": "1000", "unclean.leader.election.interval.ms": "1000",
	}})
	r.client = r.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	r.admin = kadm.NewClient(r.client)
	r.createOn(steadyBroker, "__transaction_state", "compact")
	loseMarker := r.createFragile(topic)
	java, err := kafka.Command(t.Context(), kafka.Version(t), "testdata/Producers.java", strings.Join(r.cluster.Bootstrap(), ","))
	r.must(err)
	producer := process(t, java)
	do := func(commands ...string) {
		for _, command := range commands {
			r.must(producer(id, command))
		}
	}
	free, err := net.Listen("tcp", "127.0.0.1:0") // a page has the exporter's address only if its port is fixed
	r.must(err)
	r.must(free.Close())
	exporter := program.Serve(t, r.program("serve --web.listen-address="+free.Addr().String()))
	prometheus := r.startPrometheus(exporter)

	do("init", "begin", "send orders 0 a", "send orders 0 b", "send orders 0 c", "flush")
	loseMarker(func() { do("commit") })
	r.await("the page on the hang", func() bool {
		return strings.Contains(r.pageOf(prometheus, hanging), "committed") && strings.Contains(exporter.Get("/metrics"), `outcome="committed"`)
	})

	do("begin", "send orders 0 withdrawn", "flush", "abort")
	var page string
	r.await("the page on the records", func() bool {
		page = r.pageOf(prometheus, undelivered)
		return page != ""
	})
	t.Log(page)
	command := regexp.MustCompile(`lso-exporter repair -.*`).FindString(page)
	if !strings.Contains(page, id+": 3, at offsets 0 to 2") || command == "" {
		t.Fatal("the page lacks the records or the command")
	}
	apply := command + " --execute --backup=undelivered.jsonl"
	for _, command := range []string{command, apply, apply} {
		out, status := r.shell(command)
		t.Log(out)
		if status != 0 {
			t.Fatalf("%s: status %d", command, status)
		}
	}
	if got := r.committedRecords(topic); !slices.EqualFunc(got, []string{"a", "b", "c"}, func(r *kgo.Record, value string) bool { return string(r.Value) == value }) {
		t.Errorf("a read_committed consumer receives %d records, want a, b and c", len(got))
	}
	r.await("the incident's ending", func() bool {
		return strings.Contains(exporter.Get("/api/v1/incidents"), `"ending":"records_delivered"`)
	})
	kit.Until(t, 10*time.Minute, time.Second, "the end of both pages", func() bool { return r.pageOf(prometheus, undelivered)+r.pageOf(prometheus, hanging) == "" })
}

// createFragile creates a topic, and returns a function that ends a transaction so that the topic
// loses its marker. Kafka 4 skips a partition without a leader. Kafka 3 waits for one, so there
// an unclean election loses the marker.
func (r *run) createFragile(name string) (loseMarker func(end func())) {
	const otherBroker = 6 - steadyBroker - fragileBroker // the IDs are 1 to 3
	ctx, replicas := r.t.Context(), []int32{fragileBroker}
	if r.kafka3 {
		replicas = []int32{otherBroker, fragileBroker}
	}
	resp, err := (&kmsg.CreateTopicsRequest{TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: name, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "unclean.leader.election.enable", Value: new("true")}, {Name: "min.insync.replicas", Value: new("1")}},
	}}}).RequestWith(ctx, r.client)
	r.must(err)
	r.must(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
	return func(end func()) {
		r.must(r.cluster.Stop(ctx, fragileBroker))
		r.await("the fencing", func() bool {
			meta, err := r.client.Broker(steadyBroker).Request(ctx, kmsg.NewPtrMetadataRequest())
			return err == nil && len(meta.(*kmsg.MetadataResponse).Brokers) == 2
		})
		end()
		r.await("the transaction to complete", func() bool { return r.completed(ctx) })
		if r.kafka3 {
			r.must(r.cluster.Stop(ctx, otherBroker))
		}
		r.must(r.cluster.Start(ctx, fragileBroker))
		r.await("a leader", func() bool { return r.highWatermark(name) > 0 })
	}
}

func (r *run) completed(ctx context.Context) bool {
	listed, err := r.client.Broker(steadyBroker).Request(ctx, &kmsg.ListTransactionsRequest{StateFilters: []string{"CompleteCommit"}, DurationFilterMillis: -1})
	return err == nil && len(listed.(*kmsg.ListTransactionsResponse).TransactionStates) > 0
}

// pageOf returns the annotations of a firing alert, one per line, or "".
func (r *run) pageOf(prometheus, name string) string {
	for _, a := range r.firingAlerts(prometheus) {
		if a.Labels["alertname"] == name {
			return strings.Join(slices.Sorted(maps.Values(a.Annotations)), "\n")
		}
	}
	return ""
}
