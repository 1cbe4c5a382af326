package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// findAborted returns an item for each selected transaction whose committed records are aborted. It adds
// what no item resolves to the plan. The error rejects the operator's statement.
func (r *Repairer) findAborted(ctx context.Context, cluster *logread.Cluster, p *Plan, partitions []logread.TopicPartition, kept *proof.Set, earlier *backup.File) (items []*Item, err error) {
	req := p.request
	if req.Save && !req.checksEnded() {
		return nil, nil
	}
	s := r.newSearch(ctx, cluster, p, kept)
	s.scanSelection(ctx, partitions)
	if items, err = p.abortedIn(ctx, s, partitions, earlier); err != nil {
		return nil, err
	}
	s.excuseHidden(ctx, items)
	p.Warnings = slicesx.AppendNew(p.Warnings, p.gapWarnings()...)
	if len(items)+len(p.Transactions)+len(p.unresolved()) > 0 {
		return items, nil
	}
	s.refuseEmptySelection()
	if req.Marker == logread.Commit && !req.checksEnded() && !savedForCommit(earlier) {
		s.findEarlierAborts(ctx, partitions)
	}
	return nil, nil
}

// savedForCommit reports whether a backup shows that the command repeats a COMMIT marker. The file may be nil.
func savedForCommit(file *backup.File) bool {
	return file != nil && slices.ContainsFunc(file.Transactions, func(t *backup.Transaction) bool { return t.Marker == logread.Commit })
}

// abortedIn is the part of findAborted that follows the scans.
func (p *Plan) abortedIn(ctx context.Context, scanned *search, partitions []logread.TopicPartition, earlier *backup.File) (items []*Item, err error) {
	req := p.request
	search := restore.Search{Partitions: slices.Clone(partitions), TransactionalIDs: req.TransactionalIDs, Kept: scanned.kept}
	if search.Statement, err = scanned.statement(); err != nil {
		return nil, err
	}
	answered := scanned.readAnswers(search.Statement)
	p.addSuspects(&search, scanned, answered)
	if earlier != nil {
		search.Saved = earlier.Transactions
	}
	var found []restore.AbortedTransaction
	if err = scanned.unlisted; err == nil {
		found, err = restore.FindAborted(ctx, scanned.cluster, scanned.ledger, search)
	}
	switch {
	case errors.Is(err, backup.ErrNeedsFile):
		return nil, fmt.Errorf("no marker was written: %w", err)
	case err != nil && len(search.Judged) > 0:
		scanned.undeliveredUnknown(result.Unchecked, err)
	case err != nil:
		scanned.undeliveredUnknown(result.Unread, err)
	}
	if err == nil && req.AcceptLoss {
		found = append(found, scanned.forgotten(ctx, found)...)
	}
	saved := func(r Range) bool { return scanned.hasDeletedRecords(ctx, earlier, r) }
	for _, a := range found {
		if onlyReopened := len(a.Doubtful) > 0 && len(a.Doubtful.Without(search.Reopened[a.Key()])) == 0; onlyReopened {
			scanned.checkCompacted(ctx, &a, answered)
		}
		subject := scanned.evidenceOn(a.Key())
		i := newAbortedItem(&a, subject.Facts)
		// A command saves the records before it announces them.
		if i.Refusal == ErrOriginalsGone && (a.Announced > 0 || saved(i.start())) {
			i.Refusal = errOriginalsGoneWithBackup
		}
		i.trace = subject.Trace()
		i.corrects = answered.corrects(a.Key())
		if !req.selectsAborted(i, search) {
			continue
		}
		if req.Marker == logread.Commit && req.statesRange() {
			i.notReprocessed = search.Statement.Records[a.Key()]
		}
		if req.AcceptLoss && req.decidesOnRange() {
			i.widerLoss = scanned.checkAcceptedRange(&a)
		}
		if p.presumesCommitted(&a) {
			continue
		}
		if a.Unjudged {
			scanned.deleted = slicesx.AppendNew(scanned.deleted, i.start())
		}
		p.addRemainder(&a, answered)
		if !a.Closed || req.actsOnDoubt(&a) {
			items = append(items, i)
		}
	}
	p.addDeleted(scanned.unsettled(), found, saved)
	scanned.addPurged(ctx, answered)
	return items, nil
}

// undeliveredUnknown records the failures of a search for undelivered records, which joins one for each
// transaction. An exporter's proof can lead to other teams' topics.
func (s *search) undeliveredUnknown(state result.State, err error) {
	failures := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		failures = joined.Unwrap()
	}
	separate, others := splitHidden(failures)
	s.warnOfHiddenTransactions(separate)
	if len(others) > 0 {
		separate = append(separate, errors.Join(others...))
	}
	for _, err := range separate {
		s.plan.searchFailed(state, fmt.Errorf("search for undelivered records: %w", err))
	}
}

