package restore

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// ReceiptsIn returns the receipts on a partition of the cluster.
func ReceiptsIn(cluster *logread.Cluster, l *ledger.Ledger, tp logread.TopicPartition) ledger.Receipts {
	return l.Receipts[partitionDigest(cluster.ID, cluster.TopicID(tp.Topic), tp)]
}

// Recorded is what the ledger has on a transaction in one partition.
type Recorded struct {
	// Announced has the records that a command has set out to copy as committed, and Stated those whose
	// outcome the operator has stated after their marker.
	Announced, Stated ledger.Spans
	// Copied has the records with committed copies, of all the partition's producers.
	Copied ledger.Spans
	// Accepted means that the operator has given the records up.
	Accepted bool
	// Receipts are those of the transaction's producer.
	Receipts ledger.Receipts
}

// RecordedOn returns the ledger's entries on a transaction.
func RecordedOn(cluster *logread.Cluster, l *ledger.Ledger, key proof.Key) Recorded {
	c := &Claim{Key: key, TopicID: cluster.TopicID(key.Topic)}
	from := c.sources(cluster, l, nil, evidence.Limits{})
	announced, stated := from.known.listed()
	return Recorded{Announced: announced, Stated: stated, Copied: from.copied, Accepted: from.known.accepted(), Receipts: from.receipts}
}

// Record writes the receipt for a marker in a partition.
func (r *Restorer) Record(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, receipt ledger.Receipt) error {
	receipt.Partition = partitionDigest(cluster.ID, cluster.TopicID(tp.Topic), tp)
	_, err := produce.NewWriter(cluster, r.Writer).Init(ctx, receipt.Encode())
	return explain(err)
}

// writeReceipts records the transactions that the run has completed. Their records are delivered either
// way, so a failure is a warning.
func (r *run) writeReceipts(ctx context.Context) {
	for _, d := range r.destinations {
		for _, s := range d.saved {
			if !r.completes(d, s) || !r.hasLastRecord(ctx, d, s) {
				continue
			}
			receipt := ledger.Receipt{
				Partition: d.digest, StartOffset: s.StartOffset, LastWrite: s.LastWrite,
				Records: ledger.Span{First: s.StartOffset, Last: s.lastOffset()}, Marker: logread.Abort,
			}
			if s.fate == markedCommit {
				receipt.Marker = logread.Commit
			}
			if _, err := r.writer.Init(ctx, receipt.Encode()); err != nil {
				r.plan.warn("The result is not recorded in Kafka, so a check can fail once the records are deleted: %v.", explain(err))
			}
		}
	}
}

// completes reports whether the run has acted on a transaction, and whether all its records from the
// start are settled, including those that are not selected.
func (r *run) completes(d *destination, s *saved) bool {
	fromStart := len(s.records) > 0 && s.records[0].offset == s.StartOffset
	if !fromStart || s.lineage != sameLog || s.fate == stillOpen {
		return false
	}
	copied := slices.ContainsFunc(s.records, func(rec *record) bool { return rec.delivery != undelivered })
	rewritten := r.Abort != nil && s.fate == markedAbort
	if !copied && !rewritten {
		return false
	}
	_, stated := intentsOn(r.ledger, s.source, s.ProducerID, s.StartOffset).listed()
	return !slices.ContainsFunc(s.records, func(rec *record) bool {
		answered := rec.outcome == undecided && stated.Contains(rec.offset)
		return !answered && r.reason(d, rec).Settlement() != Settled
	})
}

// hasLastRecord reports whether the records that the producer has added since the backup need no copy.
func (r *run) hasLastRecord(ctx context.Context, d *destination, s *saved) bool {
	if !s.traces.later || s.fate != markedAbort {
		return true
	}
	judged, _ := evidence.Judge(ctx, r.cluster, d.Partition, evidence.WindowAt(s.StartOffset), r.Kept) // an error only costs the receipt
	return judged != nil && !slices.ContainsFunc(judged.Ranges, func(p evidence.Proven) bool {
		return p.Last > s.lastOffset() && p.Outcome != lag.OutcomeAborted
	})
}
