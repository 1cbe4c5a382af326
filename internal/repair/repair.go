// Package repair ends a hanging transaction with the marker it should have had.
//
// The marker is the only write to the cluster, and a repair keeps no state
// between runs. It is therefore safe to interrupt at any point and run again.
package repair

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/evidence"
	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Polling for a verdict, and for the LSO after the marker.
const (
	pollInterval = 500 * time.Millisecond
	maxPolls     = 20
)

// MarkerWriter is the part of kadm.Client that writes markers.
type MarkerWriter interface {
	WriteTxnMarkers(context.Context, ...kadm.TxnMarkers) (kadm.TxnMarkersResponses, error)
}

// Repairer plans and executes repairs in one cluster.
type Repairer struct {
	Client collector.Client
	Admin  MarkerWriter
	// Sweep configures the sweeps that give the verdict.
	Sweep collector.Options
	// Sleep waits between polls.
	Sleep func(time.Duration)
}

// Plan determines the verdict and the outcome. It writes nothing.
func (r *Repairer) Plan(ctx context.Context, req Request) (*Plan, error) {
	cluster, err := logread.Connect(ctx, r.Client)
	if err != nil {
		return nil, err
	}
	p, err := cluster.Partition(ctx, req.Topic, req.Partition)
	if err != nil {
		return nil, err
	}
	plan := &Plan{Request: req, clusterID: cluster.ID, lastStable: p.LastStable}
	start, restricted := req.StartOffset.Get()
	if p.LastStable == p.HighWatermark || restricted && p.LastStable > max(start, p.LogStart) {
		return plan, nil
	}
	if plan.Blocker, err = r.findBlocker(ctx, p); err != nil || plan.Blocker == nil || !plan.Blocker.Verdict.NeedsRepair() {
		return plan, err
	}
	return plan, plan.investigate(ctx, cluster)
}

// investigate adds the evidence and the fencing state of a confirmed blocker.
func (p *Plan) investigate(ctx context.Context, cluster *logread.Cluster) (err error) {
	b := p.Blocker
	p.producer, _ = b.Producer.Get()
	start, open := p.producer.Start.Get()
	if !open {
		return errors.New("the leader did not describe the producer: try again")
	}
	p.start = int64(start)
	if b.Verdict == lag.Hanging {
		current, err := cluster.DescribeTransaction(ctx, int32(b.Coordinator), b.TransactionalID)
		if err != nil {
			return err
		}
		p.Fenced = current.ProducerID == int64(p.producer.ID) && current.ProducerEpoch > int16(p.producer.Epoch)
	}
	p.Evidence, err = evidence.Gather(ctx, cluster, p.Topic, p.Partition, b)
	return err
}

// findBlocker sweeps until the partition's blocker has a verdict. It returns nil
// if the LSO moves. Each call starts a new runner, so that no verdict is carried
// over from an earlier call.
func (r *Repairer) findBlocker(ctx context.Context, p *logread.Partition) (*lag.Blocker, error) {
	options := r.Sweep
	options.LookUpAfter = time.Nanosecond
	options.Topics = func(name string) bool { return name == p.Topic }
	options.Disabled = []collector.Collector{collector.Groups, collector.Audits}
	runner := collector.NewRunner(r.Client, options)
	var blocker *lag.Blocker
	for range maxPolls {
		if runner.Sweep(ctx); ctx.Err() != nil {
			return nil, ctx.Err()
		}
		view := partitionView(runner.View(), p)
		logStart, _ := view.LogStart.Get()
		if lso, known := view.LastStable.Get(); known && (!view.Below || lso > max(lag.Offset(p.LastStable), logStart)) {
			return nil, nil
		}
		if blocker = view.Blocker; blocker != nil && blocker.Verdict != lag.Unknown {
			break
		}
		r.Sleep(pollInterval)
	}
	if blocker == nil {
		return nil, fmt.Errorf("the transaction that blocks %s could not be looked up: run lso-exporter diagnose", p)
	}
	return blocker, nil
}

// partitionView returns the zero value if the sweep missed the partition.
func partitionView(view *lag.View, p *logread.Partition) lag.PartitionView {
	for _, topic := range view.Topics {
		for _, partition := range topic.Partitions {
			if topic.Name == p.Topic && partition.Number == p.Number {
				return partition
			}
		}
	}
	return lag.PartitionView{}
}
