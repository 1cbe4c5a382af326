package lag

// WantedConfirmation requests a leader check for a partition that is about to become
// Hanging or Ownerless. Lookup.Confirmed is its result.
type WantedConfirmation struct {
	Topic     string
	Partition int32

	// TransactionalID selects the coordinator to check. It is empty for Ownerless, which
	// depends on all coordinators.
	TransactionalID string
}

// WantProducers reports whether the producers of a stalled partition should be described again.
// That is needless while its coordinator explains the stall as an ordinary transaction.
func (t *Tracker) WantProducers(topic string, partition int32) bool {
	m := t.topics[topic].partition(partition)
	return m == nil || !m.ordinary
}

// WantConfirmations returns the partitions whose verdict the sample proves if the
// brokers confirm the leaders. It changes nothing.
func (t *Tracker) WantConfirmations(s *Sample) []WantedConfirmation {
	var wants []WantedConfirmation
	transactions := indexOf(s.Transactions)
	for i := range s.Topics {
		topic := &s.Topics[i]
		tracked := t.topics[topic.Name]
		if tracked == nil || Recreated(tracked.id, topic.ID) {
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
			want := WantedConfirmation{Topic: topic.Name, Partition: p.Number}
			if f.transaction != nil {
				want.TransactionalID = f.transaction.ID
			}
			wants = append(wants, want)
		}
	}
	return wants
}
