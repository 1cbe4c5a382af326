package outcomes

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/internal/rawclient"
)

// transactionTimeout is the maximum that brokers allow by default.
const transactionTimeout = 15 * time.Minute

// producer is the oracle: the client's own record of what it wrote and decided.
type producer struct {
	rawclient.Producer
	current *transaction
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
	if w.Protocol2 {
		return // Produce adds the partition
	}
	w.must(w.exchange(coordinator, w.AddPartitions(topic, 0)))
}

// exchange sends one of the producer's requests, and applies the response.
func (w *world) exchange(broker kafka.BrokerID, req kmsg.Request) error {
	return kerr.ErrorForCode(w.Apply(w.send(broker, req)))
}

// produce writes one record. Its timestamp is off by up to half an hour.
func (w *world) produce(topic string, owner *transaction) {
	w.produceAt(topic, owner, w.sim.Now().Add(time.Duration(w.random.IntN(60)-30)*time.Minute))
}

func (w *world) produceAt(topic string, owner *transaction, at time.Time) {
	w.note("produce to %s, epoch %d, added %t, decided %q", topic, w.Epoch, owner.addedTarget, owner.outcome)
	w.must(w.exchange(w.leader(topic), w.Produce(rawclient.Records(1, at), topic, 0)))
	if topic == target {
		w.open = append(w.open, owner)
	}
}

func (w *world) commit() { w.end(lag.OutcomeCommitted) }
func (w *world) abort()  { w.end(lag.OutcomeAborted) }

func (w *world) end(outcome lag.Outcome) {
	w.note("%s", outcome)
	w.must(w.exchange(coordinator, w.End(outcome == lag.OutcomeCommitted)))
	w.finish(outcome)
}

// restart initializes the ID again, which aborts the current transaction.
func (w *world) restart() {
	w.note("restart")
	for range 10 {
		err := w.exchange(coordinator, w.Init(transactionTimeout))
		w.finish(lag.OutcomeAborted)
		if err == nil {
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
		w.Protocol2 = w.Protocol2 != (!w.oldBroker && w.oneIn(3)) // another client library
	case n == 10:
		w.bounce(coordinator)
	case n == 11:
		w.note("idle")
		w.sim.Advance(40 * time.Second)
	case w.Protocol2:
		w.abort() // without a transaction, this only bumps the epoch
	case n == 12:
		w.lateWrite()
	case len(w.open) == 0: // a client that does not add the partition
		w.write(elsewhere)
		w.produce(target, w.current)
		w.endAtRandom()
	}
}
