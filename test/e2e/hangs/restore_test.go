package hangs

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/program"
)

const (
	// fragileBroker has the only replica of each topic that loses markers.
	fragileBroker, steadyBroker = 2, 1
	producersPerPartition       = 3
	recordsPerProducer          = 1000
)

// damaged is a partition in which several producers have merged a commit with an abort.
type damaged struct {
	*run
	topic     string
	producers []*kgo.Client
	// restore reports that the records are saved and aborted, instead of rewritten.
	restore bool
	// disturb runs the command for the first time.
	disturb func(*damaged)
	// table has each key's newest committed value.
	table map[string]string
}

// newFragileRun starts a cluster in which loseMarkers works.
func newFragileRun(t *testing.T) *run {
	if *wanted == 0 || strings.HasPrefix(kafka.Version(t), "3.") {
		t.Skip("not run: use make hangs, with Kafka 4")
	}
	r := &run{t: t, dir: t.TempDir()}
	r.must(os.Symlink(program.Path(t), filepath.Join(r.dir, "lso-exporter")))
	r.cluster = kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Parent: kafka.InMemory(), Properties: map[string]string{
		"transaction.state.log.num.partitions": "1", "transaction.state.log.min.isr": "1", "offsets.topic.num.partitions": "1", "broker.heartbeat.interval.ms": "1000",
	}})
	r.client = r.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	r.admin = kadm.NewClient(r.client)
	r.createOn(steadyBroker, "__transaction_state", "compact")
	r.createOn(fragileBroker, "__consumer_offsets", "compact")
	return r
}

// TestRestores restores and rewrites records while applications write, and after SIGKILL.
func TestRestores(t *testing.T) {
	r := newFragileRun(t)
	var all []*damaged
	for _, restore := range []bool{false, true} {
		all = append(all,
			r.newDamaged("plain-writer", "compact", restore, func(d *damaged) { d.runBeside(d.client, false) }),
			r.newDamaged("transactional-writer", "compact", restore, func(d *damaged) { d.runBeside(d.transactional(d.topic+"-writer"), true) }),
			r.newDamaged("killed-while-copying", "delete", restore, (*damaged).killWhileCopying),
			r.newDamaged("two-runs", "delete", restore, (*damaged).runTwice))
	}
	all = append(all,
		r.newDamaged("killed-after-backup", "delete", false, func(d *damaged) { d.killAfter("Records saved") }),
		r.newDamaged("killed-after-marker", "compact", false, func(d *damaged) { d.killAfter("Wrote the ABORT marker") }))
	app := r.newTransformer()

	for _, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		var producers []*kgo.Client
		for _, d := range all {
			d.write(how)
			producers = append(producers, d.producers...)
		}
		if how == kgo.TryCommit {
			app.process(0)
			producers = append(producers, app.producer)
		}
		r.loseMarkers(how, producers)
	}
	app.recover()
	for _, d := range all {
		d.recover()
	}
}

func (r *run) createOn(broker int32, name, policy string, followers ...int32) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1,
		Configs:           []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: &policy}},
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: append([]int32{broker}, followers...)}}}
	resp, err := (&kmsg.CreateTopicsRequest{TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}).RequestWith(r.t.Context(), r.client)
	r.must(err)
	r.must(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
	r.await(name, func() bool { return r.highWatermark(name) >= 0 })
}

// highWatermark returns -1 if the topic's partition is offline.
func (r *run) highWatermark(topic string) int64 {
	ends, err := r.admin.ListEndOffsets(r.t.Context(), topic)
	end, found := ends.Lookup(topic, 0)
	if err != nil || !found || end.Err != nil {
		return -1
	}
	return end.Offset
}

