package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// This file decides which blocking transactions a report lists, and in which order.

// transactions drafts the blocking transactions, with their advice.
func (r *reporter) transactions() {
	r.draftTransactions()
	slices.SortStableFunc(r.drafts, worstFirst)
	var hangs []Transaction
	for _, t := range r.drafts {
		if t.Verdict.NeedsRepair() {
			hangs = append(hangs, t.Transaction)
		}
	}
	r.hangs = len(hangs)
	if r.hangs > 1 {
		r.repairAll = r.repairCommand(hangs...)
	}
	for _, t := range r.drafts {
		r.explain(t)
	}
}

// finishedTransactions returns the drafts without their working state. It is never nil, so the JSON has a list.
func (r *reporter) finishedTransactions() []Transaction {
	list := make([]Transaction, len(r.drafts))
	for i, t := range r.drafts {
		list[i] = t.Transaction
	}
	return list
}

// draftTransactions groups the blocked partitions by transaction.
func (r *reporter) draftTransactions() {
	byKey := make(map[transactionKey]*transactionDraft)
	r.lostMarkers = make(map[string]string)
	for i := range r.view.Topics {
		topic := &r.view.Topics[i]
		if topic.Leftover {
			continue
		}
		for j := range topic.Partitions {
			for _, p := range r.withHangs(r.withBlocker(topic.Name, &topic.Partitions[j])) {
				r.noteLostMarker(topic.Name, p)
				if !r.selectsBlocked(topic.Name, p) || !r.worthListing(topic.Name, p) {
					continue
				}
				key := keyOf(p.Blocker, r.evidence[p.Blocker])
				if byKey[key] == nil {
					byKey[key] = &transactionDraft{Transaction: newTransaction(p.Blocker)}
					r.drafts = append(r.drafts, byKey[key])
				}
				r.addPartition(byKey[key], topic.Name, p)
			}
		}
	}
}

// withBlocker returns a partition for the list of transactions, or nil if nothing
// holds it. A stall without a lookup gets an unknown blocker.
func (r *reporter) withBlocker(topic string, p *lag.PartitionView) *lag.PartitionView {
	if !p.Below {
		return nil
	}
	if p.Blocker != nil {
		return p
	}
	commandWithoutLookups := !r.Unending && slices.Contains(r.view.Coverage.Disabled, "transactions")
	mayBeStalled := r.sweeps == 1 || p.StalledFor > 0 // one sweep cannot show that the LSO moves
	suspect := commandWithoutLookups && mayBeStalled
	if !suspect && !r.stallConfirmed(topic, p.Number) {
		return nil
	}
	stalled := *p
	stalled.Blocker = &lag.Blocker{
		Verdict: lag.Unknown, Reason: lag.ReasonNone, Coordinator: lag.NoBroker, Age: p.StalledFor, AgeSource: lag.AgeByObservation,
	}
	return &stalled
}

// noteLostMarker adds a partition's blocker to lostMarkers. A restart endangers it even if it is not selected.
func (r *reporter) noteLostMarker(topic string, p *lag.PartitionView) {
	id := p.Blocker.TransactionalID
	if id == "" || !r.lostMarker(p.Blocker) {
		return
	}
	transaction := fmt.Sprintf("the transaction %s on %s-%d", quote.Name(id), quote.Name(topic), p.Number)
	application := cmp.Or(identity.Of(p.Application, id), id)
	r.lostMarkers[id] = transaction
	r.lostMarkers[application] = transaction
}

// selectsBlocked reports whether a blocked partition belongs to the selection: by its topic, by the
// producer that blocks it, or by a group that needs it.
func (r *reporter) selectsBlocked(topic string, p *lag.PartitionView) bool {
	foreign := p.Blocker.Verdict == lag.Ownerless && p.Blocker.TransactionalID == "" && r.writesOnlyElsewhere(topic)
	byProducer := r.namesHolder(p) && !foreign || r.ofSelectedGroup(p.Blocker.TransactionalID)
	return r.selected.HasWholeTopic(topic) || byProducer || r.reads(topic, p.Number) || r.storesSelectedOffsets(topic, p.Number)
}

// worthListing reports whether a partition is blocked for too long, or its transaction may hang.
func (r *reporter) worthListing(topic string, p *lag.PartitionView) bool {
	unexamined := r.evidence[p.Blocker].Reason == lag.OutcomeStoppedEarly
	mayHang := p.Blocker.Verdict == lag.Unknown || unexamined || r.lostMarker(p.Blocker)
	return mayHang || r.stallConfirmed(topic, p.Number)
}

// transactionKey is equal for partitions that the same transaction holds.
type transactionKey struct {
	verdict     lag.Verdict
	reason      lag.Reason
	id          string
	producer    lag.OptionalInt[lag.ProducerID]
	state       lag.TransactionState
	coordinator lag.BrokerID
	outcome     lag.Outcome
	merged      bool
}

func keyOf(b *lag.Blocker, e lag.Evidence) transactionKey {
	key := transactionKey{
		verdict: b.Verdict, reason: b.Reason, id: b.TransactionalID, state: b.State, coordinator: b.Coordinator,
		outcome: lag.OutcomeUnknown, merged: merged(b, e),
	}
	outcomeMatters := b.Verdict.NeedsRepair() || b.Reason == lag.ReasonAPIMissing || e.Committed
	if outcomeMatters {
		key.outcome = e.Outcome()
	}
	if p, known := b.Producer.Get(); known {
		key.producer = lag.KnownInt(p.ID)
	}
	return key
}

// verdictRank orders verdicts, the worst first.
var verdictRank = map[lag.Verdict]int{
	lag.Hanging: 0, lag.Ownerless: 1, lag.Overdue: 2, lag.Unknown: 3, lag.Completing: 4, lag.OngoingTransaction: 5,
}

func worstFirst(a, b *transactionDraft) int {
	return cmp.Or(
		cmp.Compare(verdictRank[a.Verdict], verdictRank[b.Verdict]),
		cmp.Compare(b.urgency, a.urgency),
		byDeadline(a.Deadline, b.Deadline),
		cmp.Compare(b.AgeSeconds, a.AgeSeconds),
	)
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
