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
// The ABORT markers come between writing the copies and committing them. Any earlier, the
// topic could still reject the copies. Any later, the producer's next commit could deliver
// the originals too.
func (r *Repairer) rewrite(ctx context.Context, cluster *logread.Cluster, request Request, items []*Item, saved []*backup.Transaction) {
	marked := false
	req := restore.Request{Partial: request.Rewrite, Abort: func() {
		marked = true
		for _, i := range items {
			if i.Action != Rewrite {
				continue
			}
			if err := r.end(ctx, cluster, i); err != nil {
				r.fail(i, err)
			}
		}
	}}
	for _, i := range items {
		req.Transactions = append(req.Transactions, i.in(saved))
	}
	done, err := r.Restorer.Execute(ctx, req)
	for n, i := range items {
		switch {
		case i.Error != "":
		case err == nil, errors.Is(err, restore.ErrNothing):
			i.Restore, i.Warnings, i.Rewritten = done.Transactions[n], done.Warnings, &done.Transactions[n].Records
			r.logf("Records of %s produced again: %d", i, *i.Rewritten)
			for _, line := range i.restoreDetails() {
				r.logf("  %s", line)
			}
			r.finish(i, leftOver(i.Restore))
		case marked || i.Action == Finish:
			r.fail(i, fmt.Errorf("the originals are aborted, but copies are missing; run the same command again: %w", err))
		default:
			r.fail(i, fmt.Errorf("no marker was written: %w", err))
		}
	}
}

// leftOver returns an error if a rewrite has skipped committed records that may be missing.
func leftOver(done *restore.Item) error {
	for _, reason := range []restore.Reason{restore.Unrepaired, restore.Deleted, restore.Recreated, restore.Repartitioned} {
		if n := done.Skipped[reason]; n > 0 {
			return fmt.Errorf("%d committed records were skipped as %s: run restore with the backup file", n, reason)
		}
	}
	return nil
}

// restoreDetails explains the records that a rewrite skips, followed by its warnings.
func (i *Item) restoreDetails() []string {
	lines := i.Restore.Details()
	for _, w := range i.Warnings {
		lines = append(lines, "WARNING: "+w)
	}
	return lines
}
