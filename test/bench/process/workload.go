package main

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

const (
	brokers         = 3
	topicPartitions = 20
	groupTopics     = 5
	tick            = 10 * time.Second // between produce requests, and between commits
	pastTicks       = 210              // 35 minutes
	sidecar         = "sidecar"        // group and client ID of an application with ten partitions
)

// ticksBehind is the lag of ten consecutive groups. The last one has stopped.
var ticksBehind = [10]int{2, 2, 2, 2, 2, 2, 30, 30, 180, stopped}

const stopped = -1

var properties = map[string]string{
	"group.initial.rebalance.delay.ms": "0", "offsets.topic.replication.factor": "1", "broker.session.timeout.ms": "600000",
	"group.coordinator.append.linger.ms": "0", "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
}

// size is the size of a cluster. Groups read as many topics as there are groups.
type size struct{ topics, groups int }

// A client sends a workload's requests to a cluster.
type client struct {
	cluster cluster
	sleep   func(time.Duration) // on the cluster's clock
}

// cluster is a simulated cluster or a real one.
type cluster interface {
	RequestAs(ctx context.Context, clientID string, broker kafka.BrokerID, req kmsg.Request) (kmsg.Response, error)
	Now() time.Time
}

// A workload keeps a cluster busy.
type workload interface {
	// fill creates the topics and groups.
	fill() error
	// advance does what has become due since the last call.
	advance() error
}

// lagging is a workload without transactions, whose groups lag. Partitions with the same
// number get the same 2 to 6 records per tick.
type lagging struct {
	size
	client
	origin  time.Time
	random  *rand.Rand
	ends    [][topicPartitions]int64 // the log end offsets at the start of each tick
	members []member
}

type member struct {
	group, id               string
	coordinator, generation int32
	assignment              []kmsg.ConsumerMemberAssignmentTopic
	behind                  int
}

var allPartitions = func() (all []int32) {
	for n := range int32(topicPartitions) {
		all = append(all, n)
	}
	return all
}()

func topicName(n int) string { return fmt.Sprintf("topic-%05d", n) }

func leader(topic int, partition int32) int32 { return (int32(topic)+partition)%brokers + 1 }

// send repeats a request while check returns a retriable error code.
func send[R kmsg.Response](w client, clientID string, broker int32, req kmsg.Request, check func(R) int16) error {
	for attempt := 0; ; attempt++ {
		resp, err := w.cluster.RequestAs(context.Background(), clientID, kafka.BrokerID(broker), req)
		if err == nil {
			if err = kerr.ErrorForCode(check(resp.(R))); err == nil {
				return nil
			}
		}
		if !kerr.IsRetriable(err) && err != kerr.ConcurrentTransactions || attempt == 600 {
			return fmt.Errorf("%s: %w", kmsg.NameForKey(req.Key()), err)
		}
		w.sleep(50 * time.Millisecond)
	}
}

// fill creates the topics, their earlier records and the groups.
func (w *lagging) fill() error {
	w.random, w.ends = rand.New(rand.NewPCG(1, 1)), make([][topicPartitions]int64, 1)
	for first := 0; first < w.topics; first += 100 {
		if err := w.createTopics(first, min(first+100, w.topics)); err != nil {
			return err
		}
	}
	w.origin = w.cluster.Now().Add(-pastTicks * tick)
	for range pastTicks / 10 {
		if err := w.produce(10, w.groups); err != nil {
			return err
		}
	}
	w.members = []member{{group: sidecar, behind: 2, assignment: []kmsg.ConsumerMemberAssignmentTopic{{Topic: topicName(0), Partitions: allPartitions[:10]}}}}
	for g := range w.groups {
		m := member{group: fmt.Sprintf("group-%04d", g), behind: ticksBehind[g%10]}
		for _, topic := range w.random.Perm(w.groups)[:groupTopics] {
			m.assignment = append(m.assignment, kmsg.ConsumerMemberAssignmentTopic{Topic: topicName(topic), Partitions: allPartitions})
		}
		w.members = append(w.members, m)
	}
	for i := range w.members {
		if err := w.join(&w.members[i]); err != nil {
			return err
		}
	}
	return w.commit()
}

func (w client) createTopics(first, end int) error {
	req := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 60_000}
	for n := first; n < end; n++ {
		t := kmsg.CreateTopicsRequestTopic{Topic: topicName(n), NumPartitions: -1, ReplicationFactor: -1}
		for p := range int32(topicPartitions) {
			t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: []int32{leader(n, p)}})
		}
		req.Topics = append(req.Topics, t)
	}
	err := send(w, "admin", 1, req, func(r *kmsg.CreateTopicsResponse) int16 { return r.Topics[0].ErrorCode })
	for id := int32(1); id <= brokers && err == nil; id++ {
		last := &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: new(topicName(end - 1))}}}
		err = send(w, "admin", id, last, func(r *kmsg.MetadataResponse) int16 { return r.Topics[0].ErrorCode })
	}
	return err
}

