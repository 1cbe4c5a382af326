package repair

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// mark ends a transaction that needs only a marker, and records that in the ledger.
func (r *Repairer) mark(ctx context.Context, cluster *logread.Cluster, plan *Plan, i *Item, saved *backup.Transaction) error {
	log, err := cluster.Partition(ctx, i.open.Partition)
	if err != nil {
		return fmt.Errorf("no marker was written: %w", err)
	}
	records := ledger.Span{First: max(i.StartOffset, log.LogStart), Last: log.HighWatermark - 1}
	if i.Outcome == lag.OutcomeAborted || plan.request.Marker == logread.Abort {
		records.First = i.StartOffset // deleting aborted records loses nothing
	}
	if err := r.end(ctx, cluster, i); err != nil {
		return err
	}
	if err := i.checkFirstMarker(ctx, log, records.Last+1); err != nil {
		return fmt.Errorf("the marker was written, but verification failed: %w", err)
	}
	r.record(ctx, cluster, plan, i, records)
	if records.First == i.StartOffset {
		return nil
	}
	if max(saved.LogStartOffset, i.StartOffset) < records.First && hasRecordBefore(saved, records.First) {
		return fmt.Errorf("%s; deliver them from the backup with %s", i.lossBefore(records.First), restore.ForDeleted)
	}
	r.warnOfLoss(ctx, cluster, plan, i, records.First)
	return nil
}

func (i *Item) lossBefore(offset int64) string {
	return fmt.Sprintf("Kafka deleted the records of %s before offset %d while they hung, so no read_committed consumer has received them", i.open.Partition, offset)
}

// warnOfLoss names records that were already deleted when the backup was saved. No answer could
// deliver them, so they are not left undecided.
func (r *Repairer) warnOfLoss(ctx context.Context, cluster *logread.Cluster, plan *Plan, i *Item, before int64) {
	state := result.Purged
	if i.beginsCommitted() || plan.commitsRestOf(i) || i.wasProvenCommitted(ctx, cluster) {
		state = result.Undelivered
	}
	plan.note(i.place(), state, fmt.Sprintf("%s: %s", i, i.lossBefore(before)))
	r.warn(plan, i.lossBefore(before)+".")
	i.lostRecords = true
}

// adviseOnLosses follows the warnings of warnOfLoss.
func (r *Repairer) adviseOnLosses(plan *Plan) {
	if slices.ContainsFunc(plan.Transactions, func(i *Item) bool { return i.lostRecords }) {
		r.warn(plan, "This repair cannot deliver the deleted records, and its backup may lack them. If they were committed, "+produceAgain+".")
	}
}

// beginsCommitted reports whether the plan takes the first of the open records as committed.
func (i *Item) beginsCommitted() bool {
	epochs := i.open.RecordEpochs
	return i.Action == Commit || (len(epochs) > 0 && i.open.OutcomeAt(epochs[0], i.StartOffset) == lag.OutcomeCommitted)
}

// commitsRestOf reports whether the plan commits the transaction of a wholly deleted item in another partition.
func (p *Plan) commitsRestOf(i *Item) bool {
	return i.open.Deleted && slices.ContainsFunc(p.Transactions, func(other *Item) bool {
		authors := other.open.Authors()
		return other.Action == Commit && authors.Alone() && !authors.Apart(evidence.AuthorsOf(i.lastWrite()))
	})
}

// wasProvenCommitted reports whether kept proof shows the item's first record as committed.
func (i *Item) wasProvenCommitted(ctx context.Context, cluster *logread.Cluster) bool {
	log, err := cluster.Partition(ctx, i.open.Partition)
	if err != nil {
		return false
	}
	proven, _ := evidence.Recollect(ctx, cluster, log, i.open.Key(), i.open.Kept) // an error proves nothing
	return len(proven.Original) > 0 && proven.Original[0].Outcome == lag.OutcomeCommitted
}

// checkFirstMarker requires that no other marker has ended the records just before the item's own. The
// leader accepts a marker that ends nothing. The records were still open at the offset from.
func (i *Item) checkFirstMarker(ctx context.Context, log *logread.Partition, from int64) error {
	if err := log.Update(ctx); err != nil {
		return err
	}
	for b, err := range log.BatchesOf(ctx, i.ProducerID, from, logread.Unlimited()) {
		if err == nil && log.LogStart <= from && b.Marker != i.Action.marker() {
			return errChanged
		}
		return err
	}
	return nil // consumers have already read past the marker, and purged it
}

// receiptPatience is how long a receipt may delay the next marker. An available coordinator needs
// milliseconds, and the retries for an unavailable one take much longer.
const receiptPatience = time.Second

// record writes the receipt for an item's marker at once, because a kill would lose it, and an exporter
// waits only briefly for it. After one failure, the receipts wait until all markers are written.
func (r *Repairer) record(ctx context.Context, cluster *logread.Cluster, plan *Plan, i *Item, records ledger.Span) {
	if records.First > records.Last {
		return
	}
	receipt := ledger.Receipt{StartOffset: i.StartOffset, Records: records, Marker: i.Action.marker(), LastWrite: i.lastWrite()}
	limited, cancel := context.WithTimeout(ctx, receiptPatience)
	defer cancel()
	failedBefore := slices.ContainsFunc(plan.Transactions, func(other *Item) bool { return other.postponed != nil })
	if failedBefore || r.Restorer.Record(limited, cluster, i.open.Partition, receipt) != nil {
		i.postponed = &receipt
	}
}

// recordPostponed writes the remaining receipts. The repair is right without them, so a failure is a warning.
func (r *Repairer) recordPostponed(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	for _, i := range plan.Transactions {
		if i.postponed == nil {
			continue
		}
		if err := r.Restorer.Record(ctx, cluster, i.open.Partition, *i.postponed); err != nil {
			r.warn(plan, fmt.Sprintf("The repair is not recorded in Kafka (%v). Its markers are valid, but a later check or a ticket can still doubt them.", err))
			return
		}
	}
}

func (i *Item) lastWrite() proof.LastWrite {
	if i.Restore != nil {
		return i.Restore.LastWrite
	}
	return proof.LastWrite{ProducerID: i.ProducerID, ProducerEpoch: int16(i.ProducerEpoch), TimestampMs: i.open.Producer.LastTimestamp}
}

// warn adds a warning to a plan that is already printed.
func (r *Repairer) warn(plan *Plan, text string) {
	if !slices.Contains(plan.Warnings, text) {
		plan.Warnings = append(plan.Warnings, text)
		r.logf("WARNING: %s", text)
	}
}
