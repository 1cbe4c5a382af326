package monitor

import (
	"fmt"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/judge/alert"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/monitor/outcomes"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/web"
)

// A Pipeline connects a collector to its conditions and metrics.
type Pipeline struct {
	Runner   *collector.Runner
	Activity *web.Activity
	// Outcomes adds evidence to the hangs of each view, once it is started.
	Outcomes outcomes.Finder
	// readsOutcomes means that Outcomes will be started.
	readsOutcomes bool
	// listener is the address that the exporter has bound, if it serves HTTP.
	listener net.Addr
	warn     func(message string)

	// subscribers get each view that the metrics have accepted.
	subscribers []func(*lag.View)
	view        atomic.Pointer[lag.View]
	result      collector.Result // of the sweep that is about to be published

	// mu ensures that a view arriving during a reload is published exactly once,
	// by the exposition that serves scrapes.
	mu         sync.Mutex
	exposition *metrics.Exposition

	// judging guards the trackers against a reload. judged and decided are their last results.
	judging    sync.Mutex
	conditions *condition.Tracker
	judged     atomic.Pointer[condition.Set]
	alerts     *alert.Tracker
	decided    atomic.Pointer[alert.Set]
}

// NewPipeline returns a pipeline that has not swept yet. It sets options.Observer,
// page.Judge and page.Alerts.
func NewPipeline(client collector.Client, options collector.Options, page metrics.Options) *Pipeline {
	p := &Pipeline{Activity: web.NewActivity(), warn: func(string) {}}
	p.conditions = condition.NewTracker(policyOf(options))
	p.alerts = alert.NewTracker(alert.Options{})
	page.Judge, page.Alerts = p.Judge, p.Alerts
	p.exposition = metrics.NewExposition(page)
	p.connect(collector.NewRunner, client, options)
	return p
}

// NewSerialPipeline returns the pipeline of a configuration on a clock that the caller advances.
// Its sweeps send one request at a time.
func NewSerialPipeline(client collector.Client, c config.Config, now func() time.Time) *Pipeline {
	options, page := collectorOptions(c), expositionOptions(c)
	options.Serial, options.Now, page.Now = true, now, now
	p := NewPipeline(client, options, page)
	p.Configure(c)
	return p
}

// View returns the last published view, or nil.
func (p *Pipeline) View() *lag.View { return p.view.Load() }

// Judge returns the conditions of the view that is being published, or was published last.
func (p *Pipeline) Judge(*lag.View) *condition.Set { return p.judged.Load() }

// Alerts returns the alerts of the view that is being published, or was published last.
func (p *Pipeline) Alerts(*lag.View) *alert.Set { return p.decided.Load() }

// judge is the step from a view to its conditions and alerts. Presenters only read its result.
func (p *Pipeline) judge(view *lag.View) {
	p.judging.Lock()
	defer p.judging.Unlock()
	conditions := p.conditions.Judge(view)
	p.decided.Store(p.alerts.Decide(view, conditions))
	p.judged.Store(conditions)
}

// Configure applies the settings of conditions and alerts from the next view on.
func (p *Pipeline) Configure(c config.Config) {
	if p.listener != nil { // the configured port may be 0
		c.Web.ListenAddresses = []string{p.listener.String()}
	}
	options := alertOptions(c)
	options.ReadsOutcomes = p.readsOutcomes && c.Transactions.Outcomes
	p.judging.Lock()
	defer p.judging.Unlock()
	p.conditions.Reconfigure(Policy(c))
	p.alerts.Reconfigure(options)
}

// SetPolicy replaces the policy of conditions from the next view on.
func (p *Pipeline) SetPolicy(policy condition.Policy) {
	p.judging.Lock()
	defer p.judging.Unlock()
	p.conditions.Reconfigure(policy)
}

// forget drops everything that is known about the cluster. The runner must have stopped.
func (p *Pipeline) forget() {
	p.Exposition().Withdraw()
	p.view.Store(nil)
	p.judging.Lock()
	defer p.judging.Unlock()
	p.conditions = condition.NewTracker(condition.Policy{})
	p.alerts = alert.NewTracker(alert.Options{})
}

// Exposition returns the handler that serves scrapes.
func (p *Pipeline) Exposition() *metrics.Exposition {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.exposition
}

// connect replaces the runner. The previous one must have stopped.
func (p *Pipeline) connect(newRunner func(collector.Client, collector.Options) *collector.Runner, client collector.Client, options collector.Options) {
	self := p.Exposition().Self
	options.Observer, options.OnThrottle = observer{self, p}, self.Throttle
	p.Activity.ForgetCollectors()
	p.Runner, p.subscribers = newRunner(client, options), nil
	p.Runner.Subscribe(p.publish)
}

// publish serves a view and counts its sweep. A view that the metrics reject is a failed
// sweep everywhere, so that one cluster's invalid responses do not end the process.
func (p *Pipeline) publish(view *lag.View) {
	p.Outcomes.Attach(view)
	if failure := p.expose(view); failure != "" {
		view, p.result = &lag.View{Started: view.Started, Ended: view.Ended, Period: view.Period, Failure: failure}, collector.Failed
		p.expose(view)
	}
	p.view.Store(view)
	p.count(p.result, view.Ended.Sub(view.Started))
	for _, f := range p.subscribers {
		f(view)
	}
}

// expose judges a view and publishes it as metrics, or logs and returns why that failed.
func (p *Pipeline) expose(view *lag.View) (failure string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if cause, stack := panicOf(func() { p.judge(view) }); cause != nil {
		failure = fmt.Sprint("internal error while judging a sweep; please report this bug: ", cause)
		p.warn(failure + "\n" + stack)
	} else if cause, _ := panicOf(func() { p.exposition.Publish(view) }); cause != nil {
		failure = fmt.Sprint("invalid data from the cluster: ", cause)
		p.warn(failure)
	}
	return failure
}

// panicOf runs a step, and returns the value and the stack of its panic, if any.
func panicOf(step func()) (cause any, stack string) {
	defer func() {
		if cause = recover(); cause != nil {
			stack = string(debug.Stack())
		}
	}()
	step()
	return nil, ""
}

func (p *Pipeline) count(result collector.Result, took time.Duration) {
	p.Exposition().Self.Sweep(string(result), took)
	p.Activity.Sweep(string(result), took)
}

// reconfigure replaces the exposition, keeping its counters and last view.
func (p *Pipeline) reconfigure(page metrics.Options) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exposition = p.exposition.Succeed(page)
}

// observer forwards collector events to the exporter's own metrics and to the
// status page, neither of which imports the collector.
type observer struct {
	*metrics.Self
	pipeline *Pipeline
}

// Collector implements collector.Observer.
func (o observer) Collector(name collector.Collector, success bool, took time.Duration) {
	o.Self.Collector(string(name), success, took)
	o.pipeline.Activity.Collector(string(name), success, took)
}

// Sweep implements collector.Observer.
func (o observer) Sweep(result collector.Result, took time.Duration) {
	if result == collector.Skipped {
		o.pipeline.count(result, took)
	} else {
		o.pipeline.result = result // publish counts it
	}
}

// Errors implements collector.Observer.
func (o observer) Errors(kind lag.MissKind, n int) {
	o.Self.Errors(kind, n)
	o.pipeline.Activity.Errors(kind, n)
}
