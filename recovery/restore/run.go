package restore

import (
	"context"

	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
)

// run is the state of one dry run or restore.
type run struct {
	Request
	cluster *logread.Cluster
	ledger  *ledger.Ledger
	writer  *produce.Writer
	plan    *Plan
	memory  *memoryBudget
	saved   []*saved
	// destinations lacks internal topics.
	destinations []*destination
	byPartition  map[logread.TopicPartition]*destination
	// abortDue reports that Request.Abort has yet to be called.
	abortDue bool
	// own is the producer ID of the run's open transaction, or noProducer.
	own int64
}

// start returns a run that has made its plan.
func (r *Restorer) start(ctx context.Context, req Request) (*run, error) {
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return nil, err
	}
	run := &run{
		Request: req, cluster: cluster, writer: produce.NewWriter(cluster, r.Writer), plan: &Plan{Format: 1},
		byPartition: make(map[logread.TopicPartition]*destination), abortDue: req.Abort != nil, own: noProducer,
		memory: newMemoryBudget(r.Memory),
	}
	if err := run.prepare(ctx); err != nil {
		return nil, err
	}
	for producer, marker := range req.Planned {
		if d := run.byPartition[producer.Partition]; d != nil {
			d.end(producer.ID, marker)
		}
	}
	run.plan.refuse(run.checkAnswers())
	if err := run.settle(ctx); err != nil {
		return nil, err
	}
	run.count()
	return run, run.check(ctx)
}