// produce appends the records of the next ticks to the first topics.
func (w *lagging) produce(ticks, topics int) error {
	for range ticks {
		ends := w.ends[len(w.ends)-1]
		for p := range ends {
			ends[p] += 2 + w.random.Int64N(5)
		}
		w.ends = append(w.ends, ends)
	}
	for p := range int32(topicPartitions) {
		batch := w.batch(p, len(w.ends)-1-ticks)
		for first := range brokers {
			req := &kmsg.ProduceRequest{Version: 9, Acks: 1, TimeoutMillis: 60_000}
			for n := first; n < topics; n += brokers {
				req.Topics = append(req.Topics, kmsg.ProduceRequestTopic{Topic: topicName(n), Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p, Records: batch}}})
			}
			if err := send(w.client, "producer", leader(first, p), req, func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }); err != nil {
				return err
			}
		}
	}
	return nil
}

// batch encodes a partition's records from a tick on.
func (w *lagging) batch(partition int32, from int) []byte {
	b := kmsg.RecordBatch{Magic: 2, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, FirstTimestamp: w.origin.Add(time.Duration(from) * tick).UnixMilli()}
	for t := from; t+1 < len(w.ends); t++ {
		count := w.ends[t+1][partition] - w.ends[t][partition]
		for i := range count {
			r := kmsg.Record{TimestampDelta64: (int64(t-from)*count + i) * tick.Milliseconds() / count, OffsetDelta: b.NumRecords, Value: make([]byte, 8)}
			r.Length = int32(len(r.AppendTo(nil)) - 1)
			b.Records, b.LastOffsetDelta, b.MaxTimestamp = r.AppendTo(b.Records), r.OffsetDelta, b.FirstTimestamp+r.TimestampDelta64
			b.NumRecords++
		}
	}
	const lengthEnd, crcEnd = 12, 21
	raw := b.AppendTo(nil)
	b.Length, b.CRC = int32(len(raw)-lengthEnd), int32(crc32.Checksum(raw[crcEnd:], crc32.MakeTable(crc32.Castagnoli)))
	return b.AppendTo(nil)
}

// The key types of FindCoordinator.
const (
	ofGroups int8 = iota
	ofTransactions
)

func (w client) coordinator(keyType int8, key string) (id int32, err error) {
	req := &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: key, CoordinatorType: keyType}
	err = send(w, key, 1, req, func(r *kmsg.FindCoordinatorResponse) int16 {
		id = r.NodeID
		return r.ErrorCode
	})
	return id, err
}

// join makes m the only member of a classic group, which every exporter can describe.
func (w client) join(m *member) error {
	var err error
	m.coordinator, err = w.coordinator(ofGroups, m.group)
	if err != nil {
		return err
	}
	var subscription kmsg.ConsumerMemberMetadata
	for _, t := range m.assignment {
		subscription.Topics = append(subscription.Topics, t.Topic)
	}
	err = send(w, m.group, m.coordinator, &kmsg.JoinGroupRequest{
		Version: 3, Group: m.group, SessionTimeoutMillis: 1_800_000, RebalanceTimeoutMillis: 60_000, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}},
	}, func(r *kmsg.JoinGroupResponse) int16 {
		m.id, m.generation = r.MemberID, r.Generation
		return r.ErrorCode
	})
	if err != nil {
		return err
	}
	assignment := kmsg.ConsumerMemberAssignment{Topics: m.assignment}
	return send(w, m.group, m.coordinator, &kmsg.SyncGroupRequest{
		Version: 3, Group: m.group, Generation: m.generation, MemberID: m.id,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: m.id, MemberAssignment: assignment.AppendTo(nil)}},
	}, func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode })
}

func (w *lagging) commit() error {
	for _, m := range w.members {
		at := len(w.ends) - 1 - m.behind
		if m.behind == stopped {
			at = pastTicks / 2
		}
		req := &kmsg.OffsetCommitRequest{Version: 8, Group: m.group, Generation: m.generation, MemberID: m.id}
		for _, assigned := range m.assignment {
			t := kmsg.OffsetCommitRequestTopic{Topic: assigned.Topic}
			for _, p := range assigned.Partitions {
				t.Partitions = append(t.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p, Offset: w.ends[at][p], LeaderEpoch: -1})
			}
			req.Topics = append(req.Topics, t)
		}
		if err := send(w.client, m.group, m.coordinator, req, func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }); err != nil {
			return err
		}
	}
	return nil
}

// advance produces and commits for the ticks that have passed.
func (w *lagging) advance() error {
	due := int(w.cluster.Now().Sub(w.origin)/tick) - (len(w.ends) - 1)
	if due <= 0 {
		return nil
	}
	return errors.Join(w.produce(due, w.topics), w.commit())
}
