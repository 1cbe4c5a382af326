package collector

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/records"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/collector/internal/txn"
	"github.com/lso-exporter/lso-exporter/internal/garbage"
	"github.com/lso-exporter/lso-exporter/judge/auditcheck"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

// maxEarlyAudits limits the extra audits for one new internal topic.
const maxEarlyAudits = 5

// Runner sweeps a cluster in the background and keeps the last view. Reading the view
// never waits for a sweep.
type Runner struct {
	sweeper     *Sweeper
	tracker     *tracker.Tracker
	view        atomic.Pointer[lag.View]
	subscribers []func(*lag.View)

	auditor        *Auditor
	cluster        atomic.Pointer[lag.Cluster] // of the last sweep that read one
	audit          atomic.Pointer[lag.Audit]
	auditNow       chan struct{}
	internalTopics int // in the last sweep
	earlyAudits    int // since that number grew
}

// NewRunner returns a runner without a view. It panics if the options are invalid.
func NewRunner(client Client, options Options) *Runner {
	r := &Runner{sweeper: NewSweeper(client, options), auditor: NewAuditor(client, options), auditNow: make(chan struct{}, 1)}
	r.tracker = tracker.New(r.trackerSettings())
	r.sweeper.follow(r.tracker)
	return r
}

// coverageOf returns what sweeps with these options are meant to read.
func coverageOf(o Options) lag.Coverage {
	c := lag.Coverage{
		Scoped: o.scoped(), TopicsFiltered: o.Topics != nil, GroupsFiltered: o.Groups != nil,
		TransactionLog: o.TransactionLog && o.Shard.OwnsCluster(),
	}
	if o.Shard.Partial() {
		c.Shard = fmt.Sprintf("shard %d of %d", o.Shard.Index, o.Shard.Count)
	}
	for _, name := range []Collector{Offsets, Groups, Transactions} {
		// A scope of transactional IDs has no groups, so it lacks nothing without them.
		if !o.enabled(name) && (name != Groups || o.TransactionalIDs == nil) {
			c.Disabled = append(c.Disabled, string(name))
		}
	}
	return c
}

// Succeed returns a runner with a new client and options that continues with r's history
// and last view. Afterwards only r.View may be called. Succeed panics, without changing
// anything, if the options are invalid.
func (r *Runner) Succeed(client Client, options Options) *Runner {
	next := NewRunner(client, options)
	r.tracker.Reconfigure(next.trackerSettings())
	next.tracker = r.tracker
	next.sweeper.follow(r.tracker)
	next.view.Store(r.view.Load())
	next.sweeper.waiting = r.sweeper.waiting // so that the first sweep has retention deadlines
	next.sweeper.scope.inherit(&r.sweeper.scope)
	next.sweeper.handover = r.sweeper.handover
	if options.ScopeIdentity != r.sweeper.options.ScopeIdentity {
		next.sweeper.handover.claims = nil
	}
	// A position that is kept while the collector is off would later make old records count as new events.
	if !next.sweeper.options.enabled(TransactionLog) {
		next.sweeper.handover.log = records.Position{}
	}
	if next.sweeper.options.enabled(Audits) {
		next.audit.Store(r.audit.Load())
	}
	return next
}

// trackerSettings uses the effective interval, so that views of a slow cluster do not
// expire between sweeps.
func (r *Runner) trackerSettings() lag.Settings {
	o := &r.sweeper.options
	return lag.Settings{
		Period: r.sweeper.brokers.Interval(), StillAfter: o.StillAfter, StalledAfter: o.LookUpAfter,
		ReadUncommitted: o.ReadUncommitted, TellsTransaction: txn.NewScope(o.TransactionalIDs).Contains,
		Policy: o.Policy, Application: o.Application, Assigned: func(m lag.Member) bool { return !m.OutOfScope },
	}
}

// Run sweeps at once and then every period until ctx is done. It returns when no request
// is in flight. A sweep that is due while the previous one runs is skipped and counted.
// Audits run concurrently and delay no sweep.
func (r *Runner) Run(ctx context.Context) {
	defer r.sweeper.brokers.Wait()
	var audits sync.WaitGroup
	defer audits.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // otherwise, a panic would wait for the audits and leave a process that never sweeps
	o := &r.sweeper.options
	if o.AuditPeriod > 0 && o.enabled(Audits) {
		audits.Go(func() { r.runAudits(ctx) })
	}
	// Sweeps keep to a grid, so that jitter does not accumulate.
	for due := time.Now().Add(o.Period); ; due = due.Add(o.Period) {
		r.Sweep(ctx)
		for ; due.Before(time.Now()); due = due.Add(o.Period) {
			o.Observer.Sweep(Skipped, 0)
		}
		jitter := time.Duration((2*o.Random() - 1) * o.Jitter * float64(o.Period))
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(due) + jitter):
		}
	}
}

