package repair

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lso-exporter/lso-exporter/internal/logread"
)

var errChanged = errors.New("the transaction changed during the repair: run repair again with a new backup file")

// Execute carries out a plan that has a Blocker. It reports each completed step
// to progress.
func (r *Repairer) Execute(ctx context.Context, plan *Plan, backupPath string, progress io.Writer) error {
	marker, err := plan.Decide()
	if err != nil {
		return fmt.Errorf("refused: %w", err)
	}
	p, err := logread.Locate(ctx, r.Client, plan.Topic, plan.Partition)
	if err != nil {
		return fmt.Errorf("no marker was written: %w", err)
	}
	saved, err := saveBackup(ctx, backupPath, p, plan, marker)
	if err != nil {
		return fmt.Errorf("no marker was written: save the backup: %w", err)
	}
	fmt.Fprintf(progress, "Records saved to %s: %d\n", backupPath, saved.Records)
	if err := r.recheck(ctx, plan, marker, saved); err != nil {
		return fmt.Errorf("no marker was written: %w", err)
	}
	if err := r.writeMarker(ctx, plan, marker); err != nil {
		return err
	}
	fmt.Fprintf(progress, "Wrote the %s marker.\n", marker)
	lso, err := r.awaitLSO(ctx, plan)
	if err != nil {
		return fmt.Errorf("the marker was written, but verification failed: %w", err)
	}
	fmt.Fprintf(progress, "Repaired: the LSO moved from %d to %d.\n", plan.lastStable, lso)
	return nil
}

// recheck requires a second, independent plan to agree with the first. The first
// plan established fencing before this verdict, so no transaction of the old
// epoch can start after it.
func (r *Repairer) recheck(ctx context.Context, plan *Plan, marker logread.Marker, saved backupTrailer) error {
	again, err := r.Plan(ctx, plan.Request)
	if err != nil {
		return err
	}
	if again.Blocker == nil || again.producer.ID != plan.producer.ID || again.producer.Epoch != plan.producer.Epoch || again.start != plan.start {
		return errChanged
	}
	if m, err := again.Decide(); err != nil || m != marker {
		return errors.Join(errChanged, err)
	}
	return r.checkBackupComplete(ctx, plan, saved)
}

// checkBackupComplete detects records that the backup lacks because they arrived
// later or are still above the high watermark.
func (r *Repairer) checkBackupComplete(ctx context.Context, plan *Plan, saved backupTrailer) error {
	p, err := logread.Locate(ctx, r.Client, plan.Topic, plan.Partition)
	if err != nil {
		return err
	}
	open, err := p.OpenProducers(ctx)
	if err != nil {
		return err
	}
	current, found := open[int64(plan.producer.ID)]
	if !found || current.CurrentTxnStartOffset != plan.start || saved.Records > 0 && current.LastSequence != saved.lastSequence {
		return errChanged
	}
	return nil
}

// writeMarker uses the epochs that the partition already has. A higher producer
// epoch could end the producer's next transaction, and a higher coordinator
// epoch would fence the real coordinator.
func (r *Repairer) writeMarker(ctx context.Context, plan *Plan, marker logread.Marker) error {
	m := kadm.TxnMarkers{
		ProducerID: int64(plan.producer.ID), ProducerEpoch: int16(plan.producer.Epoch),
		CoordinatorEpoch: max(0, int32(plan.producer.CoordinatorEpoch)), Commit: marker == logread.Commit,
	}
	m.Topics.Add(plan.Topic, plan.Partition)
	responses, err := r.Admin.WriteTxnMarkers(ctx, m)
	responses.EachPartition(func(p kadm.TxnMarkersPartitionResponse) { err = errors.Join(err, p.Err) })
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		return errors.New("not authorized to write the marker: grant the Alter ACL on the cluster (ClusterAction on older brokers)")
	case errors.Is(err, kerr.InvalidProducerEpoch), errors.Is(err, kerr.TransactionCoordinatorFenced):
		return fmt.Errorf("the leader rejected the marker: %w", errChanged)
	}
	return fmt.Errorf("the marker may or may not have been written; run repair again with a new backup file: %w", err)
}

func (r *Repairer) awaitLSO(ctx context.Context, plan *Plan) (int64, error) {
	for n := 1; ; n++ {
		p, err := logread.Locate(ctx, r.Client, plan.Topic, plan.Partition)
		if err == nil {
			if p.LastStable > max(plan.lastStable, p.LogStart) {
				return p.LastStable, nil
			}
			err = fmt.Errorf("the LSO is still at %d: run lso-exporter diagnose", p.LastStable)
		}
		if n == maxPolls || ctx.Err() != nil {
			return 0, err
		}
		r.Sleep(pollInterval)
	}
}
