package monitor

import (
	"sync"
	"sync/atomic"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
)

// reports builds the report of the last view on demand. One goroutine calls see, and any number
// may request reports. Those work on a snapshot, so they never hold up a sweep.
type reports struct {
	watch *diagnose.Watch
	last  atomic.Pointer[snapshot] // nil before the first view

	producers seenProducers
}

// snapshot is the state after one view.
type snapshot struct {
	watch  *diagnose.Watch
	report func() *diagnose.Report // builds it once
}

// newReports returns a reports without a view.
func newReports(c config.Config, kafka *collector.Kafka) *reports {
	r, o := &reports{}, diagnoseOptions(c, kafka)
	o.Unending, o.SeenProducers = true, r.producers.has
	r.watch = diagnose.NewWatch(o)
	return r
}

// see records the result of the next sweep.
func (r *reports) see(judged judge.Result) {
	r.watch.See(judged)
	r.watch.Investigate(attachedEvidence)
	r.producers.observe(judged.View)
	watch := r.watch.Snapshot()
	r.last.Store(&snapshot{watch, sync.OnceValue(watch.Report)})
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
		return last.watch.ReportOn(s)
	}
	return nil
}
