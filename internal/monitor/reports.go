package monitor

import (
	"maps"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// reports builds the report of the last view on demand. It is safe for concurrent use.
type reports struct {
	mu    sync.Mutex
	watch *diagnose.Watch
	seen  bool
	last  *diagnose.Report // nil until the last view's report is requested

	applications map[string]time.Time // when a view last had each
}

// newReports returns a reports without a view.
func newReports(c config.Config, kafka *collector.Kafka, judge func(*lag.View) *condition.Set) *reports {
	o := diagnoseOptions(c, kafka)
	o.Unending, o.Judge = true, judge
	return &reports{watch: diagnose.NewWatch(o), applications: make(map[string]time.Time)}
}

// see records the view of the next sweep.
func (r *reports) see(view *lag.View) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watch.See(view)
	r.watch.Investigate(attachedEvidence)
	r.seen, r.last = true, nil
	r.recordApplications(view)
}

// recordApplications remembers a view's applications. One view is not enough to tell an idle
// application from a wrong name.
func (r *reports) recordApplications(view *lag.View) {
	maps.DeleteFunc(r.applications, func(_ string, at time.Time) bool { return view.Ended.Sub(at) > nameRetention })
	counts, _ := view.TransactionalIDs.Get()
	for _, count := range counts {
		r.applications[count.Application] = view.Ended
	}
	if log := view.TransactionLog; log != nil {
		for _, name := range log.Applications {
			r.applications[name] = view.Ended
		}
	}
	for _, topic := range view.Topics {
		for i := range topic.Partitions {
			if name := topic.Partitions[i].Application; name != "" {
				r.applications[name] = view.Ended
			}
		}
	}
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
	return r.watch.ReportOnSeen(s, func(application string) bool { return !r.applications[application].IsZero() })
}
