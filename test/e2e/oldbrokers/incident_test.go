package oldbrokers

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/test/internal/rawclient"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// transactionTimeout is the maximum that brokers allow by default. It outlasts the default of
// alerts.stalled by five minutes, in which a frozen transaction's scenario must end.
const transactionTimeout = 15 * time.Minute

// An incident is a topic of one partition, with a transactional producer and a read_committed consumer.
type incident struct {
	*site
	t     *testing.T
	topic string
	// dir is the operator's working directory, which gets the backups.
	dir string

	client   *kgo.Client
	producer rawclient.Producer

	consumer *kgo.Client
	position int64
	received []string
}

func (s *site) newIncident(t *testing.T, topic string) *incident {
	i := &incident{site: s, t: t, topic: topic, dir: t.TempDir(), client: s.newClient(t)}
	kit.Create(t, i.client, kit.Sized(topic, 1, 1))
	i.awaitOffsets(0, 0)
	i.producer.TransactionalID = topic + "-app"
	i.send(i.producer.Init(transactionTimeout))
	// The markers show how far the consumer has read past aborted records.
	i.consumer = s.newClient(t, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	return i
}

// send repeats one of the producer's requests while the coordinator loads, or ends the last transaction.
func (i *incident) send(req kmsg.Request) {
	i.t.Helper()
	kit.Await(i.t, patience, pollInterval, func() string {
		resp, err := i.client.Request(i.t.Context(), req)
		if err == nil {
			err = kerr.ErrorForCode(i.producer.Apply(resp))
		}
		if err != nil {
			return fmt.Sprintf("%s: %v", kmsg.NameForKey(req.Key()), err)
		}
		return ""
	})
}

// writePlain writes a record outside any transaction.
func (i *incident) writePlain(value string) {
	must(i.t, i.client.ProduceSync(i.t.Context(), &kgo.Record{Topic: i.topic, Value: []byte(value)}).FirstErr())
}

// write adds a record to the producer's transaction.
func (i *incident) write(value string) {
	i.send(i.producer.AddPartitions(i.topic, 0))
	i.writeUnannounced(value)
}

// writeUnannounced writes a transactional record without telling the coordinator, as a delayed request does.
func (i *incident) writeUnannounced(value string) {
	i.send(i.producer.Produce([]commitlog.Record{{TimestampMs: time.Now().UnixMilli(), Value: []byte(value)}}, i.topic, 0))
}

func (i *incident) commit() { i.send(i.producer.End(true)) }
func (i *incident) abort()  { i.send(i.producer.End(false)) }

// awaitOffsets waits until the broker reports a last stable offset and a high watermark.
func (i *incident) awaitOffsets(lso, hwm int64) {
	i.t.Helper()
	admin := kadm.NewClient(i.client)
	is := func(list func(context.Context, ...string) (kadm.ListedOffsets, error), want int64) bool {
		listed, err := list(i.t.Context(), i.topic)
		got, found := listed.Lookup(i.topic, 0)
		return err == nil && found && got.Err == nil && got.Offset == want
	}
	kit.Until(i.t, patience, pollInterval, fmt.Sprintf("LSO %d and HWM %d in %s", lso, hwm, i.topic), func() bool {
		return is(admin.ListCommittedOffsets, lso) && is(admin.ListEndOffsets, hwm)
	})
}

// expect requires the partition's offsets, and all the values that the consumer has received by then.
func (i *incident) expect(lso, hwm int64, values ...string) {
	i.t.Helper()
	i.awaitOffsets(lso, hwm)
	ctx, cancel := context.WithTimeout(i.t.Context(), patience)
	defer cancel()
	for i.position < lso {
		fetches := i.consumer.PollFetches(ctx)
		must(i.t, fetches.Err())
		for _, r := range fetches.Records() {
			i.position = r.Offset + 1
			if !r.Attrs.IsControl() {
				i.received = append(i.received, string(r.Value))
			}
		}
	}
	if !slices.Equal(i.received, values) {
		i.t.Fatalf("the consumer has received %q, want %q", i.received, values)
	}
}
