package repair

import (
	"errors"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/internal/recovery/restore"
	"github.com/lso-exporter/lso-exporter/internal/recovery/result"
)

// This file decides on transactions whose records Kafka has deleted. The log then shows the same after
// a repair as after a loss, so only a receipt or an exporter can tell the two apart.

var (
	errDeleted = errors.New("retention or compaction has deleted records, so Kafka cannot show whether they were delivered; " +
		restore.IfRepaired + ". " + restore.IfLost + ", or have the application produce them again")
	errAbortedAndDeleted = errors.New("an earlier command has aborted these records without copies, and Kafka has deleted them since. " +
		"If the application committed them, and no repair has listed them as delivered, deliver that command's backup with " + restore.ForUnknownAndDeleted)
	errMarkerGone = &Refusal{ErrOriginalsGone.Code, "these committed records hung, and Kafka has deleted them since; " + restore.IfRepaired + ". " + restore.IfLost}
	errRecreated  = &Refusal{ErrOriginalsGone.Code, "the topic was re-created or truncated since the backup; " + restore.IfRepaired +
		". Otherwise check whether consumers received them, because a restore would then duplicate them. If they belong in the new log, run restore --include recreated"}
)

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
func (p *Plan) addDeleted(deleted []Range, found []restore.AbortedTransaction) {
	for _, r := range deleted {
		accounted := slices.ContainsFunc(found, func(a restore.AbortedTransaction) bool {
			replaced := a.Saved && !a.Unjudged && len(a.Doubtful) == 0
			givenUp := a.Accepted || p.request.AcceptLoss
			return r.names(a.TopicPartition(), a.StartOffset) && (replaced || givenUp)
		})
		if !accounted && p.request.wantsPartition(r.TopicPartition) {
			p.unjudged(r.place(), result.Purged, r, errDeleted)
			p.warnOfOtherPartitions(r)
		}
	}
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
	named := slices.ContainsFunc(p.request.ranges(), func(r Range) bool { return r.names(a.TopicPartition(), a.StartOffset) })
	if a.Inferred != logread.Commit || named || len(p.Transactions) == 0 {
		return false
	}
	p.note(placeOf(a.Key()), result.Purged, "")
	p.warn("Kafka has deleted the saved records of %s. Their producer's next transaction there committed, which delivered them unless they were aborted by hand or deleted before it. "+
		"Only then run %s, which would otherwise duplicate them.", a.TopicPartition(), restore.ForDeleted)
	return true
}

// needsRestore returns a refusal if only the operator can have an ended transaction's records delivered.
func (i *Item) needsRestore() *Refusal {
	switch {
	case i.Restore == nil:
	case i.Restore.Skipped[restore.Deleted] > 0:
		return errMarkerGone
	case i.Restore.Skipped[restore.Recreated] > 0:
		return errRecreated
	}
	return nil
}
