package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// verdictRank orders verdicts, the worst first.
var verdictRank = map[lag.Verdict]int{
	lag.Hanging: 0, lag.Ownerless: 1, lag.Overdue: 2, lag.Unknown: 3, lag.Completing: 4, lag.OngoingTransaction: 5,
}

// transactionKey is equal for partitions that the same transaction holds.
type transactionKey struct {
	verdict     lag.Verdict
	reason      lag.Reason
	id          string
	producer    lag.ProducerID // −1: not known
	state       lag.TransactionState
	coordinator lag.BrokerID
	outcome     lag.Outcome
	merged      bool
}

// transactions fills in the blocking transactions.
func (r *reporter) transactions() {
	indexes := make(map[transactionKey]int)
	list := r.report.Transactions
	r.lostMarkers = make(map[string]string)
	for i := range r.view.Topics {
		topic := &r.view.Topics[i]
		if topic.Leftover {
			continue
		}
		for j := range topic.Partitions {
			for _, p := range r.withHangs(r.withBlocker(topic.Name, &topic.Partitions[j])) {
				r.noteLostMarker(topic.Name, p)
				if !r.worthListing(topic.Name, p) {
					continue
				}
				key := keyOf(p.Blocker, r.evidence[p.Blocker])
				at, known := indexes[key]
				if !known {
					at = len(list)
					indexes[key] = at
					list = append(list, newTransaction(p.Blocker))
				}
				r.addPartition(&list[at], topic.Name, p)
			}
		}
	}
	slices.SortStableFunc(list, func(a, b Transaction) int {
		return cmp.Or(cmp.Compare(verdictRank[a.Verdict], verdictRank[b.Verdict]), cmp.Compare(b.urgency, a.urgency),
			byDeadline(a.Deadline, b.Deadline), cmp.Compare(b.AgeSeconds, a.AgeSeconds))
	})
	r.report.Transactions = list
	hangs := slices.DeleteFunc(slices.Clone(list), func(t Transaction) bool { return !t.Verdict.NeedsRepair() })
	if r.hangs = len(hangs); r.hangs > 1 {
		r.repairAll = r.repairCommand(hangs...)
	}
	for i := range list {
		r.explain(&list[i])
	}
}

// noteLostMarker adds a partition's blocker to lostMarkers. A restart endangers it even if it is not selected.
func (r *reporter) noteLostMarker(topic string, p *lag.PartitionView) {
	if id := p.Blocker.TransactionalID; id != "" && r.lostMarker(p.Blocker) {
		transaction := fmt.Sprintf("the transaction %s on %s-%d", name(id), name(topic), p.Number)
		r.lostMarkers[id], r.lostMarkers[cmp.Or(identity.Of(p.Application, id), id)] = transaction, transaction
	}
}

// worthListing reports whether a partition is selected and is, or may be, held for too long.
func (r *reporter) worthListing(topic string, p *lag.PartitionView) bool {
	if !r.selectsBlocked(topic, p) {
		return false
	}
	unexamined := r.evidence[p.Blocker].Reason == lag.OutcomeStoppedEarly
	mayHang := p.Blocker.Verdict == lag.Unknown || unexamined || r.lostMarker(p.Blocker)
	return mayHang || r.stallConfirmed(topic, p.Number)
}

// selectsBlocked reports whether a blocked partition is selected.
func (r *reporter) selectsBlocked(topic string, p *lag.PartitionView) bool {
	ofProducer := r.namesHolder(p) || r.ofSelectedGroup(p.Blocker.TransactionalID)
	return r.selected.HasWholeTopic(topic) || ofProducer || r.reads(topic, p.Number) || r.storesSelectedOffsets(topic, p.Number)
}

// keyOf returns the key that groups partitions by transaction.
func keyOf(b *lag.Blocker, e lag.Evidence) transactionKey {
	key := transactionKey{b.Verdict, b.Reason, b.TransactionalID, -1, b.State, b.Coordinator, lag.OutcomeUnknown, merged(b, e)}
	if b.Verdict.NeedsRepair() || b.Reason == lag.ReasonAPIMissing || e.Committed {
		key.outcome = e.Outcome()
	}
	if p, known := b.Producer.Get(); known {
		key.producer = p.ID
	}
	return key
}

// byDeadline orders transactions by their deadlines. A transaction without a deadline comes last.
func byDeadline(a, b *time.Time) int {
	switch {
	case a != nil && b != nil:
		return a.Compare(*b)
	case a != nil:
		return -1
	case b != nil:
		return 1
	}
	return 0
}
