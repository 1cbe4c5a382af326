package diagnose

import (
	"cmp"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
)

// newTransaction returns a Transaction without partitions.
func newTransaction(b *lag.Blocker) Transaction {
	t := Transaction{
		Verdict: b.Verdict, Reason: b.Reason, TransactionalID: b.TransactionalID, State: b.State,
		AgeSource: b.AgeSource,
	}
	if p, known := b.Producer.Get(); known {
		t.ProducerID = &p.ID
	}
	if b.Coordinator != lag.NoBroker {
		t.Coordinator = &b.Coordinator
	}
	if at, known := b.Deadline.Get(); known {
		t.Deadline = &at
	}
	return t
}

// addPartition adds a partition to the transaction that holds it.
func (r *reporter) addPartition(t *Transaction, topic string, p *lag.PartitionView) {
	b := p.Blocker
	held := HeldPartition{
		Topic: topic, Partition: p.Number, Leader: p.Leader, Replicas: p.Replicas, InSync: p.InSync,
		StalledSeconds: p.StalledFor.Seconds(), Groups: []string{},
	}
	held.LastStableOffset, _ = p.LastStable.Get()
	held.HighWatermark, _ = p.HighWatermark.Get()
	if producer, known := b.Producer.Get(); known {
		held.ProducerEpoch = &producer.Epoch
		if start, open := producer.Start.Get(); open {
			held.StartOffset = &start
		}
	}
	for _, group := range r.waiting(topic, p) {
		if r.selected.HasGroupOn(group, topic) || r.namesHolder(p) {
			held.Groups = append(held.Groups, group)
			r.named[groupOn{group, topic}] = true
		}
	}
	if topic == offsetsTopic {
		held.Keeps = b.Groups
	}
	r.addEvidence(t, b)
	if b.Verdict == lag.Unknown && t.Deadline == nil {
		t.sinkStep = cmp.Or(t.sinkStep, advice.IfUnidentified(b.TransactionalID, new(r.evidence[b])))
	}
	if t.Outcome == lag.OutcomeUnknown && !t.Merged {
		t.OutcomeReason = cmp.Or(r.evidence[b].Reason, lag.OutcomeNotRead)
	}
	if b.Verdict != lag.OngoingTransaction {
		held.abort = r.abortOf(b, &held)
	}
	if b.Verdict.NeedsRepair() {
		held.Abort = held.abort
	}
	held.Headline = r.headline(t, &held, b)
	if len(t.Partitions) == 0 {
		t.firstPart = advice.TransactionOf(topic, p.Number, b)
	}
	t.Partitions = append(t.Partitions, held)
	if age := b.Age.Seconds(); age > t.AgeSeconds {
		t.AgeSeconds, t.AgeSource = age, b.AgeSource
	}
	t.urgency, t.Application = max(t.urgency, urgency(p)), p.Application
	if usual, known := p.UsualTransaction.Get(); known {
		t.UsualSeconds = usual.Seconds()
	}
	t.HeldBack = t.HeldBack || r.lostMarker(b) || r.stallConfirmed(topic, p.Number)
}

// urgency orders transactions with the same verdict. Transactions near their timeout come first, then
// unusually long transactions, then transactions of unknown cadence.
func urgency(p *lag.PartitionView) int {
	switch {
	case p.NearTimeout():
		return 2
	case p.UsualTransaction.IsKnown():
		return 1
	}
	return 0
}
