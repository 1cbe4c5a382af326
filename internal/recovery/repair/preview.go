package repair

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/restore"
	"github.com/lso-exporter/lso-exporter/lag"
)

// byPartition groups items. The rewrites of a partition share one restore, which keeps
// the order of their records. Separately, each could wait for a newer value in the other.
func byPartition(items []*Item) (groups [][]*Item) {
	index := make(map[logread.TopicPartition]int)
	for _, i := range items {
		at, known := index[i.open.Partition]
		if !known {
			at, index[i.open.Partition], groups = len(groups), len(groups), append(groups, nil)
		}
		groups[at] = append(groups[at], i)
	}
	return groups
}

// findUnfinished returns an item for each rewrite that an interrupted run has left.
func (p *Plan) findUnfinished(ctx context.Context, cluster *logread.Cluster, partitions []logread.TopicPartition, earlier *backup.File) (items []*Item) {
	if p.request.Save {
		return nil
	}
	var saved []*backup.Transaction
	if earlier != nil {
		saved = earlier.Transactions
	}
	found, err := restore.FindUnfinished(ctx, cluster, partitions, p.request.TransactionalIDs, saved)
	if err != nil {
		p.Unread = append(p.Unread, "search for interrupted rewrites: "+err.Error())
	}
	for _, u := range found {
		if start, restricted := p.request.StartOffset.Get(); !restricted || start == u.StartOffset {
			items = append(items, unfinishedItem(u))
		}
	}
	return items
}

// addOffsets finds the offset commits that are open together with each transaction. They
// decide whether the application produces aborted records again by itself.
func (p *Plan) addOffsets(ctx context.Context, cluster *logread.Cluster) {
	var producers []int64
	for _, i := range p.Transactions {
		producers = append(producers, i.ProducerID)
	}
	if len(producers) == 0 {
		return
	}
	open, complete := restore.OpenOffsets(ctx, cluster, slices.Compact(slices.Sorted(slices.Values(producers))))
	for _, i := range p.Transactions {
		i.offsets, i.offsetsUnknown = open[i.ProducerID], !complete
	}
}

// checkAccess refuses the markers that the principal may not write.
func (p *Plan) checkAccess(ctx context.Context, cluster *logread.Cluster) {
	marked := slices.DeleteFunc(p.feasible(), func(i *Item) bool { return i.Action == Save || i.Action == Finish })
	if len(marked) == 0 {
		return
	}
	if access, _ := cluster.Access(ctx, marked[0].open.Partition); access.MarkerDenied { // after an error, the marker's response tells
		for _, i := range marked {
			i.Refusal = ErrMarkerACL
		}
	}
}

var errCopied = &Refusal{"copied", "a restore has already delivered copies of these records, so a COMMIT marker would duplicate them: pass --abort, then restore any others from the backup"}

// checkCopies refuses the operator's COMMIT marker for records that have copies. Earlier
// releases committed the copies of a rewrite first, and its evidence can be gone by now.
func (r *Repairer) checkCopies(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	for _, i := range plan.feasible() {
		if i.Action != Commit || i.Outcome == lag.OutcomeCommitted {
			continue
		}
		t, err := i.transaction(ctx, cluster)
		if err != nil {
			continue // saving reports it
		}
		// A commit needs no DescribeConfigs ACL, so an error is no refusal.
		preview, err := r.Restorer.Plan(ctx, restore.Request{Transactions: []*backup.Transaction{t}})
		if err == nil && preview.Transactions[0].Skipped[restore.Visible] > 0 {
			i.Refusal = errCopied
		}
	}
}

// feasible returns the items that are ready, or will be once their producer is stopped.
func (p *Plan) feasible() []*Item {
	return slices.DeleteFunc(slices.Clone(p.Transactions), func(i *Item) bool { return i.Refusal != nil && i.Refusal != ErrNotFenced })
}

// previewRewrites adds the plan of its restore to each rewrite, and refuses those that
// would lose committed records.
func (r *Repairer) previewRewrites(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	var rewrites []*Item
	req := restore.Request{Abort: func() {}, Partial: plan.request.Rewrite, Planned: make(map[restore.Producer]logread.Marker)}
	for _, i := range plan.feasible() {
		if i.Action.copies() {
			rewrites = append(rewrites, i)
		} else {
			req.Planned[restore.Producer{Partition: i.open.Partition, ID: i.ProducerID}] = i.Action.marker()
		}
	}
	for _, items := range byPartition(rewrites) {
		if err := r.preview(ctx, cluster, items, req); err != nil {
			refusal := refusalOf(err)
			for _, i := range items {
				i.Refusal = refusal
			}
		}
	}
	// A backup alone does not show whether its rewrite has finished.
	plan.Transactions = slices.DeleteFunc(plan.Transactions, func(i *Item) bool {
		return i.Action == Finish && !i.unfinished.Announced && i.Restore != nil && i.Restore.Records+i.Restore.Waiting() == 0
	})
}

// preview plans the restore of one partition's rewrites, and returns any obstacle to it.
func (r *Repairer) preview(ctx context.Context, cluster *logread.Cluster, items []*Item, req restore.Request) error {
	for _, i := range items {
		t, err := i.transaction(ctx, cluster)
		if err != nil {
			return err
		}
		req.Transactions = append(req.Transactions, t)
	}
	plan, err := r.Restorer.Plan(ctx, req)
	if err != nil {
		return err
	}
	for n, i := range items {
		i.Restore, i.Warnings = plan.Transactions[n], plan.Warnings
	}
	return plan.Obstacle
}
