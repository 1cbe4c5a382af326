package tracker

import "github.com/lso-exporter/lso-exporter/lag"

// WantProducers reports whether the producers of a stalled partition should be described again.
// That is needless while its coordinator explains the stall as an ordinary transaction.
func (t *Tracker) WantProducers(topic string, partition int32) bool {
	m := t.topics[topic].partition(partition)
	return m == nil || !m.ordinary
}

// WantConfirmations returns the partitions whose verdict the sample proves if the
// brokers confirm the leaders. It changes nothing.
func (t *Tracker) WantConfirmations(s *lag.Sample) []lag.WantedConfirmation {
	var wants []lag.WantedConfirmation
	transactions := indexOf(s.Transactions)
	for i := range s.Topics {
		topic := &s.Topics[i]
		tracked := t.topics[topic.Name]
		if tracked == nil || lag.Recreated(tracked.id, topic.ID) {
			continue
		}
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			if p.Lookup == nil {
				continue
			}
			m := tracked.partition(p.Number)
			if m == nil || m.blocker == nil {
				continue
			}
			e := evidence{topic: topic.Name, partition: p, transactions: transactions, brokers: s.Cluster.OrZero().Brokers, sweep: t.sweeps + 1}
			var below bool
			e.lso, e.logStart, below = p.LookedUpAt()
			if !below {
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
