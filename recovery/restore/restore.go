// Package restore produces the records of a backup again, as a compare-and-swap on the
// destination's log.
//
// A run reads the log, writes the copies in a transaction, and reads what arrived in
// between. It commits only if it would still decide the same. The log orders all writers,
// so this needs no lock, and a run can be killed at any point. recovery/README.md
// describes the protocol.
package restore

import (
	"context"
	"fmt"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
)

// Restorer plans and executes restores in one cluster.
type Restorer struct {
	Source logread.Source
	// Writer sends the requests of a producer.
	Writer produce.Client
	// Memory is the number of bytes that the process may use, if it is limited.
	Memory lag.OptionalInt[int64]
}

// Plan compares a backup with the cluster. It writes nothing.
func (r *Restorer) Plan(ctx context.Context, req Request) (*Plan, error) {
	run, err := r.start(ctx, req)
	if err != nil {
		return nil, err
	}
	return run.plan, nil
}

// Execute restores the records. The plan is nil if none was made. Otherwise it counts the
// restored records, also after an error.
func (r *Restorer) Execute(ctx context.Context, req Request) (*Plan, error) {
	req.Planned = nil
	run, err := r.start(ctx, req)
	if err != nil {
		return nil, err
	}
	if run.plan.Obstacle != nil {
		return run.plan, run.plan.Obstacle
	}
	if run.plan.Records > 0 && !run.abortDue {
		if err := run.announce(ctx); err != nil {
			return run.plan, explain(err)
		}
	}
	err = run.execute(ctx)
	run.count()
	switch {
	case err != nil && run.plan.Executed:
		return run.plan, fmt.Errorf("the restore stopped after %d records; run the same command again: %w", run.plan.Records, err)
	case err != nil:
		return run.plan, err
	case !run.plan.Executed:
		return run.plan, ErrNothing
	}
	return run.plan, nil
}