func (r *run) transactional(id string) *kgo.Client {
	return r.newClient(kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
}

// loseMarkers ends transactions while the fragile broker is down.
func (r *run) loseMarkers(how kgo.TransactionEndTry, producers []*kgo.Client) {
	ctx := r.t.Context()
	r.must(r.cluster.Stop(ctx, fragileBroker))
	r.await("the fencing", func() bool {
		meta, err := r.client.Broker(steadyBroker).Request(ctx, kmsg.NewPtrMetadataRequest())
		return err == nil && len(meta.(*kmsg.MetadataResponse).Brokers) == 2
	})
	for _, p := range producers {
		r.must(p.EndTransaction(ctx, how))
	}
	r.await("the coordinator", func() bool {
		preparing, err := r.admin.ListTransactions(ctx, nil, []string{"PrepareCommit", "PrepareAbort"})
		return err == nil && len(preparing) == 0
	})
	r.must(r.cluster.Start(ctx, fragileBroker))
	r.await("the leader", func() bool { return r.highWatermark("__consumer_offsets") >= 0 })
}

// program returns a command of lso-exporter for the cluster.
func (r *run) program(line string) *exec.Cmd {
	arguments := append(strings.Fields(line), "--bootstrap-server", strings.Join(r.cluster.Bootstrap(), ","))
	cmd := exec.CommandContext(r.t.Context(), filepath.Join(r.dir, "lso-exporter"), arguments...)
	cmd.Dir = r.dir
	return cmd
}

// expect requires that a command succeeds, or else prints a text.
func (r *run) expect(line, excuse string) {
	r.t.Helper()
	if out, err := r.program(line).CombinedOutput(); err != nil && (excuse == "" || !strings.Contains(string(out), excuse)) {
		r.t.Errorf("%s: %v\n%s", line, err, out)
	}
}

// committedRecords returns what a read_committed consumer receives.
func (r *run) committedRecords(topic string) (records []*kgo.Record) {
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
	defer cancel()
	last := &kgo.Record{Topic: topic, Key: []byte("end")}
	r.must(r.client.ProduceSync(ctx, last).FirstErr())
	consumer := r.newClient(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	for len(records) == 0 || records[len(records)-1].Offset < last.Offset {
		records = append(records, consumer.PollFetches(ctx).Records()...)
		r.must(ctx.Err())
	}
	return slices.DeleteFunc(records, func(r *kgo.Record) bool { return string(r.Key) == "end" })
}

func (r *run) newDamaged(name, policy string, restore bool, disturb func(*damaged)) *damaged {
	d := &damaged{run: r, topic: "rewrite-" + name, restore: restore, disturb: disturb, table: make(map[string]string)}
	if restore {
		d.topic = "restore-" + name
	}
	r.createOn(fragileBroker, d.topic, policy)
	for n := range producersPerPartition {
		d.producers = append(d.producers, r.transactional(fmt.Sprint(d.topic, "-", n)))
	}
	return d
}

// write begins a transaction of each producer. The values are large enough for several batches.
func (d *damaged) write(how kgo.TransactionEndTry) {
	for n, p := range d.producers {
		var records []*kgo.Record
		for k := range recordsPerProducer {
			key, value := fmt.Sprint(n*recordsPerProducer+k), "aborted"
			if how == kgo.TryCommit {
				value = strings.Repeat("old "+key, 200)
				d.table[key] = value
			}
			records = append(records, &kgo.Record{Topic: d.topic, Key: []byte(key), Value: []byte(value)})
		}
		d.must(p.BeginTransaction())
		d.must(p.ProduceSync(d.t.Context(), records...).FirstErr())
	}
}

func (d *damaged) command() string {
	if d.restore {
		return "restore --execute --backup " + d.topic
	}
	return fmt.Sprintf("repair --topic %s --execute --backup %[1]s", d.topic)
}

// recover runs the command with its disturbance and once more, and checks every record.
func (d *damaged) recover() {
	if d.restore {
		d.expect(fmt.Sprintf("repair --topic %s --save --backup %[1]s", d.topic), "")
		for _, p := range d.producers {
			d.must(p.BeginTransaction())
			d.must(p.ProduceSync(d.t.Context(), &kgo.Record{Topic: d.topic, Key: []byte("0"), Value: []byte("aborted")}).FirstErr())
			d.must(p.EndTransaction(d.t.Context(), kgo.TryAbort))
		}
		d.committedRecords(d.topic) // waits for the markers
	}
	d.disturb(d)
	d.expect(d.command(), "already visible")
	got, seen := make(map[string]string), make(map[string]bool)
	for _, r := range d.committedRecords(d.topic) {
		value := string(r.Value)
		if seen[value] || value == "aborted" {
			d.t.Fatalf("%s: offset %d is aborted or a duplicate: %.20s", d.topic, r.Offset, value)
		}
		got[string(r.Key)], seen[value] = value, true
	}
	wrong := maps.Clone(d.table)
	maps.DeleteFunc(wrong, func(key, value string) bool { return got[key] == value })
	if len(wrong) > 0 {
		d.t.Errorf("%s: %d of %d keys lack their newest value", d.topic, len(wrong), len(d.table))
	}
	d.t.Logf("%s: %d keys checked", d.topic, len(d.table))
}

// runBeside runs the command while a writer updates up to 100 keys a second.
func (d *damaged) runBeside(writer *kgo.Client, transactional bool) {
	const stride = 7 // spreads the updates over the producers' records
	ctx := d.t.Context()
	running, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { defer stop(); d.expect(d.command(), "") })
	defer wg.Wait()
	updates := 0
	for ; running.Err() == nil; updates++ {
		key, value := fmt.Sprint(updates*stride%len(d.table)), fmt.Sprint("new ", updates)
		if transactional {
			d.must(writer.BeginTransaction())
		}
		d.must(writer.ProduceSync(ctx, &kgo.Record{Topic: d.topic, Key: []byte(key), Value: []byte(value)}).FirstErr())
		time.Sleep(10 * time.Millisecond)
		if transactional {
			d.must(writer.EndTransaction(ctx, kgo.TryCommit))
		}
		d.table[key] = value
	}
	d.t.Logf("%s: %d updates during the command", d.topic, updates)
}

// kill sends SIGKILL, and requires that the command had not finished.
func (d *damaged) kill(cmd *exec.Cmd) {
	_ = cmd.Process.Kill() // Wait shows the result
	_ = cmd.Wait()
	if cmd.ProcessState.Exited() {
		d.t.Errorf("%s: the command ended with status %d before the kill", d.topic, cmd.ProcessState.ExitCode())
	}
}

func (d *damaged) killWhileCopying() {
	cmd, before := d.program(d.command()), d.highWatermark(d.topic)
	d.must(cmd.Start())
	for limit := time.Now().Add(time.Minute); d.highWatermark(d.topic) <= before && time.Now().Before(limit); {
		time.Sleep(time.Millisecond)
	}
	d.kill(cmd)
}

func (d *damaged) killAfter(text string) {
	cmd := d.program(d.command())
	out, err := cmd.StdoutPipe()
	d.must(err)
	d.must(cmd.Start())
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), text) {
			break
		}
	}
	d.kill(cmd)
}

