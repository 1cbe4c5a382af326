package alertoracle

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/internal/rawclient"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// Unlike the other workloads, those in this file survive failed requests, so that the simulator decides
// what a broker fault does to them.

var allBrokers = []int32{1, 2, 3}

// A layout is the cluster of a story. The zero value is a single broker.
type layout struct {
	brokers int
	// coordinators has the replicas of each partition of the internal topics. By default, Kafka assigns them.
	coordinators [][]int32
	properties   map[string]string
}

// threeReplicas is a cluster with Kafka's recommended replication.
var threeReplicas = layout{brokers: len(allBrokers), properties: map[string]string{
	"offsets.topic.num.partitions": "3", "offsets.topic.replication.factor": "3", "min.insync.replicas": "2",
	"transaction.state.log.num.partitions": "3", "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2",
}}

// spareBrokers is a cluster in which broker 1 has the coordinators, so the others can fail without harm.
var spareBrokers = layout{brokers: 5, coordinators: [][]int32{{1}}}

// down kills some brokers for a time.
func (w *world) down(from, to time.Duration, brokers ...int32) {
	for _, id := range brokers {
		w.once(from, func() { must(w.t, w.sim.Kill(kafka.BrokerID(id))) })
		w.once(to, func() { must(w.t, w.sim.BeginStart(kafka.BrokerID(id))) })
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
func attempt[R kmsg.Response](w *world, req kmsg.Request, codeOf func(R) int16) (resp R, code int16) {
	const patience = 50 * time.Millisecond // all requests of a tick must fit into that tick
	code = kerr.RequestTimedOut.Code
	for _, id := range w.Seeds() {
		call, err := w.sim.Send(simbroker.Client{}, kafka.BrokerID(id), req)
		must(w.t, err)
		if !w.sim.RunUntil(call.Done, patience) {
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

// stream is a topic whose brokers can fail. end has the offset up to which readers can commit.
type stream struct {
	*world
	name string
	end  []int64
}

// replicated returns a topic that survives the loss of one broker.
func (w *world) replicated(name string) *stream {
	return w.placed(name, []int32{1, 2, 3}, []int32{3, 1, 2})
}

// fragile returns a topic with one replica. Its partition 1 is on broker 3.
func (w *world) fragile(name string) *stream { return w.placed(name, []int32{1}, []int32{3}) }

func (w *world) placed(name string, replicas ...[]int32) *stream {
	kit.Client{T: w.t, Cluster: w.sim}.Create(kit.Placed(name, replicas...))
	return &stream{w, name, make([]int64, len(replicas))}
}

const recordsPerBatch = 3

func (s *stream) batch() []commitlog.Record { return rawclient.Records(recordsPerBatch, s.sim.Now()) }

// append writes a batch without a transaction, and returns the offset after it.
func (s *stream) append(partition int) (end int64, code int16) {
	resp, code := attempt(s.world, rawclient.Produce(s.batch(), s.name, int32(partition)), func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	if code != 0 {
		return 0, code
	}
	return resp.Topics[0].Partitions[0].BaseOffset + recordsPerBatch, 0
}

// fed gives each partition a batch in every tick.
func (s *stream) fed() *stream {
	s.each(func() {
		for p := range s.end {
			if end, code := s.append(p); code == 0 {
				s.end[p] = end
			}
		}
	})
	return s
}

// commit commits a group's offsets on the partitions that have a leader.
func (s *stream) commit(group string, offsets []int64) {
	for p, offset := range offsets {
		_, code := attempt(s.world, &kmsg.ListOffsetsRequest{Version: 2, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: s.name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: int32(p), Timestamp: -1, CurrentLeaderEpoch: -1}},
		}}}, func(r *kmsg.ListOffsetsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
		if code != 0 {
			continue
		}
		_, code = attempt(s.world, &kmsg.OffsetCommitRequest{Version: 9, Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: s.name, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: int32(p), Offset: offset, LeaderEpoch: -1}},
		}}}, func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
		if code == 0 {
			s.noteCommit(group, s.name, &s.end, p, offset)
		}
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

	session *rawclient.Producer // nil until it is initialized, and after it was fenced
	began   time.Duration       // of the open transaction
	written []int64             // the ends of the partitions that the open transaction has written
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
	session := &rawclient.Producer{TransactionalID: s.name + "-0"}
	_, code := attempt(s.input.world, session.Init(s.timeout), session.Apply)
	if code == 0 {
		s.session = session
		s.written = nil
	}
	return code
}

// write adds one partition after the other to the transaction, and writes a batch there.
func (s *stage) write() int16 {
	for p := len(s.written); p < len(s.output.end); p++ {
		_, code := attempt(s.input.world, s.session.AddPartitions(s.output.name, int32(p)), s.session.Apply)
		if code != 0 {
			return code
		}
		resp, code := attempt(s.input.world, s.session.Produce(s.output.batch(), s.output.name, int32(p)), s.session.Apply)
		if code != 0 {
			return code
		}
		end := resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset + recordsPerBatch
		s.written, s.began = append(s.written, end), s.input.now
	}
	return 0
}

func (s *stage) commit() int16 {
	if len(s.written) < len(s.output.end) || s.input.now-s.began < s.cycle {
		return 0
	}
	_, code := attempt(s.input.world, s.session.End(true), s.session.Apply)
	if code == 0 {
		s.output.end, s.written = s.written, nil
		s.input.commit(s.name, s.input.end)
		s.input.sim.Advance(20 * time.Millisecond) // the markers are written
	}
	return code
}
