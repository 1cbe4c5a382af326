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
	// announced has the transactions whose intent this run has recorded.
	announced map[*saved]bool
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
		memory: newMemoryBudget(r.Memory), announced: make(map[*saved]bool),
	}
	return run, run.makePlan(ctx)
}

// makePlan is step 1 of the protocol. It writes nothing. An obstacle goes into the plan, and is no error.
func (r *run) makePlan(ctx context.Context) error {
	if err := r.loadBackup(ctx); err != nil {
		return err
	}
	if err := r.readDestinations(ctx); err != nil {
		return err
	}
	r.assumePlannedMarkers()
	r.plan.refuse(r.checkAnswers())
	if err := r.awaitBlockers(ctx); err != nil {
		return err
	}
	r.count()
	return r.check(ctx)
}
