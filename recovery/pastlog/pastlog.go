// Package pastlog reads the hour of the transaction log that precedes an exporter's start, so that a restart
// hides neither a timeout nor the abort of committed records.
//
// The sweeps read that log from its end. Once they have a position in a partition, this package reads the
// partition backward, on a connection of its own. It then asks which partitions of the aborted transactions
// have had a leader election, and leaves the examination of those to package outcomes.
package pastlog

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Options configure a Reader.
type Options struct {
	// Connect returns a client and a function that closes it.
	Connect func() (logread.Client, func(), error)
	// Application returns the application of a transactional ID.
	Application func(id string) string
	// TimeoutsOn selects the topics whose timeouts are reported, and AbortsOn those whose aborts are examined.
	// Nil selects all.
	TimeoutsOn, AbortsOn func(topic string) bool
	// OnlyTimeouts turns the search for elections off.
	OnlyTimeouts bool
	// Warn receives each new shortfall.
	Warn func(message string)
}

// An Election is one that an aborted transaction can span.
type Election struct {
	evidence.Election
	logread.TopicPartition
	ClusterID, TopicID string
	// Since is the start of the period that was searched.
	Since time.Time
}

// A Reader reads the past hour once for each cluster. The zero value reads nothing until Start is called.
// It is safe for concurrent use.
type Reader struct {
	mu      sync.Mutex
	options Options
	search  *search // nil until a sweep has read the log

	ctx     context.Context
	stop    context.CancelFunc
	working bool
	worker  sync.WaitGroup
	warned  string // the last shortfall
}

// Start applies options, and allows reads until ctx is done or Stop is called.
func (r *Reader) Start(ctx context.Context, o Options) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ctx, r.stop = context.WithCancel(ctx)
	if r.options.OnlyTimeouts && !o.OnlyTimeouts {
		r.search = nil // it has kept no aborts
	}
	r.options = o
}

// Stop ends the reads. The next Start continues them.
func (r *Reader) Stop() {
	r.mu.Lock()
	if r.stop != nil {
		r.stop()
	}
	r.mu.Unlock()
	r.worker.Wait()
}

// Attach sets the PastLog of a new view, and starts the reads that are due. It does not wait for them. It
// returns the elections that were found since the last call.
func (r *Reader) Attach(view *lag.View) []Election {
	r.mu.Lock()
	defer r.mu.Unlock()
	cluster, known := view.Cluster.Get()
	if r.ctx == nil || !known || !view.Coverage.TransactionLog {
		return nil
	}
	if r.search != nil && r.search.cluster != cluster.ID {
		r.search = nil
	}
	if r.search == nil && slices.Contains(view.LogCoverage.Unread, false) {
		r.search = newSearch(cluster.ID, len(view.LogCoverage.Unread), view.Ended)
	}
	s := r.search
	if s == nil {
		return nil
	}
	s.observe(view)
	if !r.working && r.ctx.Err() == nil && s.hasWork() {
		r.working = true
		w := &worker{Options: r.options, mu: &r.mu, search: s}
		ctx := r.ctx
		r.worker.Go(func() {
			w.run(ctx)
			r.mu.Lock()
			defer r.mu.Unlock()
			r.working = false
		})
	}
	var elections []Election
	view.PastLog, elections = s.report(r.options)
	if shortfall := view.PastLog.Shortfall; shortfall != "" && shortfall != r.warned {
		r.warned = shortfall
		r.options.Warn(shortfall + "; to search the rest, run lso-exporter repair --all")
	}
	return elections
}
