package lag

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/lag/cadence"
	"github.com/lso-exporter/lso-exporter/internal/lag/identity"
	"github.com/lso-exporter/lso-exporter/internal/lag/outage"
)

// This file finds the producers that Kafka cannot serve. Package outage keeps their clocks.

// writerRetention is how long the needs of an application are kept while they are available. It spans
// the time between a broker's failure and its removal from the metadata.
const writerRetention = 2 * time.Minute

// writer is what an application's transactions have needed during a broker fault.
type writer struct {
	// needs has the partitions of the application's coordinators, and its topics with outage.AnyPartition.
	// A whole topic counts, because with transaction version 2 a transaction never lists a partition
	// without a leader.
	needs map[outage.Key]bool
	// deadlines has this sweep's deadline of each transactional ID whose timeout leaves time to act.
	deadlines map[string]time.Time
	seen      time.Time
	// causes are the impairments of needs in this sweep.
	causes []*outage.Impairment
}

// beginOutages applies the availability of a sample, and stops the clocks of the applications that
// need an impaired partition. It precedes the topics, because their trackers learn.
func (t *Tracker) beginOutages(s *Sample) {
	if !s.Cluster.known {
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
		w.causes = t.impairments(slices.Collect(maps.Keys(w.needs))...)
		switch {
		case len(w.causes) > 0:
			w.seen = s.Ended
			t.outages.Stop(outage.Application(application))
		case s.Ended.Sub(w.seen) > writerRetention:
			delete(t.writers, application)
		}
	}
}

// impairments returns the impairments of those partitions that are not available.
func (t *Tracker) impairments(keys ...outage.Key) (found []*outage.Impairment) {
	for _, key := range keys {
		if i := t.outages.Impairment(key); i != nil {
			found = append(found, i)
		}
	}
	return found
}

// coordinatorOf returns the partition of an internal topic that stores a group or a transactional ID.
func (s *Sample) coordinatorOf(topic, name string) outage.Key {
	if partitions := s.Availability.Coordinators[topic]; partitions > 0 {
		return outage.Key{Topic: topic, Partition: CoordinatorPartition(name, partitions)}
	}
	return anyPartitionOf(topic)
}

func anyPartitionOf(topic string) outage.Key {
	return outage.Key{Topic: topic, Partition: outage.AnyPartition}
}

// noteHolders notes the transactions that were open when their partitions were last read. Their
// leaders or coordinators may no longer respond.
func (t *Tracker) noteHolders(s *Sample) {
	for name, topic := range t.topics {
		for i := range topic.partitions {
			p := &topic.partitions[i]
			if h := p.holder; h != nil && h.open {
				t.noteWrite(s, h.id, outage.Key{Topic: name, Partition: p.number}).setDeadline(h.id, h.deadline, h.timeout)
			}
		}
	}
}

// noteTransactions notes the partitions of described transactions.
func (t *Tracker) noteTransactions(s *Sample, described []Transaction) {
	for i := range described {
		d := &described[i]
		if !t.settings.TellsTransaction(d.ID) {
			continue
		}
		for _, topic := range d.Topics {
			for _, number := range topic.Partitions {
				w := t.noteWrite(s, d.ID, outage.Key{Topic: topic.Topic, Partition: number})
				if d.State == Ongoing && d.Start.known {
					w.setDeadline(d.ID, d.Start.value.Add(d.Timeout), d.Timeout)
				}
			}
		}
	}
}

// noteWrite notes that a producer writes to a partition, and returns its application. Its transactions
// cannot end well without that partition and their coordinator, so it waits for both.
func (t *Tracker) noteWrite(s *Sample, id string, partition outage.Key) *writer {
	application := identity.Of(t.applicationOf(id), id)
	w := t.writers[application]
	if w == nil {
		w = &writer{needs: make(map[outage.Key]bool), deadlines: make(map[string]time.Time)}
		t.writers[application] = w
	}
	w.seen = s.Ended
	w.needs[neededFor(partition)] = true
	if t.outages.Unreachable() {
		t.outages.Wait(outage.Application(application))
		return w
	}
	coordinator := s.coordinatorOf(outage.TransactionTopic, id)
	w.needs[coordinator] = true
	for _, cause := range t.impairments(partition, coordinator) {
		if cause.Availability.Proven() {
			t.outages.Wait(outage.Application(application), cause)
		}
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
	if _, inTime := cadence.AtRisk(timeout, 0); inTime && timeout != twoPhaseTimeout && !deadline.IsZero() {
		w.deadlines[id] = deadline
	}
}

// findWaitingProducers finds the unserved producers whose transactions stall or fail. Other producers
// may simply avoid the impaired partitions of their topics.
func (t *Tracker) findWaitingProducers(view *View) {
	if len(t.outages.Impaired()) > 0 {
		for i := range view.Topics {
			for j := range view.Topics[i].Partitions {
				t.observeStalledProducer(view.Topics[i].Name, &view.Topics[i].Partitions[j])
			}
		}
	}
	for e := range view.EndedTransactions {
		if w := t.writers[identity.Of(e.Application, e.ID)]; w != nil && len(w.causes) > 0 && e.Result != Committed {
			t.outages.Wait(outage.Application(identity.Of(e.Application, e.ID)), w.causes...)
		}
	}
	for application, w := range t.writers {
		for _, deadline := range w.deadlines {
			t.outages.AddDeadline(application, deadline)
		}
		clear(w.deadlines)
	}
}

// observeStalledProducer applies the transaction that holds a partition, if any.
func (t *Tracker) observeStalledProducer(topic string, p *PartitionView) {
	if p.StalledFor == 0 || (p.Blocker != nil && p.Blocker.Verdict.NeedsRepair()) {
		return // no broker's return ends a hang
	}
	producer := p.producer(topic)
	causes := t.impairments(neededFor(outage.Key{Topic: topic, Partition: p.Number}), anyPartitionOf(outage.TransactionTopic))
	if w := t.writers[p.HolderName()]; w != nil && producer == outage.Application(p.HolderName()) {
		causes = w.causes
	}
	if len(causes) == 0 {
		return
	}
	t.outages.Stop(producer)
	if p.Held(unusualAge) {
		t.outages.Wait(producer, causes...)
	}
}

// producer returns the subject whose clock applies to the transaction that holds a partition of a topic.
func (p *PartitionView) producer(topic string) outage.Subject {
	if p.Blocker == nil || p.Blocker.TransactionalID == "" {
		return outage.Unidentified(topic)
	}
	return outage.Application(p.HolderName())
}
