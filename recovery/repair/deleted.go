package repair

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file decides on transactions whose records Kafka has deleted. The log then shows the same after
// a repair as after a loss, so only a receipt or an exporter can tell the two apart.
//
// A repair does not deliver such records from a backup by itself, because the deleted marker can have
// been another operator's COMMIT. deletedtext.go has the errors.

func (s *search) receiptsIn(tp logread.TopicPartition) ledger.Receipts {
	return restore.ReceiptsIn(s.cluster, s.ledger, tp)
}

// settledAt reports whether a receipt or an exporter shows that a range needs nothing more.
func (s *search) settledAt(r Range) (proof.LastWrite, bool) {
	receipts := s.receiptsIn(r.TopicPartition)
	if last, bounded := r.Last.Get(); bounded {
		for _, receipt := range receipts {
			onlyProducer := slices.Equal(s.plan.request.ProducerIDs, []int64{receipt.ProducerID})
			if onlyProducer && receipt.Records.First <= r.First && last <= receipt.Records.Last {
				return receipt.LastWrite, true
			}
		}
		return proof.LastWrite{}, false
	}
	if receipt, found := receipts.At(r.First); found {
		return receipt.LastWrite, receipt.Records.First == r.First
	}
	return s.kept.SettledAt(s.cluster.TopicID(r.Topic), r.Number, r.First)
}

// unsettled returns the ranges with deleted records for which nothing shows the right result.
func (s *search) unsettled() []Range {
	return slices.DeleteFunc(slices.Clone(s.deleted), func(r Range) bool {
		_, settled := s.settledAt(r)
		return settled
	})
}

// addDeleted lists ranges with deleted records, unless they are given up, or the plan judges them from a backup.
// saved reports whether the request's backup has the deleted records.
func (p *Plan) addDeleted(deleted []Range, found []restore.AbortedTransaction, saved func(Range) bool) {
	for _, r := range deleted {
		if p.accountsFor(r, found) || !p.request.wantsPartition(r.TopicPartition) {
			continue
		}
		if saved(r) {
			p.unjudged(r.place(), result.Purged, r, errDeletedWithBackup)
		} else {
			p.unjudged(r.place(), result.Purged, r, errDeleted)
		}
		p.warnOfOtherPartitions(r)
	}
}

// accountsFor reports whether a range's transaction is given up, or is judged in full from a backup.
func (p *Plan) accountsFor(r Range, found []restore.AbortedTransaction) bool {
	return slices.ContainsFunc(found, func(a restore.AbortedTransaction) bool {
		judgedFromBackup := a.Saved && !a.Unjudged && len(a.Doubtful) == 0
		givenUp := a.Accepted || p.request.AcceptLoss
		return r.names(a.TopicPartition(), a.StartOffset) && (judgedFromBackup || givenUp)
	})
}

// hasDeletedRecords reports whether a backup has deleted records of a range's transaction. The file may be nil.
func (s *search) hasDeletedRecords(ctx context.Context, file *backup.File, r Range) bool {
	if file == nil {
		return false
	}
	before := r.First + 1 // a backup with the first record has them all
	if log, err := s.cluster.Partition(ctx, r.TopicPartition); err == nil {
		before = max(before, log.LogStart)
	}
	return slices.ContainsFunc(file.Transactions, func(t *backup.Transaction) bool {
		return r.names(t.TopicPartition(), t.StartOffset) && hasRecordBefore(t, before)
	})
}

// hasRecordBefore reports whether a backup has a record below an offset. A streamed backup fails to read
// just those of its records that Kafka has deleted.
func hasRecordBefore(t *backup.Transaction, offset int64) bool {
	for first, err := range t.Records {
		return err != nil || first.Offset < offset
	}
	return false
}

// warnOfOtherPartitions says that deleted records cannot lead to the rest of their transaction.
func (p *Plan) warnOfOtherPartitions(r Range) {
	if p.request.namesStart(r.TopicPartition, r.First) && p.request.Since.IsZero() {
		p.warn("The transaction's other partitions may not have been checked. To search them, select its --transactional-id, and add --since with a time before the outage.")
	}
}

// presumesCommitted lowers a deleted transaction to a warning if its producer has most likely committed
// it, and if the command is about other partitions, which still hang.
func (p *Plan) presumesCommitted(a *restore.AbortedTransaction) bool {
	namesIt := func(r Range) bool { return r.names(a.TopicPartition(), a.StartOffset) }
	aboutOthers := len(p.Transactions) > 0 && !slices.ContainsFunc(p.request.ranges(), namesIt)
	if a.Inferred != logread.Commit || !aboutOthers {
		return false
	}
	p.note(placeOf(a.Key()), result.Purged, "")
	p.warn("Kafka has deleted the saved records of %s. Their producer's next transaction there committed, which delivered them unless they were aborted by hand or deleted before it. "+
		"Only then run %s with a backup that was saved before the deletion. It would otherwise duplicate them.", a.TopicPartition(), restore.ForDeleted)
	return true
}

// needsRestore returns a refusal if only the operator can have an ended transaction's records delivered.
func (i *Item) needsRestore() *Refusal {
	switch {
	case i.Restore == nil:
		return nil
	case i.Restore.Skipped[restore.Deleted] > 0:
		return errMarkerGoneWithBackup
	case i.Restore.Skipped[restore.Recreated] > 0:
		return errRecreated
	}
	return nil
}
