package monitor

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
)

// nameRetention is how long an application is known after a view last had it. It is longer than
// any transactions.census_interval.
const nameRetention = 48 * time.Hour

// reports builds the report of the last view on demand. One goroutine calls see, and any number
// may request reports. Those work on a snapshot, so they never hold up a sweep.
type reports struct {
	watch *diagnose.Watch
	last  atomic.Pointer[snapshot] // nil before the first view

	mu           sync.Mutex
	applications map[string]time.Time // when a view last had each
}

// snapshot is the state after one view.
type snapshot struct {
	watch  *diagnose.Watch
	report func() *diagnose.Report // builds it once
}

// newReports returns a reports without a view.
func newReports(c config.Config, kafka *collector.Kafka) *reports {
	o := diagnoseOptions(c, kafka)
	o.Unending = true
	return &reports{watch: diagnose.NewWatch(o), applications: make(map[string]time.Time)}
}

// see records the result of the next sweep.
func (r *reports) see(judged judge.Result) {
	r.watch.See(judged)
	r.watch.Investigate(attachedEvidence)
	r.recordApplications(judged.View)
	watch := r.watch.Snapshot()
	r.last.Store(&snapshot{watch, sync.OnceValue(watch.Report)})
}

// recordApplications remembers a view's applications. One view is not enough to tell an idle
// application from a wrong name.
func (r *reports) recordApplications(view *lag.View) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.applications, func(_ string, at time.Time) bool { return view.Ended.Sub(at) > nameRetention })
	for _, count := range view.TransactionalIDs.OrZero() {
		r.applications[count.Application] = view.Ended
	}
	if log := view.TransactionLog; log != nil {
		for _, name := range log.Applications {
			r.applications[name] = view.Ended
		}
	}
	for _, p := range view.AllPartitions {
		if name := p.Application; name != "" {
			r.applications[name] = view.Ended
		}
	}
}

// knows reports whether a recent view had an application.
func (r *reports) knows(application string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.applications[application].IsZero()
}

// report returns the report of the last view, or nil before the first.
func (r *reports) report() *diagnose.Report {
	if last := r.last.Load(); last != nil {
		return last.report()
	}
	return nil
}

// reportOn returns the report of the last view for a selection, or nil before the first.
func (r *reports) reportOn(s diagnose.Selection) *diagnose.Report {
	if last := r.last.Load(); last != nil {
		return last.watch.ReportOnSeen(s, r.knows)
	}
	return nil
}
