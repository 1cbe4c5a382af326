package monitor

import (
	"sync"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// reports builds the report of the last view on demand. It is safe for concurrent use.
type reports struct {
	mu    sync.Mutex
	watch *diagnose.Watch
	seen  bool
	last  *diagnose.Report // nil until the last view's report is requested
}

// newReports returns a reports without a view.
func newReports(c config.Config, kafka *collector.Kafka, judge func(*lag.View) *condition.Set) *reports {
	o := diagnoseOptions(c, kafka)
	o.Unending, o.Judge = true, judge
	return &reports{watch: diagnose.NewWatch(o)}
}

// see records the view of the next sweep.
func (r *reports) see(view *lag.View) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watch.See(view)
	r.seen, r.last = true, nil
}

// report returns the report of the last view, or nil before the first.
func (r *reports) report() *diagnose.Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last == nil && r.seen {
		r.last = r.watch.Report()
	}
	return r.last
}

// reportOn returns the report of the last view for a selection, or nil before the first.
func (r *reports) reportOn(s diagnose.Selection) *diagnose.Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.seen {
		return nil
	}
	return r.watch.ReportOn(s)
}
