package repair

import (
	"context"
	"errors"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/restore"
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

// previewRewrites adds the plan of its restore to each rewrite, and refuses those that
// would lose committed records.
func (r *Repairer) previewRewrites(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	feasible := slices.DeleteFunc(slices.Clone(plan.Transactions), func(i *Item) bool { return i.Refusal != nil && i.Refusal != ErrNotFenced })
	for _, items := range byPartition(feasible) {
		var rewrites []*Item
		planned := make(map[int64]logread.Marker)
		for _, i := range items {
			if i.Action == Rewrite {
				rewrites = append(rewrites, i)
			} else {
				planned[i.ProducerID] = i.Action.marker()
			}
		}
		if len(rewrites) == 0 {
			continue
		}
		err := r.preview(ctx, cluster, rewrites, planned)
		for _, i := range rewrites {
			switch {
			case errors.Is(err, restore.ErrContested):
				i.Refusal = ErrContested
			case errors.Is(err, restore.ErrExpired):
				i.Refusal = ErrExpired
			case err != nil:
				i.Refusal = &Refusal{ErrUnread.Code, "the rewrite could not be planned: " + err.Error()}
			}
		}
	}
}

// preview plans the restore of one partition's rewrites, and returns any obstacle to it.
func (r *Repairer) preview(ctx context.Context, cluster *logread.Cluster, items []*Item, planned map[int64]logread.Marker) error {
	p, err := cluster.Partition(ctx, items[0].open.Partition)
	if err != nil {
		return err
	}
	req := restore.Request{Aborting: true, Planned: planned}
	for _, i := range items {
		t := &backup.Transaction{Header: i.header(cluster.ID, p)}
		for record, err := range i.records(ctx, p) {
			if err != nil {
				return err
			}
			t.Records = append(t.Records, record)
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
	return req.Obstacle(plan)
}