// runTwice starts two runs whose selections overlap. Either may find the other's work done.
func (d *damaged) runTwice() {
	other := d.command() + " --from 500"
	if !d.restore {
		other = fmt.Sprintf("repair --transactional-id %s-1 --execute --backup %[1]s-other", d.topic)
	}
	var wg sync.WaitGroup
	for _, line := range []string{d.command(), other} {
		wg.Go(func() { _ = d.program(line).Run() })
	}
	wg.Wait()
}

// transformer is an exactly-once application that turns each input offset into one record.
type transformer struct {
	*run
	producer *kgo.Client
}

const transformerName, inputTopic, outputTopic = "transformer", "input", "output"

func (r *run) newTransformer() *transformer {
	r.createOn(steadyBroker, inputTopic, "delete")
	r.createOn(fragileBroker, outputTopic, "delete")
	return &transformer{r, r.transactional(transformerName)}
}

// process begins the transaction for one input offset.
func (a *transformer) process(offset int64) {
	ctx := a.t.Context()
	a.must(a.producer.BeginTransaction())
	a.must(a.producer.ProduceSync(ctx, &kgo.Record{Topic: outputTopic, Value: fmt.Append(nil, offset)}).FirstErr())
	id, epoch, err := a.producer.ProducerID(ctx)
	a.must(err)
	topics, err := a.admin.ListTopics(ctx, inputTopic)
	a.must(err)
	req := &kmsg.TxnOffsetCommitRequest{TransactionalID: transformerName, ProducerID: id, ProducerEpoch: epoch, Group: transformerName, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: inputTopic, TopicID: topics[inputTopic].ID, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset + 1}}}}}
	a.await("the offset commit", func() bool {
		resp, err := req.RequestWith(ctx, a.producer)
		return err == nil && resp.Topics[0].Partitions[0].ErrorCode == 0
	})
}

// recover saves the output during the next transaction. A restart then aborts the output and
// the offsets, so the application repeats its work and restore must add nothing.
func (a *transformer) recover() {
	ctx := a.t.Context()
	a.process(1)
	a.expect("repair --topic output --save --backup output", "")
	a.producer = a.transactional(transformerName)
	a.await("the restart", func() bool { _, _, err := a.producer.ProducerID(ctx); return err == nil })
	position := int64(0)
	a.await("stable offsets", func() bool {
		offsets, err := a.admin.FetchOffsets(kadm.RequireStable(ctx), transformerName)
		position = max(0, offsets[inputTopic][0].At)
		return err == nil && offsets.Ok()
	})
	for ; position < 3; position++ {
		a.process(position)
		a.must(a.producer.EndTransaction(ctx, kgo.TryCommit))
	}
	a.expect("restore --execute --backup output", "may have processed that input again")
	var got []string
	for _, r := range a.committedRecords(outputTopic) {
		got = append(got, string(r.Value))
	}
	if !slices.Equal(got, []string{"0", "1", "2"}) {
		a.t.Errorf("the exactly-once output is %q", got)
	}
}
