package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file gives a state to the purged partitions of a transaction, from their receipts and the
// operator's other answers.

// addPurged lists the deleted records in related partitions, and the named ones whose receipt is in doubt.
func (s *search) addPurged(ctx context.Context, answered answers) {
	for _, r := range s.deleted {
		for _, receipt := range s.receiptsIn(r.TopicPartition) {
			if r.isWithin(receipt) {
				s.addRecorded(ctx, r.TopicPartition, receipt, answered)
			}
		}
	}
	for _, l := range s.purged {
		retained := slices.DeleteFunc(slices.Concat(s.named, s.related), func(x *evidence.Stretch) bool {
			return x.Partition != l.to || !x.StartRetained(ctx)
		})
		receipt, recorded := s.receiptFor(l)
		hasReceipt := func(x *evidence.Stretch) bool { return x.Key() == keyOf(l.to, receipt) }
		switch {
		case slices.ContainsFunc(retained, l.trace.BeginsWith): // the deleted records are older
			s.plan.note(l.place(), result.Settled, "")
		case recorded && !slices.ContainsFunc(retained, hasReceipt):
			s.addRecorded(ctx, l.to, receipt, answered)
		default:
			s.plan.partlyChecked(l.place(), alsoWroteThere(l.trace.ProducerID))
		}
	}
}

func alsoWroteThere(producer int64) string {
	return fmt.Sprintf("Producer %d also wrote there.", producer)
}

// isWithin reports whether a range in a receipt's partition names its records.
func (r Range) isWithin(receipt ledger.Receipt) bool {
	if r.bounded() {
		return ledger.Spans{receipt.Records}.Contains(r.First)
	}
	return r.First == receipt.StartOffset
}

// receiptFor returns the receipt that covers a lead's records from their start.
func (s *search) receiptFor(l lead) (ledger.Receipt, bool) {
	for _, receipt := range s.receiptsIn(l.to) {
		if receipt.Records.First == receipt.StartOffset && l.trace.EndsWith(receipt.LastWrite) {
			return receipt, true
		}
	}
	return ledger.Receipt{}, false
}

func keyOf(tp logread.TopicPartition, receipt ledger.Receipt) proof.Key {
	return proof.KeyIn(tp, receipt.ProducerID, receipt.StartOffset)
}

// withholds reports whether a receipt's first record has an ABORT marker, and no command has delivered it.
func (s *search) withholds(tp logread.TopicPartition, receipt ledger.Receipt) bool {
	known := s.recorded(keyOf(tp, receipt))
	return receipt.Marker == logread.Abort && !known.Announced.Union(known.Copied).Contains(receipt.Records.First)
}

// addRecorded lists deleted records that have a receipt.
func (s *search) addRecorded(ctx context.Context, tp logread.TopicPartition, receipt ledger.Receipt, answered answers) {
	if s.withholds(tp, receipt) {
		s.addWithheld(ctx, keyOf(tp, receipt), answered.strongestOn(evidence.AuthorsOf(receipt.LastWrite)))
	} else {
		s.plan.note(result.In(tp).Of(receipt.ProducerID), result.Settled, "")
	}
}

// addWithheld lists deleted records that a command has aborted, given the answers on the rest of their
// transaction. Proof can have chosen that marker, so only a corrected answer leads to the backup.
func (s *search) addWithheld(ctx context.Context, key proof.Key, rest answerState) {
	place, known := placeOf(key), s.recorded(key)
	named := slices.ContainsFunc(s.deleted, func(r Range) bool { return r.place().Includes(place) })
	mayBeSuperseded := len(known.Stated) > 0 && s.isCompacted(ctx, key.TopicPartition()) // their delivery leaves no copy
	overruled := rest >= corrected && !mayBeSuperseded
	switch {
	case named && rest == correcting:
		s.plan.unjudged(place, result.Contradicted, place, errAbortedAndDeleted)
	case rest == withheld, known.Accepted, named && !overruled:
		s.plan.note(place, result.Settled, "")
	case !overruled:
		s.plan.partlyChecked(place, alsoWroteThere(key.ProducerID))
	case rest == correcting, s.plan.request.Marker == logread.Commit:
		detail := place.String() + cannotBeJudged + errAbortedAndDeleted.Error()
		s.plan.note(place, result.Contradicted, detail)
		s.plan.warn("%s%san earlier command has aborted its records, and Kafka has deleted them since.", place, cannotBeJudged)
		s.plan.warn("%s.", ifWronglyAborted)
	default:
		s.plan.partlyChecked(place, "Other records of their producer epoch were delivered, but "+errAbortedAndDeleted.Error()+".")
	}
}

// isCompacted reports false if the topic's configuration cannot be read.
func (s *search) isCompacted(ctx context.Context, tp logread.TopicPartition) bool {
	config, err := s.cluster.TopicConfig(ctx, tp)
	return err == nil && config.Compacted
}
