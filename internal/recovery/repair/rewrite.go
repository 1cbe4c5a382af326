package repair

import (
	"context"
	"errors"
	"fmt"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/restore"
)

// rewrite replaces the records of one partition's items with copies of the committed ones.
// The copies are committed first and wait behind the LSO until the ABORT markers are written.
// In the other order, an interrupted run would leave nothing for the next one to find.
func (r *Repairer) rewrite(ctx context.Context, cluster *logread.Cluster, items []*Item, saved []*backup.Transaction) {
	req := restore.Request{Aborting: true}
	for _, i := range items {
		req.Transactions = append(req.Transactions, i.in(saved))
	}
	done, err := r.Restorer.Execute(ctx, req, func() error {
		for _, i := range items {
			if err := i.checkUnchanged(ctx, cluster); err != nil {
				return err
			}
		}
		return nil
	})
	for n, i := range items {
		switch {
		case errors.Is(err, restore.ErrRepeated):
			r.logf("An earlier run has produced the committed records of %s again.", i)
		case err == nil, errors.Is(err, restore.ErrNothing):
			i.Restore, i.Warnings, i.Rewritten = done.Transactions[n], done.Warnings, &done.Transactions[n].Records
			r.logf("Records of %s produced again: %d", i, *i.Rewritten)
			for _, line := range i.restoreDetails() {
				r.logf("  %s", line)
			}
		default:
			r.fail(i, fmt.Errorf("no marker was written: %w", err))
			continue
		}
		if err := r.end(ctx, cluster, i); err != nil {
			r.fail(i, fmt.Errorf("the copies are committed, so the originals must be aborted: %w", err))
		} else {
			i.Done = true
		}
	}
}

// restoreDetails explains the records that a rewrite skips, followed by its warnings.
func (i *Item) restoreDetails() []string {
	lines := i.Restore.Details()
	for _, w := range i.Warnings {
		lines = append(lines, "WARNING: "+w)
	}
	return lines
}
