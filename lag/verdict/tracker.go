// Package verdict finds the transaction that holds a partition's last stable offset, and its verdict.
// finding.go has the table of verdicts for one sweep, and blocker.go the proof that takes two sweeps.
package verdict

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/table"
)

// Tracker follows the blockers of all partitions. The zero value is ready.
type Tracker struct {
	topics table.Table[struct{}, partition]
}

// partition is the state of one partition.
type partition struct {
	blocker *blockerTracker // nil while no transaction was found to hold the partition
}

// Observe sets the Blocker of the view's partitions, whose stalls must be timed.
func (t *Tracker) Observe(view *lag.View, s *lag.Sample) {
	t.topics.Follow(s)
	e := evidence{transactions: indexOf(s.Transactions), brokers: s.Cluster.OrZero().Brokers, sweep: t.topics.Sweep()}
	for i := range view.Topics {
		topic, tracked := &view.Topics[i], t.topics.Topic(view.Topics[i].Name)
		for j := range topic.Partitions {
			e.topic, e.partition = topic.Name, &s.Topics[i].Partitions[j]
			tracked.Partitions[j].classifyBlocker(&topic.Partitions[j], e)
		}
	}
}

// LookedUp reports whether the transaction that holds a partition was looked up, in any sweep.
func (t *Tracker) LookedUp(topic string, number int32) bool {
	m := t.topics.Topic(topic).Partition(number)
	return m != nil && m.blocker != nil
}

// WantConfirmations returns the partitions whose verdict the next sample proves if the
// brokers confirm the leaders. It changes nothing.
func (t *Tracker) WantConfirmations(s *lag.Sample) (wants []lag.WantedConfirmation) {
	e := evidence{transactions: indexOf(s.Transactions), brokers: s.Cluster.OrZero().Brokers, sweep: t.topics.Sweep() + 1}
	for i := range s.Topics {
		topic, tracked := &s.Topics[i], t.topics.Continued(&s.Topics[i])
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			m := tracked.Partition(p.Number)
			if p.Lookup == nil || m == nil || m.blocker == nil {
				continue
			}
			var below bool
			e.topic, e.partition = topic.Name, p
			if e.lso, e.logStart, below = p.LookedUpAt(); !below {
				continue
			}
			f := e.find()
			sameBlocker := f.producer != nil && m.blocker.isOf(*f.producer)
			if !sameBlocker || !m.blocker.completes(f, e) {
				continue
			}
			want := lag.WantedConfirmation{Topic: topic.Name, Partition: p.Number}
			if f.transaction != nil {
				want.TransactionalID = f.transaction.ID
			}
			wants = append(wants, want)
		}
	}
	return wants
}
