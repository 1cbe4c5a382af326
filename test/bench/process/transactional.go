package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/test/internal/rawclient"
)

const (
	streamsCommits = 8 * time.Second
	// stuckTimeout is the shortest transaction timeout that gets a deadline page, after 3m.
	stuckTimeout = 6 * time.Minute
	// stuckFrom is when applications get stuck. The exporter has learned their cadence by then.
	stuckFrom = 90 * time.Second
)

// transactional is the workload of cluster D. Each application writes one topic in transactions
// and reads five others. Seven of ten behave like Kafka Streams, and three like Flink.
type transactional struct {
	client
	count       int
	checkpoints time.Duration // of the Flink jobs
	stuck       int           // applications that leave a transaction open from stuckFrom on
	serial      bool          // for a simulated clock

	origin time.Time
	all    []*application
}

// An application's partitions all have the same offsets.
type application struct {
	member
	topic      int
	partitions []int32 // that it writes
	flink      bool
	cycle      time.Duration
	inputs     []*application

	producer       rawclient.Producer
	idCoordinator  int32
	timeout        time.Duration
	sticks         bool
	transactions   int
	end, stable    int64
	commitAt, next time.Time // next is the time of its next write
}

func (w *transactional) fill() error {
	for first := 0; first < w.count; first += 100 {
		if err := w.createTopics(first, min(first+100, w.count)); err != nil {
			return err
		}
	}
	for n := range w.count {
		a := &application{topic: n, partitions: allPartitions, cycle: streamsCommits, timeout: 15 * time.Minute, sticks: n < w.stuck}
		a.group, a.generation = fmt.Sprintf("service-%04dx", n), -1
		if n%10 >= 7 {
			a.flink, a.cycle = true, w.checkpoints
		}
		if a.sticks {
			a.timeout = stuckTimeout
		}
		w.all = append(w.all, a)
	}
	random := rand.New(rand.NewPCG(1, 1))
	for _, a := range w.all {
		for _, n := range random.Perm(w.count - 1)[:groupTopics] {
			input := w.all[(a.topic+1+n)%w.count]
			a.inputs = append(a.inputs, input)
			a.assignment = append(a.assignment, kmsg.ConsumerMemberAssignmentTopic{Topic: topicName(input.topic), Partitions: allPartitions})
		}
	}
	if err := cmp.Or(w.each(w.all, w.attend), w.each(w.all, w.commitOffsetsAlone), w.each(w.all, w.begin)); err != nil {
		return err
	}
	w.origin = w.cluster.Now()
	for _, a := range w.all {
		a.commitAt = w.origin.Add(time.Duration(random.Int64N(int64(a.cycle))))
	}
	return nil
}

// each runs a step of some applications, and returns the first error.
func (w *transactional) each(list []*application, step func(*application) error) error {
	const parallel = 32
	failures, slots := make([]error, len(list)), make(chan struct{}, parallel)
	var steps sync.WaitGroup
	for i, a := range list {
		if w.serial {
			failures[i] = step(a)
			continue
		}
		slots <- struct{}{}
		steps.Go(func() {
			failures[i] = step(a)
			<-slots
		})
	}
	steps.Wait()
	return cmp.Or(failures...)
}

func (w *transactional) advance() error {
	now := w.cluster.Now()
	var committing, writing []*application
	for _, a := range w.all {
		switch {
		case a.sticks && now.Sub(w.origin) >= stuckFrom:
		case !now.Before(a.commitAt):
			committing = append(committing, a)
			a.commitAt = a.commitAt.Add(a.cycle * (1 + now.Sub(a.commitAt)/a.cycle))
		case !now.Before(a.next):
			writing = append(writing, a)
		}
	}
	return cmp.Or(w.each(committing, w.commitOffsets), w.each(committing, w.commit), w.each(committing, w.begin), w.each(writing, w.write))
}

// attend joins the application's group. Flink assigns its partitions itself.
func (w *transactional) attend(a *application) (err error) {
	if !a.flink {
		return w.join(&a.member)
	}
	a.coordinator, err = w.coordinator(ofGroups, a.group)
	return err
}