// addSuspects passes on the suspects that a copy can put right, and lists the others.
func (p *Plan) addSuspects(to *restore.Search, scanned *search, answered answers) {
	to.Reopened = make(map[proof.Key]ledger.Spans)
	to.Judged = make(map[proof.Key]*evidence.Judgement)
	for n, x := range slices.Concat(scanned.named, scanned.related) {
		j := x.Judgement()
		if j.Marker == logread.Commit || j.Topic == offsetsTopic {
			p.addUndeliverable(j, to.Statement, scanned.receiptsIn(x.Partition), n >= len(scanned.named))
			continue
		}
		to.Judged[j.Key] = j
		reopened, _ := answered.reopened(j.Key)
		to.Reopened[j.Key] = reopened.Union(scanned.confirmedIn(x))
		to.Partitions = slicesx.AppendNew(to.Partitions, x.Partition)
	}
}

// selectsAborted applies the flags that a search does not know.
func (req Request) selectsAborted(i *Item, s restore.Search) bool {
	if req.onlyRanges() && !req.inRanges(i.aborted, s) {
		return false
	}
	return req.atStart(i) && req.wantsProducer(i.ProducerID)
}

// inRanges reports whether the ranges lead to a transaction, and not only to its partition.
func (req Request) inRanges(a *restore.AbortedTransaction, s restore.Search) bool {
	if req.statesRange() {
		return s.Statement.Records[a.Key()] != nil
	}
	return s.Judged[a.Key()] != nil || slices.ContainsFunc(req.Ranges, func(r Range) bool {
		return r.TopicPartition == a.TopicPartition() && r.First <= a.StartOffset && a.StartOffset <= max(r.First, r.Last.OrZero())
	})
}

// actsOnDoubt reports whether the request does something with a transaction's doubtful records.
// An exporter with less evidence can doubt records that are settled here, and AcceptLoss must end its alert.
func (req Request) actsOnDoubt(a *restore.AbortedTransaction) bool {
	doubtful := len(a.Doubtful) > 0
	mayStillAlert := a.Outcome == lag.OutcomeCommitted && !a.Accepted
	switch {
	case req.records(a):
		return true
	case req.AcceptLoss:
		return doubtful || (req.checksEnded() && mayStillAlert)
	}
	return req.Save && doubtful
}

// ended is the verdict on a transaction that has a marker. No sweep has it, because it blocks nothing.
const ended lag.Verdict = "ended"

func newAbortedItem(a *restore.AbortedTransaction, facts []string) *Item {
	i := &Item{
		Topic: a.Topic, Partition: a.Partition, StartOffset: a.StartOffset, TransactionalID: a.TransactionalID, ProducerID: a.ProducerID,
		Verdict: ended, Outcome: lag.OutcomeCommitted, Evidence: facts, Action: Finish,
		open: &evidence.Open{Subject: evidence.Subject{Partition: a.TopicPartition(), Offsets: a.Offsets}}, aborted: a,
	}
	if len(a.Doubtful)+len(a.Stated) > 0 || a.Gone && a.Outcome == lag.OutcomeUnknown {
		i.Outcome, i.OutcomeReason = lag.OutcomeUnknown, a.Reason
	}
	switch {
	case a.Gone && a.Inferred != "":
		i.Action, i.Refusal = None, errMarkerGone
	case a.Unreadable != nil:
		i.Refusal = &Refusal{ErrOriginalsGone.Code, a.Unreadable.Error()}
	case a.Gone:
		i.Refusal = ErrOriginalsGone
	}
	return i
}

// previewed reports whether the item is an aborted transaction with a plan for its copies.
func (i *Item) previewed() bool { return i.aborted != nil && i.Restore != nil }

// decideOnAborted applies the previews of aborted transactions.
func (p *Plan) decideOnAborted() {
	for _, i := range p.Transactions {
		p.warnOfPresumedCopies(i)
	}
	p.Transactions = slices.DeleteFunc(p.Transactions, p.request.settled)
	for _, i := range p.Transactions {
		p.warnOfRevokedLoss(i)
		switch {
		case i.aborted == nil:
		case p.request.Save && !i.aborted.Gone:
			i.Action, i.Refusal = Save, nil
		case p.request.AcceptLoss:
			i.Action, i.Refusal = Accept, i.widerLoss // no obstacle to a copy matters
		case i.needsRestore() != nil:
			i.Action, i.Refusal = None, i.needsRestore()
		case i.Restore != nil && !i.aborted.Saved && int64(i.Restore.Committed) < i.aborted.Announced:
			p.require(i.place(), result.Undelivered, fmt.Sprintf("%s: Kafka has deleted %d of the %d committed records; only an earlier backup can still deliver them, with the restore command",
				i, i.aborted.Announced-int64(i.Restore.Committed), i.aborted.Announced))
		}
	}
}

