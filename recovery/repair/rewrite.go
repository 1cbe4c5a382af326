package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// rewrite replaces the records of one partition's items with copies of the committed ones.
// The ABORT markers come between writing the copies and committing them. Any earlier, the
// topic could still reject the copies. Any later, the producer's next commit could deliver
// the originals too.
func (r *Repairer) rewrite(ctx context.Context, cluster *logread.Cluster, plan *Plan, items []*Item, saved []*backup.Transaction) {
	marked := false
	req := restore.Request{Partial: plan.request.Rewrite, Abort: func() {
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
		i.addTo(&req, i.in(saved))
	}
	done, err := r.Restorer.Execute(ctx, req)
	for n, i := range items {
		switch {
		case i.Error != "":
		case err == nil, errors.Is(err, restore.ErrNothing):
			planned, shown := i.Restore, restoreDetails(i)
			i.Restore, i.Warnings, i.Rewritten = done.Transactions[n], done.Warnings, &done.Transactions[n].Records
			r.logf("Records of %s produced again: %d", i, *i.Rewritten)
			for _, line := range restoreDetails(i) {
				if !slices.Contains(shown, line) {
					r.logf("  %s", line)
				}
			}
			if logStart := i.in(saved).LogStartOffset; logStart > i.StartOffset {
				r.warnOfLoss(ctx, cluster, plan, i, logStart)
			}
			r.finish(i, leftOver(planned, i.Restore))
		case marked || i.Action == Finish:
			r.fail(i, fmt.Errorf("the originals are aborted, but copies are missing; run the same command again: %w", err))
		default:
			r.fail(i, fmt.Errorf("no marker was written: %w", err))
		}
	}
}

// leftOver returns an error if a rewrite has skipped committed records that may be missing.
func leftOver(planned, done *restore.Item) error {
	if n := done.Skipped[restore.Reprocessed]; n > planned.Skipped[restore.Reprocessed]+planned.Skipped[restore.OffsetsOpen] {
		return fmt.Errorf("%d committed records were skipped, because their offset commits were aborted meanwhile: run the same command again", n)
	}
	if reason, settlement := done.LeastSettled(); settlement == restore.Unsettled {
		return fmt.Errorf("%d committed records were skipped as %s: run restore with the backup file", done.Skipped[reason], reason)
	}
	return nil
}

// restoreDetails explains the records that a rewrite skips, followed by its hints.
func restoreDetails(i *Item) []string { return append(skippedLines([]*Item{i}), hints([]*Item{i})...) }

// skippedLines has one line per reason. The items have one action.
func skippedLines(items []*Item) (lines []string) {
	sum := restore.Item{Skipped: make(map[restore.Reason]int)}
	for _, i := range items {
		if i.Restore == nil {
			continue
		}
		for reason, n := range i.Restore.Skipped {
			sum.Skipped[reason] += n
		}
		if len(items) == 1 {
			sum.Boundary = i.Restore.Boundary
		}
	}
	// For these reasons, repair has other steps than restore --include.
	replace := func(reason restore.Reason, text string) {
		if n := sum.Skipped[reason]; n > 0 {
			lines = append(lines, fmt.Sprintf("Skipped %d: %s.", n, text))
		}
		delete(sum.Skipped, reason)
	}
	const reprocessed = "the application may have processed their input again"
	replace(restore.Aborted, "the transaction was aborted")
	if items[0].Action == Finish {
		replace(restore.Unknown, "the outcome is unknown")
		replace(restore.Reprocessed, reprocessed)
	} else {
		replace(restore.Reprocessed, reprocessed+", and copies would then be duplicates. Afterwards, repeat this command with --commit in place of --rewrite to deliver them, or give them up with --accept-loss if it has")
	}
	return append(lines, sum.Details()...)
}

// hints returns the notes and warnings of some rewrites, each once.
func hints(items []*Item) (lines []string) {
	for _, i := range items {
		if i.Restore != nil {
			lines = slicesx.AppendNew(lines, i.Restore.Notes...)
		}
		for _, w := range i.Warnings {
			lines = slicesx.AppendNew(lines, "WARNING: "+w)
		}
	}
	return lines
}
