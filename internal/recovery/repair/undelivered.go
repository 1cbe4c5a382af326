package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/internal/recovery/restore"
	"github.com/lso-exporter/lso-exporter/lag"
)

// findAborted returns an item for each selected transaction whose committed records are aborted.
func (p *Plan) findAborted(ctx context.Context, cluster *logread.Cluster, partitions []logread.TopicPartition, kept *proof.Set, earlier *backup.File) (items []*Item) {
	if p.request.Save {
		return nil
	}
	search := restore.Search{Partitions: partitions, TransactionalIDs: p.request.TransactionalIDs, Kept: kept}
	if earlier != nil {
		search.Saved = earlier.Transactions
	}
	found, err := restore.FindAborted(ctx, cluster, search)
	if err != nil {
		p.Unread = append(p.Unread, "search for undelivered records: "+err.Error())
	}
	for _, a := range found {
		if start, restricted := p.request.StartOffset.Get(); restricted && start != a.StartOffset {
			continue
		}
		if !p.request.wantsProducer(a.ProducerID) {
			continue
		}
		i := &Item{
			Topic: a.Topic, Partition: a.Partition, StartOffset: a.StartOffset, TransactionalID: a.TransactionalID, ProducerID: a.ProducerID,
			Verdict: lag.Hanging, Outcome: lag.OutcomeCommitted, Action: Finish,
			open: &evidence.Open{Subject: evidence.Subject{Partition: a.TopicPartition()}}, aborted: &a,
		}
		if a.Gone {
			i.Refusal = ErrOriginalsGone
		}
		items = append(items, i)
	}
	return items
}

// decideOnAborted applies the previews of aborted transactions.
func (p *Plan) decideOnAborted() {
	p.Transactions = slices.DeleteFunc(p.Transactions, p.request.settled)
	for _, i := range p.Transactions {
		switch {
		case i.aborted == nil:
		case p.request.AcceptLoss:
			i.Action, i.Refusal = Accept, nil // no obstacle to a copy matters
		case i.Restore != nil && !i.aborted.Saved && int64(i.Restore.Committed) < i.aborted.Announced:
			i.Warnings = append(slices.Clip(i.Warnings), fmt.Sprintf("Kafka has deleted %d of the %d committed records. Only an earlier backup can still deliver them, with the restore command.",
				i.aborted.Announced-int64(i.Restore.Committed), i.aborted.Announced))
		}
	}
}

// settled reports whether an item is an aborted transaction with nothing left to do. An
// unfinished intent needs at least to be finished.
func (req Request) settled(i *Item) bool {
	if i.aborted == nil || i.aborted.Announced > 0 || i.Restore == nil {
		return false
	}
	skipped := i.Restore.Skipped
	if req.AcceptLoss { // an exporter with fewer ACLs cannot see why a record needs no copy
		return skipped[restore.Visible] >= i.Restore.Committed
	}
	return i.Restore.Records+i.Restore.Waiting()+skipped[restore.OffsetsOpen]+skipped[restore.Repartitioned] == 0
}

// accept gives up the records of some items, which are saved.
func (r *Repairer) accept(ctx context.Context, cluster *logread.Cluster, items []*Item) {
	for _, i := range items {
		r.finish(i, r.Restorer.Accept(ctx, cluster, i.aborted.Transaction))
		if i.Done {
			r.logf("Accepted the loss of the records of %s.", i)
		}
	}
}

// reportAborted finds the committed records that their producer has aborted during the repair.
// It announces them, so that the next run delivers them without this one's proof or backup.
func (r *Repairer) reportAborted(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	for _, i := range plan.Transactions {
		// A rewrite that is done has read its marker.
		if i.Refusal != nil || i.open.Proof == nil || !i.open.Committed || i.Action == Save && i.Done || i.Action == Rewrite && i.Done {
			continue
		}
		search := restore.Search{Partitions: []logread.TopicPartition{i.open.Partition}, Kept: &proof.Set{}}
		search.Kept.Add(i.open.Proof)
		found, _ := restore.FindAborted(ctx, cluster, search) // the item's own result stands
		for _, a := range found {
			if a.StartOffset != i.StartOffset || a.Gone || a.Announced > 0 {
				continue
			}
			switch count, err := r.Restorer.Announce(ctx, a.Transaction); {
			case count == 0:
			case err != nil:
				r.finish(i, fmt.Errorf("%d committed records were aborted during the repair: run the same command again to restore them; keep its backup, because the loss could not be recorded in Kafka: %w", count, err))
			default:
				r.finish(i, fmt.Errorf("%d committed records were aborted during the repair: run repair again to restore them", count))
			}
		}
	}
}