// warnOfPresumedCopies says so if an item leaves the plan although no coordinator confirms its copies.
func (p *Plan) warnOfPresumedCopies(i *Item) {
	if !p.request.settled(i) {
		return
	}
	if _, settlement := i.Restore.LeastSettled(); settlement == restore.Presumed {
		p.note(i.place(), result.Unchecked, "")
		p.warn("The records of %s most likely have copies, but no coordinator confirms that a restore wrote them.", i)
	}
}

// warnOfRevokedLoss says so if the plan copies records that an operator has given up.
func (p *Plan) warnOfRevokedLoss(i *Item) {
	if i.previewed() && i.aborted.Revoked && i.Restore.Records > 0 {
		p.warn("An earlier --accept-loss gave up the records of %s, and --commit reverses that answer. If the application has produced them again, consumers will receive them twice.", i)
	}
}

// losesNothing reports whether --accept-loss has selected a transaction whose records are all delivered
// or known to be aborted.
func (i *Item) losesNothing() bool {
	if i.Action != Accept || i.Restore == nil || i.Restore.Records > 0 {
		return false
	}
	if len(i.aborted.Doubtful)+len(i.aborted.Lost) > 0 || int64(i.Restore.Committed) < i.aborted.Announced {
		return false
	}
	_, settlement := i.Restore.LeastSettled()
	return settlement == restore.Settled && i.Restore.Skipped[restore.Visible] > 0
}

// settled reports whether an item is an aborted transaction with nothing left to do. An
// unfinished intent needs at least to be finished.
func (req Request) settled(i *Item) bool {
	if !i.previewed() || i.aborted.Announced > 0 || req.actsOnDoubt(i.aborted) {
		return false
	}
	skipped := i.Restore.Skipped
	if req.AcceptLoss { // an exporter with fewer ACLs cannot see why a record needs no copy
		return skipped[restore.Visible] >= i.Restore.Committed
	}
	if req.Save && skipped[restore.Reprocessed] > 0 {
		return false
	}
	_, settlement := i.Restore.LeastSettled() // the plan lists undecided records as unresolved
	return i.Restore.Records == 0 && settlement != restore.Unsettled
}

// accept gives up the records of some items, which are saved.
func (r *Repairer) accept(ctx context.Context, cluster *logread.Cluster, items []*Item) {
	for _, i := range items {
		r.finish(i, r.Restorer.Accept(ctx, cluster, i.aborted.Transaction))
		if i.Done && i.losesNothing() {
			r.logf("The committed records of %s were already delivered. Recorded that they need no further copy.", i)
		} else if i.Done {
			r.logf("Accepted the loss of the records of %s.", i)
		}
	}
}

// reportAborted finds the committed records that their producer has aborted during the repair.
// It announces them, so that the next run delivers them without this one's proof or backup.
func (r *Repairer) reportAborted(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	for _, i := range plan.Transactions {
		if !i.mayBeAbortedUnnoticed() {
			continue
		}
		search := restore.Search{Partitions: []logread.TopicPartition{i.open.Partition}, Kept: &proof.Set{}}
		search.Kept.Add(i.open.Proof)
		l, err := ledger.Read(ctx, cluster)
		if err != nil {
			return // the items' own results stand
		}
		found, _ := restore.FindAborted(ctx, cluster, l, search) // likewise
		for _, a := range found {
			awaitsCopies := !a.Gone && !a.Closed
			if a.StartOffset != i.StartOffset || !awaitsCopies || a.Announced > 0 {
				continue
			}
			switch count, err := r.Restorer.Announce(ctx, a.Transaction); {
			case count == 0:
			case err != nil:
				r.finish(i, fmt.Errorf("%d committed records were aborted during the repair: run the same command again to restore them; keep its backup, because the loss could not be recorded in Kafka: %w", count, err))
			default:
				r.finish(i, fmt.Errorf("%d committed records were aborted during the repair: run the same command again to restore them", count))
			}
		}
	}
}

// mayBeAbortedUnnoticed reports whether the producer can have aborted committed records that the run
// meant to deliver.
func (i *Item) mayBeAbortedUnnoticed() bool {
	provenCommitted := i.open.Proof != nil && i.open.Committed
	switch {
	case i.Refusal != nil, !provenCommitted:
		return false
	case i.Action == Save, i.Action == Rewrite: // a rewrite that is done has read its marker
		return !i.Done
	}
	return true
}
