// Package outcomes tests transaction outcomes, repair and inspect: against a
// model in seeded histories, and through the binary on running clusters.
// To include a real Kafka, set LSO_LONG=1 and LSO_KAFKA=VERSION.
package outcomes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/internal/rawclient"
)

const (
	target, elsewhere = "orders", "elsewhere"
	stateTopic        = "__transaction_state"
	transactionalID   = "billing"
	coordinator       = 1 // also leads elsewhere; target is on brokers 2 and 3
)

// settings vary between histories.
type settings struct {
	version2  bool // the producer's initial protocol
	oldBroker bool // transaction.version=0
	compacted bool // __transaction_state is compacted within seconds
	denied    bool // __transaction_state cannot be fetched
	skew      time.Duration
}

// world is a cluster on the simulated clock with one modelled producer.
type world struct {
	settings
	producer
	t      *testing.T
	sim    *simbroker.Cluster
	random *rand.Rand
	trace  []string
	// beforeRequest runs before each request of the code under test.
	beforeRequest func()
	// onFetch, if set, runs before each Fetch and may replace its response.
	onFetch func(*kmsg.FetchRequest) *kmsg.FetchResponse
}

func newWorld(t *testing.T, seed uint64, s settings) *world {
	config := simbroker.Config{Brokers: 3, Seed: seed, Clock: simbroker.Simulated(time.Unix(1_800_000_000, 0)), Properties: map[string]string{
		"transaction.state.log.num.partitions": "1", "transaction.partition.verification.enable": "false",
		"broker.session.timeout.ms": "3000", "broker.heartbeat.interval.ms": "1000", "log.cleaner.backoff.ms": "5000",
	}}
	if s.oldBroker {
		config.Features = map[string]int16{"transaction.version": 0}
	}
	w := &world{settings: s, t: t, random: rand.New(rand.NewPCG(seed, 1)), beforeRequest: func() {}}
	w.Producer = rawclient.Producer{TransactionalID: transactionalID, Protocol2: s.version2}
	var err error
	w.sim, err = simbroker.Start(config)
	w.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%+v\n%s", s, strings.Join(w.trace, "\n"))
		}
		w.must(w.sim.Close())
	})
	if s.skew != 0 {
		w.sim.Install(simbroker.SkewClock{Broker: coordinator, By: s.skew})
	}
	state := []string{"cleanup.policy=compact"}
	if s.compacted {
		state = append(state, "segment.ms=1", "min.cleanable.dirty.ratio=0")
	}
	w.createTopic(stateTopic, []int32{coordinator}, state...)
	w.createTopic(elsewhere, []int32{coordinator})
	w.createTopic(target, []int32{2, 3}, "retention.ms=-1")
	w.settle()
	w.restart()
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) note(format string, a ...any) { w.trace = append(w.trace, fmt.Sprintf(format, a...)) }
func (w *world) oneIn(n int) bool             { return w.random.IntN(n) == 0 }
func (w *world) settle()                      { w.sim.Advance(600 * time.Millisecond) }

func (w *world) send(broker kafka.BrokerID, req kmsg.Request) kmsg.Response {
	w.t.Helper()
	resp, err := w.sim.Request(context.Background(), broker, req)
	w.must(err)
	return resp
}

func createRequest(name string, replicas []int32, properties ...string) *kmsg.CreateTopicsRequest {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}}}
	for _, p := range properties {
		key, value, _ := strings.Cut(p, "=")
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	return &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}
}

func (w *world) createTopic(name string, replicas []int32, properties ...string) {
	resp := w.send(coordinator, createRequest(name, replicas, properties...)).(*kmsg.CreateTopicsResponse)
	w.must(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
}

func (w *world) leader(topic string) kafka.BrokerID {
	req := &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
	return kafka.BrokerID(w.send(coordinator, req).(*kmsg.MetadataResponse).Topics[0].Partitions[0].Leader)
}

// bounce restarts a broker, which moves its leaderships or reloads its state.
func (w *world) bounce(broker kafka.BrokerID) {
	w.note("bounce broker %d", broker)
	w.must(w.sim.Stop(broker))
	w.must(w.sim.Start(broker))
	w.sim.Advance(3 * time.Second)
}

// leaderless runs end while the target has no leader, so its marker is skipped.
func (w *world) leaderless(end func()) {
	w.note("leaderless:")
	w.must(w.sim.Stop(2))
	w.must(w.sim.Stop(3))
	w.settle()
	open := w.open
	end()
	w.open = open
	w.must(w.sim.Start(3))
	w.must(w.sim.Start(2))
	w.sim.Advance(3 * time.Second)
}

func (w *world) source() logread.Source { return logread.Source{Client: w, Sleep: w.sim.Advance} }

// partition locates partition 0 of a topic.
func (w *world) partition(topic string) *logread.Partition {
	w.t.Helper()
	cluster, err := w.source().Connect(w.t.Context())
	w.must(err)
	p, err := cluster.Partition(w.t.Context(), logread.TopicPartition{Topic: topic})
	w.must(err)
	return p
}

// Seeds implements collector.Client.
func (w *world) Seeds() []int32 { return []int32{1, 2, 3} }

// Request implements collector.Client.
func (w *world) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	w.beforeRequest()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if fetch, ok := req.(*kmsg.FetchRequest); ok && w.onFetch != nil {
		if resp := w.onFetch(fetch); resp != nil {
			return resp, nil
		}
	}
	if fetch, ok := req.(*kmsg.FetchRequest); ok && w.denied && fetch.Topics[0].Topic == stateTopic {
		return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: stateTopic,
			Partitions: []kmsg.FetchResponseTopicPartition{{ErrorCode: kerr.TopicAuthorizationFailed.Code}}}}}, nil
	}
	return w.sim.Request(context.Background(), kafka.BrokerID(broker), req)
}
