package repair

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// This file compares the operator's answers on one transaction. Kafka remembers an --abort for each
// partition, so that no check asks again. Once the operator says the opposite in one partition, that
// answer no longer settles the others.
//
// An ABORT receipt does not say whether proof or the operator chose the marker, so the comparison
// covers the receipts, intents and copies of one producer epoch. Withheld records are contradicted if
// they and the delivered ones are one transaction. If they only may be, they are contradicted once an
// --abort of the delivered ones was reversed, and otherwise undecided. In those two cases, an --abort
// on exact offsets counts as confirmed, and only the command that reverses an answer names it again.
//
// If Kafka has deleted the withheld records, a check only warns, and an executed --commit fails. A
// restore of neither the first nor the last record of a range is not noticed.

// An answer is what commands have made of one producer epoch's records in a partition.
type answer struct {
	key     proof.Key
	authors evidence.Authors
	state   answerState
	// recorded has the records that a receipt or a statement settles. unconfirmed has those with only a
	// receipt, as after the --abort of a hang. Both are empty if no scan has found the records.
	recorded, unconfirmed ledger.Spans
}

type answerState int

// The states, by how strongly they show that the transaction was committed.
const (
	withheld answerState = iota
	// deliveredOnce: a receipt shows a delivery, but it can be from long before the checked transaction.
	deliveredOnce
	delivered
	// corrected: an earlier command has copied, on the operator's word, records that were aborted by hand.
	corrected
	// correcting: this command reverses an --abort.
	correcting
)

// dissent is how far other answers speak against an --abort.
type dissent int

const (
	noDissent dissent = iota
	// questioned: the delivered records can be from another transaction, so the operator is only asked to confirm.
	questioned
	contradicted
)

// against returns the records of another answer that this one puts in doubt again.
func (a answer) against(other answer) (ledger.Spans, dissent) {
	switch {
	case a.state == withheld, a.authors.Apart(other.authors):
		return nil, noDissent
	case other.authors.Alone():
		return other.recorded, contradicted
	case other.state == corrected:
		return other.unconfirmed, contradicted
	case other.state == delivered: // the operator can have divided a range on purpose
		return nil, noDissent
	case a.state == correcting, a.authors.Same(other.authors):
		return other.recorded, contradicted
	case a.state == corrected:
		return other.unconfirmed, contradicted
	case a.state == delivered:
		return other.unconfirmed, questioned
	}
	return nil, noDissent
}

// answers are those on the producers of a search.
type answers []answer

// reopened returns a transaction's records that an earlier answer no longer settles.
func (all answers) reopened(key proof.Key) (records ledger.Spans, strongest dissent) {
	for _, own := range all {
		if own.key != key {
			continue
		}
		for _, a := range all {
			if more, d := a.against(own); len(more) > 0 {
				records, strongest = records.Union(more), max(strongest, d)
			}
		}
	}
	return records, strongest
}

// strongestOn returns the state that best shows a commit of a transaction.
func (all answers) strongestOn(authors evidence.Authors) (strongest answerState) {
	for _, a := range all {
		if !a.authors.Apart(authors) {
			strongest = max(strongest, a.state)
		}
	}
	return strongest
}

// corrects reports whether this command reverses an --abort of a transaction.
func (all answers) corrects(key proof.Key) bool {
	return slices.ContainsFunc(all, func(a answer) bool { return a.key == key && a.state == correcting })
}

// confirmedIn returns the records of a suspect for which a command on exact offsets can confirm an earlier
// --abort. Such a command does not read the partitions that have put that answer in doubt.
func (s *search) confirmedIn(x *evidence.Stretch) ledger.Spans {
	switch req := s.plan.request; {
	case !req.decidesOnRange():
		return nil
	case req.AcceptLoss:
		return req.statedIn(x)
	default:
		return req.statedIn(x).Without(s.recorded(x.Key()).Stated)
	}
}

