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
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/recovery/outcomes"
	"github.com/lso-exporter/lso-exporter/recovery/pastlog"
	"github.com/lso-exporter/lso-exporter/web"
)

// A Pipeline connects a collector to a judge, and the judge to the metrics and other presenters.
type Pipeline struct {
	Runner   *collector.Runner
	Activity *web.Activity
	// PastLog adds what happened before the first view, once it is started.
	PastLog pastlog.Reader
	// Outcomes adds evidence to the hangs of each view, once it is started.
	Outcomes outcomes.Finder
	// readsOutcomes means that Outcomes will be started.
	readsOutcomes bool
	// listener is the address that the exporter has bound, if it serves HTTP.
	listener net.Addr
	warn     func(message string)

	// subscribers get each result that the metrics have accepted.
	subscribers []func(judge.Result)
	last        atomic.Pointer[judge.Result] // nil before the first sweep
	sweep       collector.Result             // of the sweep that is about to be published

	// mu ensures that a view arriving during a reload is judged and published exactly once,
	// by the exposition that serves scrapes.
	mu    sync.Mutex
	judge *judge.Judge
	// applicationOf returns the application of a transactional ID. It is nil before Configure.
	applicationOf func(id string) string
	exposition    *metrics.Exposition
}

// NewPipeline returns a pipeline that has not swept yet. It sets options.Observer.
func NewPipeline(client collector.Client, options collector.Options, judging judge.Options, page metrics.Options) *Pipeline {
	p := &Pipeline{Activity: web.NewActivity(), warn: func(string) {}, judge: judge.New(judging), exposition: metrics.NewExposition(page)}
	p.connect(collector.NewRunner, client, options)
	return p
}

// NewSerialPipeline returns the pipeline of a configuration on a clock that the caller advances.
// Its sweeps send one request at a time.
func NewSerialPipeline(client collector.Client, c config.Config, now func() time.Time) *Pipeline {
	options, page := collectorOptions(c), expositionOptions(c)
	options.Serial, options.Now, page.Now = true, now, now
	return NewPipeline(client, options, judgeOptions(c), page)
}

// Last returns the last published result, or the zero value.
func (p *Pipeline) Last() judge.Result {
	if last := p.last.Load(); last != nil {
		return *last
	}
	return judge.Result{}
}

// View returns the last published view, or nil.
func (p *Pipeline) View() *lag.View { return p.Last().View }

// Configure applies the settings of conditions and alerts from the next view on.
func (p *Pipeline) Configure(c config.Config) {
	if p.listener != nil { // the configured port may be 0
		c.Web.ListenAddresses = []string{p.listener.String()}
	}
	options := judgeOptions(c)
	options.Alerts.ReadsOutcomes = p.readsOutcomes && c.Transactions.Outcomes
	p.mu.Lock()
	defer p.mu.Unlock()
	p.judge.Reconfigure(options)
	p.applicationOf = c.Declared().ApplicationOf
}

// forget drops everything that is known about the cluster. The runner must have stopped, and
// Configure must follow.
func (p *Pipeline) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exposition.Withdraw()
	p.last.Store(nil)
	p.judge = judge.New(judge.Options{})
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

// publish serves a view and counts its sweep. A view that the judge or the metrics reject is a
// failed sweep everywhere, so that one cluster's invalid responses do not end the process.
func (p *Pipeline) publish(view *lag.View) {
	p.Outcomes.Examine(p.PastLog.Attach(view), view.Ended)
	p.Outcomes.Attach(view)
	judged, failure := p.expose(view)
	if failure != "" {
		p.sweep = collector.Failed
		judged, _ = p.expose(&lag.View{Started: view.Started, Ended: view.Ended, Period: view.Period, Failure: failure})
	}
	p.last.Store(&judged)
	p.count(p.sweep, view.Ended.Sub(view.Started))
	for _, f := range p.subscribers {
		f(judged)
	}
}

// expose judges a view and publishes it as metrics, or logs and returns why that failed. If the
// judge fails, the result has the view with the last conditions and alerts.
func (p *Pipeline) expose(view *lag.View) (judged judge.Result, failure string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range view.EndedHangs {
		if e := &view.EndedHangs[i]; e.TransactionalID != "" && p.applicationOf != nil {
			e.Application = p.applicationOf(e.TransactionalID)
		}
	}
	judged = p.Last()
	judged.View = view
	if cause, stack := panicOf(func() { judged = p.judge.Next(view) }); cause != nil {
		failure = fmt.Sprint("internal error while judging a sweep; please report this bug: ", cause)
		p.warn(failure + "\n" + stack)
	} else if cause, _ := panicOf(func() { p.exposition.Publish(judged) }); cause != nil {
		failure = fmt.Sprint("invalid data from the cluster: ", cause)
		p.warn(failure)
	}
	return judged, failure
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
		o.pipeline.sweep = result // publish counts it
	}
}

// Errors implements collector.Observer.
func (o observer) Errors(kind lag.MissKind, n int) {
	o.Self.Errors(kind, n)
	o.pipeline.Activity.Errors(kind, n)
}
