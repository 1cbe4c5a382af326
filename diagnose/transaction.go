package diagnose

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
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

	// Partitions is never empty in a report.
	Partitions []HeldPartition `json:"partitions"`

	// Meaning explains the finding, and Remedy lists the steps to take.
	Meaning []string `json:"meaning"`
	Remedy  []string `json:"remedy"`
	// Commands belong to the last step of Remedy. An earlier step has its command after a newline.
	Commands []string `json:"commands,omitempty"`
	// Runbook is the URL of the runbook.
	Runbook string `json:"runbook"`

	// holdsAborted means that aborted records are open, which a commit would expose. The text needs it to
	// describe a merged outcome. A report that was decoded from JSON lacks it.
	holdsAborted bool
}

// groupNames returns some groups of each partition, quoted and sorted.
func (t *Transaction) groupNames(of func(HeldPartition) []string) (names []string) {
	for _, p := range t.Partitions {
		for _, group := range of(p) {
			names = append(names, quote.Name(group))
		}
	}
	slices.Sort(names)
	return names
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
}

// name returns "topic-partition".
func (p *HeldPartition) name() string { return fmt.Sprintf("%s-%d", quote.Name(p.Topic), p.Partition) }
