package kubernetes

import (
	"context"
	"encoding/binary"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// A sidecar accepts or refuses a rewrite of a million records, depending on the exporter's memory at
// that moment. This gigabyte stays within the documented limit.
const gigabyteRecords, recordBytes = 800_000, 1250

// repairGigabyte lets transactions hang in one partition, and repairs them in a pod with the charts'
// default resources. The first has 1 GB, and any other one record. program runs lso-exporter there.
func (r *repairStory) repairGigabyte(program, topic string, endings ...kgo.TransactionEndTry) {
	producer := r.client(kgo.TransactionalID(topic), kgo.TransactionTimeout(15*time.Minute), kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer producer.Close()
	r.loseMarker(producer, topic, gigabyteRecords, endings[0])
	for _, ending := range endings[1:] {
		r.loseMarker(producer, topic, 1, ending)
	}
	began := time.Now()
	save, apply := r.stepsOf(r.onLaptop(program + " repair --topic=" + topic))
	r.onLaptop(save)
	r.onLaptop(apply)
	r.t.Logf("%s: the three commands took %v", topic, time.Since(began).Round(time.Second))
	if pods := shell(r.t, ".", "kubectl get pod --all-namespaces --output json"); strings.Contains(pods, "OOMKilled") {
		r.t.Error("a container has exceeded its memory limit")
	}
	r.requireNumbers(topic)
}

// loseMarker writes numbered records, and ends their transaction while the only replica is stopped.
func (r *repairStory) loseMarker(producer *kgo.Client, topic string, records uint32, ending kgo.TransactionEndTry) {
	ctx := r.t.Context()
	r.must(producer.BeginTransaction())
	promise := kgo.AbortingFirstErrPromise(producer)
	for n := range records {
		value := make([]byte, recordBytes)
		binary.BigEndian.PutUint32(value, n)
		producer.Produce(ctx, kgo.SliceRecord(value), promise.Promise())
	}
	r.must(promise.Err())
	r.must(r.kafka.Stop(ctx, 2))
	r.must(producer.EndTransaction(ctx, ending))
	r.must(r.kafka.Start(ctx, 2))
	kit.Until(r.t, patience, time.Second, "the partition's leader", func() bool {
		offsets, err := r.admin.ListEndOffsets(ctx, topic)
		return err == nil && offsets.Error() == nil
	})
}

// requireNumbers requires that a read_committed consumer receives each record of the gigabyte once, in order.
func (r *repairStory) requireNumbers(topic string) {
	client := r.client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	ctx, cancel := context.WithTimeout(r.t.Context(), patience)
	defer cancel()
	last := &kgo.Record{Topic: topic, Value: binary.BigEndian.AppendUint32(nil, gigabyteRecords)}
	r.must(client.ProduceSync(ctx, last).FirstErr())
	for want := uint32(0); want <= gigabyteRecords; {
		fetches := client.PollFetches(ctx)
		r.must(fetches.Err())
		for record := range fetches.RecordsAll() {
			if got := binary.BigEndian.Uint32(record.Value); got != want {
				r.t.Fatalf("%s has record %d at offset %d, want %d", topic, got, record.Offset, want)
			}
			want++
		}
	}
}
