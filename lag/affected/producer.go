package affected

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag/producer"
)

// This file finds the producers that Kafka cannot serve.
//
// A producer depends on its partition of __transaction_state, and on every partition of the topics that it
// has written to in the last five minutes. It waits if its transaction includes the partition, stalls or
// aborts.
//
// A producer pages despite a fault if its need is not seen. Its recent writes show only with the Read ACL, and a
// consumer's sidecar sees no fault of a topic that it does not watch.

// deliveryTimeout is the default of delivery.timeout.ms. A producer that cannot reach a partition
// does not give up its transaction sooner, unless the transaction times out.
const deliveryTimeout = 2 * time.Minute

// writer is what an application's transactions have used during a broker fault.
type writer struct {
	// uses has when a transaction last used a coordinator, an impaired partition, or a topic with
	// outage.AnyPartition. A whole topic is a guess, which is needed because with transaction version 2 a
	// transaction never lists a partition without a leader.
	uses map[outage.Key]time.Time
	// deadlines has this sweep's deadline of each transactional ID whose timeout leaves time to act.
	deadlines map[string]time.Time
	// starts has the start of each transactional ID's last open transaction, within deliveryTimeout.
	starts map[string]time.Time
	// seen is the last sweep with a transaction, and committedAfter a time just before its last commit.
	seen, committedAfter time.Time
	// failed means that a transaction has stalled or was aborted for the present causes. It stays set,
	// because a client that has given up leaves no further evidence.
	failed bool

	// needs are the impairments of uses in this sweep, and causes those that no commit refutes.
	needs  []outage.Need
	causes []*outage.Impairment
}

// stopWriters applies the availability of a sample, and stops the clocks of the applications that
// need an impaired partition.
func (t *Tracker) stopWriters(s *lag.Sample) {
	if !s.Cluster.IsKnown() {
		t.outages.BeginUnreachable(s.Ended)
		t.noteHolders(s)
		return
	}
	t.outages.Begin(s.Ended, &s.Availability)
	if s.Availability.Troubled() {
		t.noteHolders(s)
		t.noteTransactions(s, s.Unfinished)
		t.noteTransactions(s, s.RecentWriters)
		if s.Transactions != nil {
			t.noteTransactions(s, s.Transactions.Found)
		}
	}
	for application, w := range t.writers {
		t.stopWriter(application, w, s.Ended)
	}
	t.writerIndex = indexWriters(t.writers)
}

// writerIndex finds the applications with needs that may belong to a group. A broker's outage affects nearly
// all groups and applications, so no group is compared with every application.
type writerIndex struct {
	byName identity.Index[string]
	// byCoordinator has the applications that commit offsets to a partition of __consumer_offsets.
	byCoordinator map[outage.Key][]string
}

func indexWriters(writers map[string]*writer) writerIndex {
	index := writerIndex{byCoordinator: make(map[outage.Key][]string)}
	for application, w := range writers {
		if len(w.needs) == 0 {
			continue
		}
		index.byName.Add(application, application)
		for key := range w.uses {
			if key.Topic == outage.OffsetsTopic {
				index.byCoordinator[key] = append(index.byCoordinator[key], application)
			}
		}
	}
	return index
}

// stopWriter applies an application's needs to its clock, or forgets the application. It is kept through
// a failover, and during a fault for as long as a group without members is awaited.
func (t *Tracker) stopWriter(application string, w *writer, now time.Time) {
	if own, known := t.groups.Status(application); known {
		w.committedAfter = lag.Later(w.committedAfter, own.CommittedAfter)
	}
	maps.DeleteFunc(w.starts, func(_ string, start time.Time) bool { return now.Sub(start) > deliveryTimeout })
	w.needs = nil
	for key, used := range w.uses {
		for _, cause := range t.outages.Causes(key) {
			movedOn := w.committedAfter.After(used)
			w.needs = append(w.needs, outage.Need{Impairment: cause, Guessed: key.Partition == outage.AnyPartition || movedOn})
		}
	}
	retention := failover
	if len(w.needs) > 0 {
		retention = t.settings.Policy.GroupSeen
	}
	if now.Sub(w.seen) > retention {
		delete(t.writers, application)
		return
	}
	w.causes = t.outages.Depend(outage.Application(application), w.needs, w.committedAfter)
	w.failed = w.failed && len(w.causes) > 0
}

// coordinatorOf returns the partition of an internal topic that stores a group or a transactional ID.
func coordinatorOf(s *lag.Sample, topic, name string) outage.Key {
	if partitions := s.Availability.Coordinators[topic]; partitions > 0 {
		return outage.Key{Topic: topic, Partition: lag.CoordinatorPartition(name, partitions)}
	}
	return anyPartitionOf(topic)
}

func anyPartitionOf(topic string) outage.Key {
	return outage.Key{Topic: topic, Partition: outage.AnyPartition}
}

// noteHolders notes the transactions that were open when their partitions were last read. Their
// leaders or coordinators may no longer respond.
func (t *Tracker) noteHolders(s *lag.Sample) {
	for open := range t.producers.OpenTransactions {
		t.noteWrite(s, open.ID, open.Partition, open.Seen).setDeadline(open.ID, open.Deadline, open.Timeout)
	}
}

