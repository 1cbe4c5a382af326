package repair

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// Repairer plans and executes repairs in one cluster.
type Repairer struct {
	// Restorer reads the cluster, and produces the records of a rewrite. Its Writer also sends the markers.
	restore.Restorer
	// Sweep configures the sweeps that prove a transaction ownerless.
	Sweep collector.Options
	// Log receives a line for each completed step.
	Log func(line string)
}

func (r *Repairer) logf(format string, a ...any) { r.Log(fmt.Sprintf(format, a...)) }

func (r *Repairer) fail(i *Item, err error) {
	i.Error = err.Error()
	r.logf("%s: %v", i, err)
}

func (r *Repairer) finish(i *Item, err error) {
	i.Done = err == nil
	if err != nil {
		r.fail(i, err)
	}
}