func (w *transactional) initProducer(a *application) (err error) {
	a.producer.TransactionalID = fmt.Sprintf("%s-00000000-0000-4000-8000-%012d-%d", a.group, a.topic, a.partitions[0]+1)
	if a.flink {
		a.producer.TransactionalID = fmt.Sprintf("%s-%d-%d", a.group, a.partitions[0], a.transactions)
	}
	if a.idCoordinator, err = w.coordinator(ofTransactions, a.producer.TransactionalID); err != nil {
		return err
	}
	return send(w.client, a.group, a.idCoordinator, a.producer.Init(a.timeout), a.producer.Apply)
}

func (w *transactional) begin(a *application) error {
	if a.flink || a.transactions == 0 {
		if err := w.initProducer(a); err != nil {
			return err
		}
	}
	a.transactions++
	if err := w.keepSession(a); err != nil {
		return err
	}
	req := a.producer.AddPartitions(topicName(a.topic), a.partitions...)
	if err := send(w.client, a.group, a.idCoordinator, req, a.producer.Apply); err != nil {
		return err
	}
	return w.write(a)
}

// keepSession sends an occasional heartbeat. A transactional offset commit does not count as one.
func (w *transactional) keepSession(a *application) error {
	const every = 100 // transactions, which take less than half the session timeout
	if a.flink || a.transactions%every != 0 {
		return nil
	}
	req := &kmsg.HeartbeatRequest{Version: 3, Group: a.group, Generation: a.generation, MemberID: a.member.id}
	return send(w.client, a.group, a.coordinator, req, func(r *kmsg.HeartbeatResponse) int16 { return r.ErrorCode })
}

// write appends two records to each partition.
func (w *transactional) write(a *application) error {
	record := commitlog.Record{TimestampMs: w.cluster.Now().UnixMilli(), Value: make([]byte, 8)}
	records := []commitlog.Record{record, record}
	for first := range min(brokers, len(a.partitions)) {
		var ofLeader []int32
		for i := first; i < len(a.partitions); i += brokers {
			ofLeader = append(ofLeader, a.partitions[i])
		}
		req := a.producer.Produce(records, topicName(a.topic), ofLeader...)
		if err := send(w.client, a.group, leader(a.topic, ofLeader[0]), req, a.producer.Apply); err != nil {
			return err
		}
	}
	a.end, a.next = a.end+int64(len(records)), w.cluster.Now().Add(tick)
	return nil
}

// commitOffsetsAlone commits all that is stable in the inputs, outside a transaction.
func (w *transactional) commitOffsetsAlone(a *application) error {
	req := &kmsg.OffsetCommitRequest{Version: 8, Group: a.group, Generation: a.generation, MemberID: a.member.id}
	for _, input := range a.inputs {
		topic := kmsg.OffsetCommitRequestTopic{Topic: topicName(input.topic)}
		for _, p := range allPartitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p, Offset: input.stable, LeaderEpoch: -1})
		}
		req.Topics = append(req.Topics, topic)
	}
	return send(w.client, a.group, a.coordinator, req, func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}

// commitOffsets commits all that is stable in the inputs. Kafka Streams does so in its transaction.
func (w *transactional) commitOffsets(a *application) error {
	switch {
	case len(a.inputs) == 0:
		return nil
	case a.flink:
		return w.commitOffsetsAlone(a)
	}
	within := &kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: a.producer.TransactionalID, Group: a.group, Generation: a.generation, MemberID: a.member.id}
	for _, input := range a.inputs {
		topic := kmsg.TxnOffsetCommitRequestTopic{Topic: topicName(input.topic)}
		for _, p := range allPartitions {
			topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{Partition: p, Offset: input.stable, LeaderEpoch: -1})
		}
		within.Topics = append(within.Topics, topic)
	}
	add := &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: a.producer.TransactionalID, Group: a.group}
	add.ProducerID, add.ProducerEpoch = a.producer.ID, a.producer.Epoch
	within.ProducerID, within.ProducerEpoch = a.producer.ID, a.producer.Epoch
	if err := send(w.client, a.group, a.idCoordinator, add, func(r *kmsg.AddOffsetsToTxnResponse) int16 { return r.ErrorCode }); err != nil {
		return err
	}
	return send(w.client, a.group, a.coordinator, within, func(r *kmsg.TxnOffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}

func (w *transactional) commit(a *application) error {
	a.end++ // the marker
	a.stable = a.end
	return send(w.client, a.group, a.idCoordinator, a.producer.End(true), a.producer.Apply)
}
