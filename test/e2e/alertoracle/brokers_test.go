package alertoracle

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// estate is a world with three brokers. Unlike the other workloads, its applications survive failed
// requests, so that the simulator decides what a broker fault does to them.
type estate struct{ *world }

var allBrokers = []int32{1, 2, 3}

// threeReplicas are the properties of an estate: Kafka's recommended replication.
var threeReplicas = map[string]string{
	"offsets.topic.num.partitions": "3", "offsets.topic.replication.factor": "3", "min.insync.replicas": "2",
	"transaction.state.log.num.partitions": "3", "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2",
}

func startEstate(t *testing.T, describeOnly bool) estate {
	properties := maps.Clone(threeReplicas)
	maps.Copy(properties, authorizer)
	e := estate{newWorld(t, len(allBrokers), sweepInterval, properties)}
	if describeOnly {
		e.describeOnly()
	}
	return e
}

// down kills some brokers for a time.
func (e estate) down(from, to time.Duration, brokers ...int32) {
	for _, id := range brokers {
		e.once(from, func() { must(e.t, e.sim.Kill(kafka.BrokerID(id))) })
		e.once(to, func() { must(e.t, e.sim.BeginStart(kafka.BrokerID(id))) })
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// attempt sends a request to each broker until one accepts it. code is that of the last response that
// is more than a wrong address.
func attempt[R kmsg.Response](e estate, req kmsg.Request, codeOf func(R) int16) (resp R, code int16) {
	const patience = 50 * time.Millisecond // all requests of a tick must fit into that tick
	code = kerr.RequestTimedOut.Code
	for _, id := range allBrokers {
		call, err := e.sim.Send(simbroker.Client{}, kafka.BrokerID(id), req)
		must(e.t, err)
		if !e.sim.RunUntil(call.Done, patience) {
			call.GiveUp()
			continue
		}
		answer, err := call.Answer()
		if err != nil {
			continue
		}
		switch got := codeOf(answer.(R)); got {
		case kerr.NotCoordinator.Code, kerr.NotLeaderForPartition.Code:
		default:
			return answer.(R), got
		}
	}
	return resp, code
}

// stream is a topic of an estate. end has the offset up to which readers can commit.
type stream struct {
	estate
	name string
	end  []int64
}

// replicated returns a topic that survives the loss of one broker.
func (e estate) replicated(name string) *stream {
	return e.placed(name, []int32{1, 2, 3}, []int32{3, 1, 2})
}

// fragile returns a topic with one replica. Its partition 1 is on broker 3.
func (e estate) fragile(name string) *stream { return e.placed(name, []int32{1}, []int32{3}) }

func (e estate) placed(name string, replicas ...[]int32) *stream {
	kit.Client{T: e.t, Cluster: e.sim}.Create(kit.Placed(name, replicas...))
	return &stream{e, name, make([]int64, len(replicas))}
}

const recordsPerBatch = 3

// append writes a batch to a partition, and returns the offset after it.
func (s *stream) append(partition int, as commitlog.Producing, id *string) (end int64, code int16) {
	records := slices.Repeat([]commitlog.Record{{TimestampMs: s.sim.Now().UnixMilli()}}, recordsPerBatch)
	resp, code := attempt(s.estate, &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 5000, TransactionID: id, Topics: []kmsg.ProduceRequestTopic{{
		Topic: s.name, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: int32(partition), Records: commitlog.Build(as, records).Raw}},
	}}}, func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	if code != 0 {
		return 0, code
	}
	return resp.Topics[0].Partitions[0].BaseOffset + recordsPerBatch, 0
}

// fed gives each partition a batch in every tick.
func (s *stream) fed() *stream {
	s.each(func() {
		for p := range s.end {
			if end, code := s.append(p, commitlog.Plainly(), nil); code == 0 {
				s.end[p] = end
			}
		}
	})
	return s
}

// commit commits a group's offsets on the partitions that have a leader.
func (s *stream) commit(group string, offsets []int64) {
	for p, offset := range offsets {
		_, code := attempt(s.estate, &kmsg.ListOffsetsRequest{Version: 2, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: s.name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: int32(p), Timestamp: -1, CurrentLeaderEpoch: -1}},
		}}}, func(r *kmsg.ListOffsetsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
		if code != 0 {
			continue
		}
		attempt(s.estate, &kmsg.OffsetCommitRequest{Version: 9, Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: s.name, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: int32(p), Offset: offset, LeaderEpoch: -1}},
		}}}, func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	}
}

