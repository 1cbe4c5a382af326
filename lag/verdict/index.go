package verdict

import "github.com/lso-exporter/lso-exporter/lag"

// transactionIndex finds a sweep's transactions in constant time.
type transactionIndex struct {
	*lag.Transactions
	byProducer map[lag.ProducerID]*lag.Transaction
	decided    map[lag.TopicPartition][]*lag.Transaction // by the partitions that lack their marker
	oldest     map[lag.TopicPartition]*lag.Transaction   // nil until oldestOngoing needs the index
}

// indexOf returns the index of some transactions, or nil for nil.
func indexOf(all *lag.Transactions) *transactionIndex {
	if all == nil {
		return nil
	}
	index := &transactionIndex{
		Transactions: all,
		byProducer:   make(map[lag.ProducerID]*lag.Transaction, len(all.Found)),
		decided:      make(map[lag.TopicPartition][]*lag.Transaction),
	}
	for i := range all.Found {
		t := &all.Found[i]
		if authority(t) > authority(index.byProducer[t.Producer]) {
			index.byProducer[t.Producer] = t
		}
		if t.Undescribed != lag.ReasonNone || !t.State.Preparing() {
			continue
		}
		for key := range t.Partitions {
			index.decided[key] = append(index.decided[key], t)
		}
	}
	return index
}

// oldestOngoing returns the oldest ongoing transaction that includes a partition, or nil.
func (index *transactionIndex) oldestOngoing(partition lag.TopicPartition) *lag.Transaction {
	if index.oldest != nil {
		return index.oldest[partition]
	}
	index.oldest = make(map[lag.TopicPartition]*lag.Transaction)
	for _, t := range index.byProducer {
		if t.State != lag.Ongoing || !t.Start.IsKnown() {
			continue
		}
		for key := range t.Partitions {
			if other := index.oldest[key]; other == nil || t.StartedBefore(other) {
				index.oldest[key] = t
			}
		}
	}
	return index.oldest[partition]
}

// authority ranks the listings of one producer ID. A former coordinator may still list the ID, so a
// described transaction takes precedence, and among described transactions the listing from the
// current coordinator.
func authority(t *lag.Transaction) int {
	switch {
	case t == nil:
		return 0
	case t.Undescribed != lag.ReasonNone:
		return 1
	case t.Displaced:
		return 2
	}
	return 3
}
