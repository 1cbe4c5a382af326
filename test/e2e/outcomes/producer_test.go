package outcomes

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// producer is the oracle: the client's own record of what it wrote and decided.
type producer struct {
	id        int64
	epoch     int16
	sequences map[string]int32
	current   *transaction
	// open has the transaction of each record in the target that has no marker.
	open []*transaction
}

type transaction struct {
	outcome     lag.Outcome // empty while it is live
	addedTarget bool
}

// truth returns the outcome that all open records share, or unknown.
func (p *producer) truth() lag.Outcome {
	for _, t := range p.open {
		if t.outcome == "" || t.outcome != p.open[0].outcome {
			return lag.OutcomeUnknown
		}
	}
	return p.open[0].outcome
}

// merged reports whether all open records are decided, but not all in the same way.
func (p *producer) merged() bool {
	return p.truth() == lag.OutcomeUnknown && !slices.ContainsFunc(p.open, func(t *transaction) bool { return t.outcome == "" })
}

// write adds a record to the current transaction, starting one if necessary.
func (w *world) write(topic string) {
	w.add(topic)
	w.produce(topic, w.current)
}

func (w *world) add(topic string) {
	if w.current == nil {
		w.current = &transaction{}
	}
	w.current.addedTarget = w.current.addedTarget || topic == target
	if w.version2 {
		return // Produce adds the partition
	}
	resp := w.send(coordinator, &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: transactionalID, ProducerID: w.id, ProducerEpoch: w.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}}})
	w.must(kerr.ErrorForCode(resp.(*kmsg.AddPartitionsToTxnResponse).Topics[0].Partitions[0].ErrorCode))
}

// produce writes one record. Its timestamp is off by up to half an hour.
func (w *world) produce(topic string, owner *transaction) {
	w.produceAt(topic, owner, w.sim.Now().Add(time.Duration(w.random.IntN(60)-30)*time.Minute))
}

func (w *world) produceAt(topic string, owner *transaction, at time.Time) {
	w.note("produce to %s, epoch %d, added %t, decided %q", topic, w.epoch, owner.addedTarget, owner.outcome)
	batch := commitlog.Build(commitlog.Producing{
		Producer: kafka.Producer{ID: kafka.ProducerID(w.id), Epoch: kafka.ProducerEpoch(w.epoch)}, BaseSequence: w.sequences[topic], Transactional: true,
	}, []commitlog.Record{{TimestampMs: at.UnixMilli(), Value: []byte("v")}})
	req := &kmsg.ProduceRequest{Version: 11, TransactionID: new(transactionalID), Acks: -1, TimeoutMillis: 10_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Raw}}}}}
	if w.version2 {
		req.Version = 12
	}
	w.must(kerr.ErrorForCode(w.send(w.leader(topic), req).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode))
	w.sequences[topic]++
	if topic == target {
		w.open = append(w.open, owner)
	}
}

func (w *world) commit() { w.end(lag.OutcomeCommitted) }
func (w *world) abort()  { w.end(lag.OutcomeAborted) }

func (w *world) end(outcome lag.Outcome) {
	w.note("%s", outcome)
	req := &kmsg.EndTxnRequest{Version: 4, TransactionalID: transactionalID, ProducerID: w.id, ProducerEpoch: w.epoch, Commit: outcome == lag.OutcomeCommitted}
	if w.version2 {
		req.Version = 5
	}
	resp := w.send(coordinator, req).(*kmsg.EndTxnResponse)
	w.must(kerr.ErrorForCode(resp.ErrorCode))
	if w.version2 {
		w.epoch, w.sequences = resp.ProducerEpoch, map[string]int32{}
	}
	w.finish(outcome)
}

// restart initializes the ID again, which aborts the current transaction.
func (w *world) restart() {
	w.note("restart")
	for range 10 {
		resp := w.send(coordinator, &kmsg.InitProducerIDRequest{Version: 4, TransactionalID: new(transactionalID),
			TransactionTimeoutMillis: 900_000, ProducerID: -1, ProducerEpoch: -1}).(*kmsg.InitProducerIDResponse)
		w.finish(lag.OutcomeAborted)
		if resp.ErrorCode == 0 {
			w.id, w.epoch, w.sequences = resp.ProducerID, resp.ProducerEpoch, map[string]int32{}
			return
		}
	}
	w.t.Fatal("InitProducerId keeps failing")
}

func (w *world) finish(outcome lag.Outcome) {
	w.settle()
	if w.current == nil {
		return
	}
	if w.current.addedTarget {
		w.open = nil
	}
	w.current.outcome, w.current = outcome, nil
}

// lateWrite delivers a record after its transaction was aborted.
func (w *world) lateWrite() {
	w.add(target)
	aborted := w.current
	w.abort()
	w.produce(target, aborted)
}

func (w *world) endAtRandom() { []func(){w.commit, w.commit, w.abort, w.restart}[w.random.IntN(4)]() }

// step runs one random event between transactions.
func (w *world) step() {
	switch n := w.random.IntN(14); {
	case n < 3:
		w.write(target)
		w.endAtRandom()
	case n < 6:
		w.write(elsewhere)
		w.endAtRandom()
	case n < 9:
		w.write(elsewhere)
		w.write(target)
		w.leaderless(w.endAtRandom)
	case n == 9:
		w.restart()
		w.version2 = w.version2 != (!w.oldBroker && w.oneIn(3)) // another client library
	case n == 10:
		w.bounce(coordinator)
	case n == 11:
		w.note("idle")
		w.sim.Advance(40 * time.Second)
	case w.version2:
		w.abort() // without a transaction, this only bumps the epoch
	case n == 12:
		w.lateWrite()
	case len(w.open) == 0: // a client that does not add the partition
		w.write(elsewhere)
		w.produce(target, w.current)
		w.endAtRandom()
	}
}