// noteTransactions notes the partitions of described transactions.
func (t *Tracker) noteTransactions(s *lag.Sample, described []lag.Transaction) {
	for i := range described {
		d := &described[i]
		if !t.settings.TellsTransaction(d.ID) {
			continue
		}
		for _, topic := range d.Topics {
			for _, number := range topic.Partitions {
				w := t.noteWrite(s, d.ID, outage.Key{Topic: topic.Topic, Partition: number}, s.Ended)
				w.noteCommit(d)
				if d.State == lag.Ongoing && d.Start.IsKnown() {
					w.setDeadline(d.ID, d.Start.OrZero().Add(d.Timeout), d.Timeout)
				}
			}
		}
	}
}

// noteCommit notes what a described transaction shows about commits. An application that always has a
// transaction open shows no commit, but a transaction that ended promptly has not waited for Kafka either.
func (w *writer) noteCommit(d *lag.Transaction) {
	start, known := d.Start.Get()
	switch previous := w.starts[d.ID]; {
	case !known:
	case d.State == lag.CompleteCommit:
		w.committedAfter = lag.Later(w.committedAfter, start)
	case d.State == lag.Ongoing && start.After(previous):
		w.starts[d.ID] = start
		if start.Sub(previous) < min(d.Timeout, deliveryTimeout) {
			w.committedAfter = lag.Later(w.committedAfter, previous)
		}
	}
}

// noteWrite notes that a producer wrote to a partition at some time, and returns its application. Its
// transactions cannot end well without that partition and their coordinator.
func (t *Tracker) noteWrite(s *lag.Sample, id string, partition outage.Key, at time.Time) *writer {
	application := identity.Of(t.producers.ApplicationOf(id), id)
	w := t.writers[application]
	if w == nil {
		w = &writer{uses: make(map[outage.Key]time.Time), deadlines: make(map[string]time.Time), starts: make(map[string]time.Time)}
		t.writers[application] = w
	}
	w.seen = s.Ended
	use := func(key outage.Key) { w.uses[key] = lag.Later(w.uses[key], at) }
	use(neededFor(partition))
	if t.outages.Unreachable() {
		t.outages.Wait(outage.Application(application))
		return w
	}
	use(coordinatorOf(s, outage.TransactionTopic, id))
	if t.outages.Impairment(partition) != nil {
		use(partition)
	}
	return w
}

// neededFor returns what a producer needs that writes to a partition. Its offsets go to only one partition.
func neededFor(partition outage.Key) outage.Key {
	if partition.Topic == outage.OffsetsTopic {
		return partition
	}
	return anyPartitionOf(partition.Topic)
}

func (w *writer) setDeadline(id string, deadline time.Time, timeout time.Duration) {
	if deadline.IsZero() || timeout == lag.TwoPhaseTimeout {
		return // no timeout is known to end the transaction
	}
	if _, timeToAct := cadence.AtRisk(timeout, 0); timeToAct {
		w.deadlines[id] = deadline
	}
}

// findWaitingProducers finds the producers that certainly need an impaired partition, or whose
// transactions stall or fail. Other producers may simply avoid the impaired partitions of their topics.
func (t *Tracker) findWaitingProducers(view *lag.View) {
	if len(t.outages.Impaired()) > 0 {
		for topic, p := range view.AllPartitions {
			t.observeStalledProducer(topic.Name, p)
		}
	}
	for e := range view.EndedTransactions {
		switch w := t.writers[identity.Of(e.Application, e.ID)]; {
		case w == nil:
		case e.Result == lag.Committed:
			w.committedAfter = lag.Later(w.committedAfter, view.Started.Add(-view.Period))
		case len(w.causes) > 0:
			w.failed = true
		}
	}
	for application, w := range t.writers {
		for _, n := range w.needs {
			failedOnIt := w.failed && slices.Contains(w.causes, n.Impairment)
			if n.Certain() || failedOnIt {
				t.outages.Wait(outage.Application(application), n.Impairment)
			}
		}
		for _, deadline := range w.deadlines {
			t.outages.AddDeadline(application, deadline)
		}
		clear(w.deadlines)
	}
}

// observeStalledProducer applies the transaction that holds a partition, if any.
func (t *Tracker) observeStalledProducer(topic string, p *lag.PartitionView) {
	if p.StalledFor == 0 {
		return
	}
	if p.Blocker != nil && p.Blocker.Verdict.NeedsRepair() {
		return // no broker's return ends a hang
	}
	subject := producerOf(p, topic)
	if w := t.writers[p.HolderName()]; w != nil && subject == outage.Application(p.HolderName()) {
		if len(w.causes) > 0 && p.Held(producer.UnusualAge) {
			w.failed = true
		}
		return
	}
	var needs []outage.Need
	for _, cause := range t.outages.Causes(neededFor(outage.Key{Topic: topic, Partition: p.Number}), anyPartitionOf(outage.TransactionTopic)) {
		needs = append(needs, outage.Need{Impairment: cause, Guessed: true})
	}
	causes := t.outages.Depend(subject, needs, time.Time{})
	if p.Held(producer.UnusualAge) {
		t.outages.Wait(subject, causes...)
	}
}

// producerOf returns the subject whose clock applies to the transaction that holds a partition of a topic.
func producerOf(p *lag.PartitionView, topic string) outage.Subject {
	if p.Blocker == nil || p.Blocker.TransactionalID == "" {
		return outage.Unidentified(topic)
	}
	return outage.Application(p.HolderName())
}