func (s *search) recorded(key proof.Key) restore.Recorded {
	return restore.RecordedOn(s.cluster, s.ledger, key)
}

// readAnswers returns the answers on the suspects, followed by those that only a receipt shows.
func (s *search) readAnswers(statement restore.Statement) (all answers) {
	for _, x := range slices.Concat(s.named, s.related) {
		var asked ledger.Spans
		if statement.Outcome == lag.OutcomeCommitted {
			asked = statement.Records[x.Key()]
		}
		all = append(all, s.answersOn(x, asked)...)
	}
	if len(all)+len(s.deleted)+len(s.purged) == 0 {
		return nil
	}
	for _, tp := range evidence.AllPartitions(s.cluster) {
		for _, receipt := range s.receiptsIn(tp) {
			all = append(all, answer{authors: evidence.AuthorsOf(receipt.LastWrite), state: s.stateOf(tp, receipt)})
		}
	}
	return all
}

// answersOn returns an answer for each part of a suspect. asked has the records that --commit names.
func (s *search) answersOn(x *evidence.Stretch, asked ledger.Spans) (all answers) {
	known := s.recorded(x.Key())
	justCorrected := slices.ContainsFunc(s.planned, func(i *Item) bool { return i.corrects && i.aborted.Key() == x.Key() })
	for _, part := range x.Judgement().Parts {
		records := ledger.Spans{{First: part.First, Last: part.Last}}
		a := answer{key: x.Key(), authors: part.Authors}
		a.recorded = records.Within(known.Stated.Union(known.Receipts.With(logread.Abort)))
		a.unconfirmed = a.recorded.Without(known.Stated)

		announced := known.Announced.Overlaps(records)
		// The offsets between the two ends can be other producers'.
		copied := announced || known.Copied.Contains(part.First) || known.Copied.Contains(part.Last)
		onProof := announced && !known.Stated.Overlaps(records)
		switch {
		case justCorrected && copied, asked.Without(known.Announced).Overlaps(a.recorded):
			a.state = correcting
		case copied && !onProof && x.MarkedWithoutRecords():
			a.state = corrected
		case copied, asked.Overlaps(records), known.Receipts.With(logread.Commit).Overlaps(records):
			a.state = delivered
		}
		all = append(all, a)
	}
	return all
}

// stateOf returns what a receipt shows of the records in its last epoch.
func (s *search) stateOf(tp logread.TopicPartition, receipt ledger.Receipt) answerState {
	if receipt.Marker == logread.Commit {
		return deliveredOnce
	}
	copied := s.recorded(keyOf(tp, receipt)).Copied
	named := slices.ContainsFunc(s.deleted, func(r Range) bool { return r.TopicPartition == tp && r.isWithin(receipt) })
	switch first := copied.Contains(receipt.Records.First); {
	case first && copied.Contains(receipt.Records.Last):
		return deliveredOnce
	case !first && named && s.plan.request.Marker == logread.Commit:
		return correcting
	}
	return withheld
}

// checkCompacted withdraws the question on reopened records of a compacted topic if no copy would follow.
// Either the log cleaner has removed them, or all their keys have newer values. The delivery of such
// records leaves no copy, so it looks like an --abort.
func (s *search) checkCompacted(ctx context.Context, a *restore.AbortedTransaction, answered answers) {
	if !s.isCompacted(ctx, a.TopicPartition()) {
		return
	}
	preview, err := s.restorer.Plan(ctx, restore.Request{Transactions: []*backup.Transaction{a.Transaction}, Include: []restore.Reason{restore.Unknown}})
	if err != nil || preview.Records > 0 {
		return
	}
	if _, settlement := preview.Transactions[0].LeastSettled(); settlement != restore.Settled {
		return
	}
	a.Doubtful = nil
	if a.StartDeleted {
		s.addWithheld(ctx, a.Key(), answered.strongestOn(a.Parts[0].Authors))
	}
}
