package diagnose

import (
	"cmp"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A transactionDraft is a Transaction while its partitions are added and its advice is written. Its
// flags are set if they hold for any of the partitions.
type transactionDraft struct {
	Transaction

	// urgency is the highest among the partitions.
	urgency urgency
	// firstPart is the part of the transaction in Partitions[0], from which an alert builds its command.
	firstPart advice.Transaction
	// aborts[i] ends the transaction in Partitions[i]. It can be nil. HeldPartition.Abort shows it only
	// for a proven hang.
	aborts []*guardedAbort
	// sinkStep is the step for a two-phase sink if the transaction is unidentified. It can be empty.
	sinkStep string

	// mayHoldCommitted means that committed records are open, or appear to be. coversHere means that they are
	// in one of Partitions, and elsewhere has those that another partition's evidence shows.
	mayHoldCommitted, coversHere bool
	elsewhere                    []lag.Covered
	// probableEnds are the offsets at which those records probably end, in the partitions that show one.
	probableEnds []lag.Offset
	// continued means that the producer has begun a later transaction (lag.Blocker.Continued).
	continued bool
	// evidenceCompacted means that the coordinator's log no longer shows the outcome.
	evidenceCompacted bool
	// topicCompacted means that compaction can delete the records as soon as they are aborted.
	topicCompacted bool
}

// newTransaction returns the start of a draft, which has no partitions yet.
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
func (r *reporter) addPartition(t *transactionDraft, topic string, p *lag.PartitionView) {
	b := p.Blocker
	if len(t.Partitions) == 0 {
		t.firstPart = advice.TransactionOf(topic, p.Number, b)
	}
	if age := b.Age.Seconds(); age > t.AgeSeconds {
		t.AgeSeconds, t.AgeSource = age, b.AgeSource
	}
	if usual, known := p.UsualTransaction.Get(); known {
		t.UsualSeconds = usual.Seconds()
	}
	t.Application = p.Application
	t.urgency = max(t.urgency, urgencyOf(p))
	t.HeldBack = t.HeldBack || r.lostMarker(b) || r.stallConfirmed(topic, p.Number)

	r.addEvidence(t, b)
	if t.Outcome == lag.OutcomeUnknown && !t.Merged {
		t.OutcomeReason = cmp.Or(r.evidence[b].Reason, lag.OutcomeNotRead)
	}
	if unidentified := b.Verdict == lag.Unknown && t.Deadline == nil; unidentified {
		t.sinkStep = cmp.Or(t.sinkStep, advice.IfUnidentified(r.view, b.TransactionalID, new(r.evidence[b])))
	}

	held := newHeldPartition(topic, p)
	r.addWaitingGroups(&held, p)
	held.Headline = r.headline(&t.Transaction, &held, b)
	abort := r.abortOf(b, &held)
	if abort != nil && b.Verdict.NeedsRepair() {
		held.Abort = &abort.Abort
	}
	t.Partitions = append(t.Partitions, held)
	t.aborts = append(t.aborts, abort)
}

// newHeldPartition returns what the view itself says about a blocked partition.
func newHeldPartition(topic string, p *lag.PartitionView) HeldPartition {
	held := HeldPartition{
		Topic: topic, Partition: p.Number, Leader: p.Leader, Replicas: p.Replicas, InSync: p.InSync,
		StalledSeconds: p.StalledFor.Seconds(), Groups: []string{},
	}
	held.LastStableOffset, _ = p.LastStable.Get()
	held.HighWatermark, _ = p.HighWatermark.Get()
	if producer, known := p.Blocker.Producer.Get(); known {
		held.ProducerEpoch = &producer.Epoch
		if start, open := producer.Start.Get(); open {
			held.StartOffset = &start
		}
	}
	if topic == offsetsTopic {
		held.Keeps = p.Blocker.Groups
	}
	return held
}

// addWaitingGroups lists the selected groups that wait for a partition, and notes that the report has
// named them. If the selection names the transaction, it lists them all.
func (r *reporter) addWaitingGroups(held *HeldPartition, p *lag.PartitionView) {
	for _, group := range r.waiting(held.Topic, p) {
		if r.selected.HasGroupOn(group, held.Topic) || r.namesHolder(p) {
			held.Groups = append(held.Groups, group)
			r.named[groupOn{group, held.Topic}] = true
		}
	}
}

// An urgency orders transactions with the same verdict. The highest comes first.
type urgency int

const (
	usualDurationUnknown urgency = iota
	longerThanUsual
	nearItsTimeout
)

func urgencyOf(p *lag.PartitionView) urgency {
	switch {
	case p.NearTimeout():
		return nearItsTimeout
	case p.UsualTransaction.IsKnown():
		return longerThanUsual
	}
	return usualDurationUnknown
}