// readBy adds a group that is one tick behind while runs holds.
func (s *stream) readBy(group string, runs func() bool) *stream {
	read := make([]int64, len(s.end))
	s.each(func() {
		if runs() {
			s.commit(group, read)
		}
		copy(read, s.end)
	})
	return s
}

// stage is an exactly-once application. Its group and its transactional ID have its name.
type stage struct {
	name           string
	input, output  *stream
	cycle, timeout time.Duration
	runs           func() bool

	session *kafka.Producer // nil until it is initialized, and after it was fenced
	began   time.Duration   // of the open transaction
	written []int64         // the ends of the partitions that the open transaction has written
	batches int32           // per partition, in the session's finished transactions
}

// flink has checkpoints and a long timeout, and streams commits at once with a short timeout.
func flink(name string, input, output *stream, runs func() bool) {
	input.each((&stage{name: name, input: input, output: output, cycle: minute, timeout: transactionTimeout, runs: runs}).step)
}

func streams(name string, input, output *stream, runs func() bool) {
	input.each((&stage{name: name, input: input, output: output, timeout: 30 * time.Second, runs: runs}).step)
}

// sparse has a transaction open for only a moment, so that no sweep sees one.
func sparse(name string, input, output *stream, runs func() bool) {
	s := &stage{name: name, input: input, output: output, timeout: 10 * time.Second}
	input.each(func() {
		if runs() && s.initialize() == 0 && s.write() == 0 {
			s.commit()
		}
	})
}

// step commits the open transaction if that is due, and begins the next. It repeats a failed request in
// the next tick, and starts a new session if the error is final.
func (s *stage) step() {
	if !s.runs() {
		return
	}
	for _, request := range []func() int16{s.initialize, s.commit, s.write} {
		code := request()
		if code == 0 {
			continue
		}
		if !kerr.IsRetriable(kerr.ErrorForCode(code)) && code != kerr.ConcurrentTransactions.Code {
			s.session = nil
		}
		return
	}
}

func (s *stage) initialize() int16 {
	if s.session != nil {
		return 0
	}
	resp, code := attempt(s.input.estate, &kmsg.InitProducerIDRequest{
		Version: 2, TransactionalID: new(s.name + "-0"), ProducerID: -1, ProducerEpoch: -1, TransactionTimeoutMillis: int32(s.timeout.Milliseconds()),
	}, func(r *kmsg.InitProducerIDResponse) int16 { return r.ErrorCode })
	if code == 0 {
		s.session = &kafka.Producer{ID: kafka.ProducerID(resp.ProducerID), Epoch: kafka.ProducerEpoch(resp.ProducerEpoch)}
		s.written, s.batches = nil, 0
	}
	return code
}

// write adds one partition after the other to the transaction, and writes a batch there.
func (s *stage) write() int16 {
	for p := len(s.written); p < len(s.output.end); p++ {
		_, code := attempt(s.input.estate, &kmsg.AddPartitionsToTxnRequest{
			Version: 3, TransactionalID: s.name + "-0", ProducerID: int64(s.session.ID), ProducerEpoch: int16(s.session.Epoch),
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: s.output.name, Partitions: []int32{int32(p)}}},
		}, func(r *kmsg.AddPartitionsToTxnResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
		if code != 0 {
			return code
		}
		as := commitlog.Producing{Producer: *s.session, Transactional: true, BaseSequence: s.batches * recordsPerBatch}
		end, code := s.output.append(p, as, new(s.name+"-0"))
		if code != 0 {
			return code
		}
		s.written, s.began = append(s.written, end), s.input.now
	}
	return 0
}

func (s *stage) commit() int16 {
	if len(s.written) < len(s.output.end) || s.input.now-s.began < s.cycle {
		return 0
	}
	_, code := attempt(s.input.estate, &kmsg.EndTxnRequest{
		Version: 3, TransactionalID: s.name + "-0", ProducerID: int64(s.session.ID), ProducerEpoch: int16(s.session.Epoch), Commit: true,
	}, func(r *kmsg.EndTxnResponse) int16 { return r.ErrorCode })
	if code == 0 {
		s.output.end, s.written = s.written, nil
		s.batches++
		s.input.commit(s.name, s.input.end)
		s.input.sim.Advance(20 * time.Millisecond) // the markers are written
	}
	return code
}
