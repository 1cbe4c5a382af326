package restore

import (
	"context"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
)

// spansOf covers the selected ones among a producer's consecutive records, and counts them.
func spansOf(records []*record, selected func(*record) bool) (spans ledger.Spans, count int64) {
	adjacent := false // to the last span, among the producer's records
	for _, rec := range records {
		switch {
		case !selected(rec):
			adjacent = false
			continue
		case adjacent:
			spans[len(spans)-1].Last = rec.offset
		default:
			spans = append(spans, ledger.Span{First: rec.offset, Last: rec.offset})
		}
		adjacent = true
		count++
	}
	return spans, count
}

// intentOn returns an intent on a transaction that lists no record.
func intentOn(t *backup.Transaction, partition ledger.Digest) ledger.Intent {
	return ledger.Intent{Partition: partition, TransactionalID: ledger.DigestOf(t.TransactionalID), ProducerID: t.ProducerID, StartOffset: t.StartOffset}
}

// intent lists the records that must be delivered. It cannot name offset commits, so it leaves
// out the output that depends on them.
func (req Request) intent(s *saved) ledger.Intent {
	i := intentOn(s.backup, s.source)
	i.Committed, i.Count = spansOf(s.records, func(rec *record) bool {
		return rec.outcome == committed && !req.withholds(rec) && !rec.awaitsOffsets()
	})
	return i
}

// owes reports whether a record is committed and still needs a copy, or may need one.
func (d *destination) owes(rec *record) bool {
	delivered := rec.delivery != undelivered || rec.of.fate == markedCommit
	if rec.outcome != committed || delivered {
		return false
	}
	return !d.superseded(rec) && !d.equal.unverified(rec)
}

// announce records an intent for each transaction whose undelivered records are aborted, or are
// about to be. Any exporter then reports them until they have copies.
func (r *run) announce(ctx context.Context) error {
	for _, d := range r.destinations {
		for _, s := range d.saved {
			if !r.needsIntent(d, s) {
				continue
			}
			if _, err := r.writer.Init(ctx, r.intent(s).Encode()); err != nil {
				return err
			}
			r.announced[s] = true
		}
	}
	return nil
}

// needsIntent reports whether a transaction has undelivered records that no intent lists yet.
func (r *run) needsIntent(d *destination, s *saved) bool {
	if s.lineage != sameLog || r.announced[s] {
		return false
	}
	intent := r.intent(s)
	switch {
	case intent.Count == 0, !slices.ContainsFunc(s.records, d.owes):
		return false
	case s.fate == markedAbort: // a second intent would reopen a loss that the operator has accepted
		return !intentsOn(r.ledger, s.source, s.ProducerID, s.StartOffset).covers(intent.Committed)
	}
	return s.fate == stillOpen && r.abortDue
}

// finishIntents marks the intents as finished whose records are all delivered.
func (r *run) finishIntents(ctx context.Context) error {
	if err := r.ledger.Update(ctx); err != nil {
		return err
	}
	for _, d := range r.destinations {
		for _, s := range d.saved {
			for _, i := range intentsOn(r.ledger, s.source, s.ProducerID, s.StartOffset) {
				owed := slices.ContainsFunc(s.records, func(rec *record) bool {
					skippedAsUnknown := rec.outcome == undecided && rec.delivery == undelivered
					return i.Committed.Contains(rec.offset) && (d.owes(rec) || skippedAsUnknown)
				})
				if i.Finished || s.lineage != sameLog || owed {
					continue
				}
				if err := finish(ctx, r.writer, i.ID, d.TopicPartition); err != nil && !produce.Fenced(err) { // another run finishes it
					return fmt.Errorf("record that the records are delivered: %w", explain(err))
				}
			}
		}
	}
	return nil
}

// finish commits an empty transaction of an intent's ID.
func finish(ctx context.Context, w *produce.Writer, id string, tp logread.TopicPartition) error {
	t, err := w.Init(ctx, id)
	if err == nil {
		err = t.Begin(ctx, tp)
	}
	if err == nil {
		err = t.Commit(ctx)
	}
	return err
}

// Announce returns the number of a transaction's committed records that are aborted and need a
// copy, and records an intent for them. The count stays valid if that fails.
func (r *Restorer) Announce(ctx context.Context, t *backup.Transaction) (int64, error) {
	run, err := r.start(ctx, Request{Transactions: []*backup.Transaction{t}})
	if err != nil || run.saved[0].fate != markedAbort {
		return 0, err
	}
	_, count := spansOf(run.saved[0].records, run.destinations[0].owes)
	return count, explain(run.announce(ctx))
}

// Accept records that the operator gives up a transaction's undelivered records. It writes a
// finished intent without records, and then finishes the others.
func (r *Restorer) Accept(ctx context.Context, cluster *logread.Cluster, t *backup.Transaction) error {
	l, err := ledger.Read(ctx, cluster)
	if err != nil {
		return err
	}
	digest := partitionDigest(cluster.ID, cluster.TopicID(t.Topic), t.TopicPartition())
	known := intentsOn(l, digest, t.ProducerID, t.StartOffset)
	if !known.accepted() {
		known = slices.Insert(known, 0, ledger.Intent{ID: intentOn(t, digest).Encode()})
	}
	for _, i := range known {
		if i.Finished {
			continue
		}
		if err := finish(ctx, produce.NewWriter(cluster, r.Writer), i.ID, t.TopicPartition()); err != nil {
			return explain(err)
		}
	}
	return nil
}

// Settle records that the operator has stated the outcome of some records, and that they need no further
// copy. Exporters and later runs then stop reporting them as doubtful.
func (r *Restorer) Settle(ctx context.Context, cluster *logread.Cluster, t *backup.Transaction, records ledger.Spans) error {
	i := intentOn(t, partitionDigest(cluster.ID, cluster.TopicID(t.Topic), t.TopicPartition()))
	i.Committed = records
	return explain(finish(ctx, produce.NewWriter(cluster, r.Writer), i.Encode(), t.TopicPartition()))
}
