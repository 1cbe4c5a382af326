package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// Transaction is a blocking transaction with all partitions that it blocks. For the verdict unknown,
// an entry groups the partitions with the same reason and known fields.
type Transaction struct {
	Verdict lag.Verdict `json:"verdict"`
	Reason  lag.Reason  `json:"reason"`

	// These fields are absent if unknown.
	TransactionalID string               `json:"transactional_id,omitempty"`
	ProducerID      *lag.ProducerID      `json:"producer_id,omitempty"`
	State           lag.TransactionState `json:"state,omitempty"`
	Coordinator     *lag.BrokerID        `json:"coordinator,omitempty"`

	// AgeSeconds is the maximum age over Partitions, and AgeSource is its source.
	AgeSeconds float64       `json:"age_seconds"`
	AgeSource  lag.AgeSource `json:"age_source"`
	// Deadline is when the coordinator may abort the transaction.
	Deadline *time.Time `json:"deadline,omitempty"`

	// Application is derived from the transactional ID. UsualSeconds is its configured
	// or learned transaction duration. Both are absent if unknown.
	Application  string  `json:"application,omitempty"`
	UsualSeconds float64 `json:"usual_seconds,omitempty"`

	// Outcome is set for the verdicts hanging and ownerless, and where evidence changes the
	// advice. Evidence lists the observations behind it.
	Outcome  lag.Outcome `json:"transaction_outcome,omitempty"`
	Evidence []string    `json:"outcome_evidence,omitempty"`
	// OutcomeReason says why the outcome is unknown.
	OutcomeReason lag.OutcomeReason `json:"outcome_reason,omitempty"`
	// Merged reports that committed records are open together with aborted or undecided records.
	Merged bool `json:"merged,omitempty"`

	// HeldBack is false while the transaction may still turn out to be normal.
	HeldBack bool `json:"held_back"`

	Partitions []HeldPartition `json:"partitions"`

	// Meaning explains the finding, and Remedy lists the steps to take.
	Meaning []string `json:"meaning"`
	Remedy  []string `json:"remedy"`
	// Commands belong to the last step of Remedy. An earlier step has its command after a newline.
	Commands []string `json:"commands,omitempty"`
	// Runbook is the URL of the runbook.
	Runbook string `json:"runbook"`

	urgency int
	// first is the part of the transaction in its first partition, from which an alert builds its command.
	first advice.Transaction
	// endangered means that committed records are open, or appear to be.
	endangered bool
	// sinkStep is the step for a two-phase sink if the transaction is unidentified. It can be empty.
	sinkStep string
	// continued means that the producer has begun a later transaction (lag.Blocker.Continued).
	continued bool
	// boundaries are the known values of lag.Evidence.Boundary in the partitions.
	boundaries []lag.Offset
	// tainted means that aborted records are open, which a commit would expose.
	tainted bool
	// compacted means that the coordinator's log no longer has the evidence.
	compacted bool
	// topicCompacted means that a topic of the transaction is compacted.
	topicCompacted bool
}

// HeldPartition is a partition with a stalled last stable offset.
type HeldPartition struct {
	Topic     string       `json:"topic"`
	Partition int32        `json:"partition"`
	Leader    lag.BrokerID `json:"leader"`

	// StartOffset and ProducerEpoch are the transaction's, if the leader reported them.
	StartOffset      *lag.Offset        `json:"start_offset,omitempty"`
	ProducerEpoch    *lag.ProducerEpoch `json:"producer_epoch,omitempty"`
	LastStableOffset lag.Offset         `json:"last_stable_offset"`
	HighWatermark    lag.Offset         `json:"high_watermark"`
	StalledSeconds   float64            `json:"stalled_seconds"`

	Replicas int `json:"replicas"`
	InSync   int `json:"in_sync_replicas"`

	// Groups are the groups that have nothing to read because of the transaction.
	Groups []string `json:"groups"`
	// Keeps lists the groups whose offsets a partition of __consumer_offsets stores.
	Keeps []string `json:"keeps,omitempty"`

	// Headline summarizes the partition in one sentence.
	Headline string `json:"headline"`

	// Abort is set for hanging and ownerless transactions.
	Abort *Abort `json:"abort,omitempty"`

	abort *Abort // also for an unknown verdict
}

// name returns "topic-partition".
func (p *HeldPartition) name() string { return fmt.Sprintf("%s-%d", name(p.Topic), p.Partition) }

// severity orders verdicts, the worst first.
var severity = map[lag.Verdict]int{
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
				if !r.wants(topic.Name, p) {
					continue
				}
				key := keyOf(p.Blocker, r.evidence[p.Blocker])
				at, known := indexes[key]
				if !known {
					at = len(list)
					indexes[key] = at
					list = append(list, newTransaction(p.Blocker))
				}
				r.addHeld(&list[at], topic.Name, p)
			}
		}
	}
	slices.SortStableFunc(list, func(a, b Transaction) int {
		return cmp.Or(cmp.Compare(severity[a.Verdict], severity[b.Verdict]), cmp.Compare(b.urgency, a.urgency),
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

// wants reports whether a partition is selected and is, or may be, held for too long.
func (r *reporter) wants(topic string, p *lag.PartitionView) bool {
	if !r.about(topic, p) {
		return false
	}
	unexamined := r.evidence[p.Blocker].Reason == lag.OutcomeStoppedEarly
	mayHang := p.Blocker.Verdict == lag.Unknown || unexamined || r.lostMarker(p.Blocker)
	return mayHang || r.held(topic, p.Number)
}

// about reports whether a blocked partition is selected.
func (r *reporter) about(topic string, p *lag.PartitionView) bool {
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

// addHeld adds a partition to the transaction that holds it.
func (r *reporter) addHeld(t *Transaction, topic string, p *lag.PartitionView) {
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
		t.first = advice.TransactionOf(topic, p.Number, b)
	}
	t.Partitions = append(t.Partitions, held)
	if age := b.Age.Seconds(); age > t.AgeSeconds {
		t.AgeSeconds, t.AgeSource = age, b.AgeSource
	}
	t.urgency, t.Application = max(t.urgency, urgency(p)), p.Application
	if usual, known := p.UsualTransaction.Get(); known {
		t.UsualSeconds = usual.Seconds()
	}
	t.HeldBack = t.HeldBack || r.lostMarker(b) || r.held(topic, p.Number)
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