// runAudits audits at once, every AuditPeriod, and on request. After a failure it tries
// again one sweep period later.
func (r *Runner) runAudits(ctx context.Context) {
	defer r.auditor.brokers.Wait()
	for {
		r.Audit(ctx)
		wait := r.sweeper.options.AuditPeriod
		if a := r.audit.Load(); a != nil && a.Failure != "" {
			wait = min(wait, r.sweeper.options.Period)
		}
		select {
		case <-ctx.Done():
			return
		case <-r.auditNow:
		case <-time.After(wait):
		}
	}
}

// Audit audits the cluster once, for callers with their own clock. Views include the
// result from the next sweep on. It must not run concurrently with another audit.
func (r *Runner) Audit(ctx context.Context) {
	if !r.sweeper.options.Shard.OwnsCluster() {
		return
	}
	var cluster lag.Cluster
	if known := r.cluster.Load(); known != nil {
		cluster = *known
	}
	sample := r.auditor.audit(ctx, cluster)
	if ctx.Err() != nil {
		return
	}
	// Until a sweep succeeds, the failure is logged as that of the sweeps.
	if previous := r.audit.Swap(auditcheck.Judge(&sample)); sample.Failure != "" && cluster.Brokers != nil && (previous == nil || previous.Failure == "") {
		r.sweeper.options.Logger.Warn().Str("reason", sample.Failure).Msg("audit failed")
	}
}

// requestAudit starts an audit early. It reports false if one is already requested.
func (r *Runner) requestAudit() bool {
	select {
	case r.auditNow <- struct{}{}:
		return true
	default:
		return false
	}
}

// currentAudit returns the audit for a sweep. It requests a new one if the cluster has
// changed, or if an internal topic has been created, which happens on first use. The
// audit's broker may learn of that topic late, so the request is repeated a few times.
func (r *Runner) currentAudit(previous, topo *topology.Topology) *lag.Audit {
	if previous != nil && previous.Cluster.ID != topo.Cluster.ID {
		r.sweeper.options.Logger.Warn().Str("previous", previous.Cluster.ID).Str("cluster_id", topo.Cluster.ID).Msg("the bootstrap addresses lead to another cluster")
		r.audit.Store(nil)
		r.requestAudit()
	}
	a := r.audit.Load()
	if a == nil || a.Failure != "" {
		return a
	}
	n := min(len(topo.TransactionState), 1) + min(len(topo.ConsumerOffsets), 1)
	if n > r.internalTopics {
		r.earlyAudits = 0
	}
	r.internalTopics = n
	if n > a.Coordinating() && r.earlyAudits < maxEarlyAudits && r.requestAudit() {
		r.earlyAudits++
	}
	return a
}

// Sweep sweeps once and publishes the view, unless ctx ends first. It is for callers with
// their own clock and must not run concurrently with Run.
func (r *Runner) Sweep(ctx context.Context) {
	previous := r.sweeper.metadata.Last()
	sample := r.sweeper.Sweep(ctx)
	if ctx.Err() != nil {
		return
	}
	if cluster, known := sample.Cluster.Get(); known {
		r.cluster.Store(&cluster)
		r.sweeper.handover = r.sweeper.readers.handover()
		sample.Audit = r.currentAudit(previous, r.sweeper.metadata.Last())
	}
	r.tracker.SetPeriod(r.sweeper.brokers.Interval())
	garbage.AfterResponses()
	view := r.tracker.Observe(sample)
	view.Audit = auditcheck.WithGroups(view.Audit, view)
	r.sweeper.waiting = forecast.Waits(view, r.sweeper.waiting)
	r.view.Store(view)
	r.report(view)
	for _, f := range r.subscribers {
		f(view)
	}
	garbage.AfterSweep()
}

func (r *Runner) report(view *lag.View) {
	observer := r.sweeper.options.Observer
	errors := make(map[lag.MissKind]int)
	for i := range view.Missed {
		errors[view.Missed[i].Kind] += view.Missed[i].Count
	}
	for _, kind := range slices.Sorted(maps.Keys(errors)) {
		observer.Errors(kind, errors[kind])
	}
	if view.Skewed > 0 {
		observer.Skew(view.Skewed)
	}
	result := Partial
	switch {
	case view.Failure != "":
		result = Failed
	case view.Complete() && !view.LogBehind():
		result = Complete
	}
	observer.Sweep(result, view.Ended.Sub(view.Started))
}

// View returns the last view, which may have expired, or nil before the first sweep. It
// is safe for concurrent use.
func (r *Runner) View() *lag.View { return r.view.Load() }

// Subscribe calls f with each new view, after View returns it. f runs between sweeps and
// must not block. Subscribe must be called before Run.
func (r *Runner) Subscribe(f func(*lag.View)) { r.subscribers = append(r.subscribers, f) }
