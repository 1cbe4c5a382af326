package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// Execute carries out a plan and records the results in it. A failure costs only its own
// transaction, or the rewrites of its partition. The error is one that has prevented all actions.
func (r *Repairer) Execute(ctx context.Context, plan *Plan) error {
	plan.Executed, plan.Backup = true, plan.request.Backup
	plan.duty = result.SettlingTransactions
	if plan.request.Save || slices.ContainsFunc(plan.request.Ranges, Range.bounded) {
		plan.duty = result.SettlingSelection
	}
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return fmt.Errorf("no marker was written: %w", err)
	}
	if len(plan.pending()) == 0 {
		return nil
	}
	if err := r.apply(ctx, cluster, plan); err != nil {
		return err
	}
	r.adviseOnLosses(plan)
	r.recordPostponed(ctx, cluster, plan)
	r.recordStatements(ctx, cluster, plan)
	r.reportAborted(ctx, cluster, plan)
	return nil
}

// apply saves the records and takes the actions. Its error concerns all transactions.
func (r *Repairer) apply(ctx context.Context, cluster *logread.Cluster, plan *Plan) error {
	saved, release, err := r.save(ctx, cluster, plan)
	defer release()
	if err != nil {
		return fmt.Errorf("no marker was written: %w", err)
	}
	if plan.request.Save {
		plan.finishSaves()
		return nil
	}
	if plan.request.AcceptLoss {
		r.accept(ctx, cluster, plan.pending())
		return nil
	}
	if err := r.recheck(ctx, plan, saved); err != nil {
		return fmt.Errorf("no marker was written: %w", err)
	}
	// Rewrites come last: they wait for open transactions that have a newer value for a key.
	for _, i := range plan.pending() {
		if !i.Action.copies() {
			r.finish(i, r.mark(ctx, cluster, plan, i, i.in(saved.Transactions)))
		}
	}
	for _, items := range byPartition(plan.pending()) {
		r.rewrite(ctx, cluster, plan, items, saved.Transactions)
	}
	return nil
}

// recheck requires a second, independent plan to agree with the first. The first
// plan established fencing before this verdict, so no transaction of the old
// epoch can start after it.
func (r *Repairer) recheck(ctx context.Context, plan *Plan, saved *backup.File) error {
	if !slices.ContainsFunc(plan.pending(), func(i *Item) bool { return i.Action != Finish }) {
		return nil // no marker is due, and a restore verifies its own plan
	}
	req := plan.request
	req.Supplied = saved
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return err
	}
	again, err := r.plan(ctx, cluster, req)
	if err != nil {
		return err
	}
	for _, i := range plan.pending() {
		if i.Action != Finish && !slices.ContainsFunc(again.pending(), i.agreesWith) {
			r.fail(i, fmt.Errorf("no marker was written: %w", errChanged))
		}
	}
	return nil
}

// agreesWith reports whether two plans take the same action on the same open records.
func (i *Item) agreesWith(other *Item) bool {
	sameRecords := i.producer() == other.producer() && evidence.Unchanged(i.open.Producer, other.open.Producer)
	return sameRecords && i.Action == other.Action
}

// checkUnchanged requires that the item's open records are still those in the backup.
func (i *Item) checkUnchanged(ctx context.Context, cluster *logread.Cluster) error {
	producers := cluster.Producers(ctx, i.open.Partition)[i.open.Partition]
	if producers.Err != nil {
		return producers.Err
	}
	if current, open := producers.Open(i.ProducerID); !open || !evidence.Unchanged(current, i.open.Producer) {
		return errChanged
	}
	return nil
}

// end writes an item's marker.
func (r *Repairer) end(ctx context.Context, cluster *logread.Cluster, i *Item) error {
	writer := produce.NewWriter(cluster, r.Writer)
	if err := writer.Connect(ctx, i.open.Partition); err != nil {
		return fmt.Errorf("no marker was written: connect to the leader: %w", err)
	}
	if err := i.checkUnchanged(ctx, cluster); err != nil {
		return fmt.Errorf("no marker was written: %w", err)
	}
	if err := writer.WriteMarker(ctx, i.open.Partition, i.open.Producer, i.Action.marker()); err != nil {
		return explainMarker(err)
	}
	r.logf("Wrote the %s marker for producer %d in %s, for the records from offset %d.", i.Action.marker(), i.ProducerID, i.open.Partition, i.StartOffset)
	if err := r.awaitClosed(ctx, cluster, i); err != nil {
		return fmt.Errorf("the marker was written, but verification failed: %w", err)
	}
	return nil
}

// explainMarker says what the error of a marker request means.
func explainMarker(err error) error {
	switch {
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		return ErrMarkerACL
	case errors.Is(err, collector.ErrAPIMissing): // the request was not sent
		return errNoMarkerAPI
	case errors.Is(err, kerr.InvalidProducerEpoch), errors.Is(err, kerr.TransactionCoordinatorFenced):
		return fmt.Errorf("the leader rejected the marker: %w", errChanged)
	}
	return fmt.Errorf("the marker may or may not have been written; run the same command again: %w", err)
}

// awaitClosed checks the producer's state. The LSO proves nothing: another transaction or
// the log start offset can hold it.
func (r *Repairer) awaitClosed(ctx context.Context, cluster *logread.Cluster, i *Item) error {
	for n := 1; ; n++ {
		producers := cluster.Producers(ctx, i.open.Partition)[i.open.Partition]
		err := producers.Err
		if current, open := producers.Open(i.ProducerID); open && current.CurrentTxnStartOffset == i.StartOffset {
			err = errors.New("the transaction is still open: run lso-exporter diagnose")
		}
		if err == nil || n == maxPolls || r.Source.Wait(ctx, pollInterval) != nil {
			return err
		}
	}
}
