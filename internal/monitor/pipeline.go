package monitor

import (
	"fmt"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/web"
)

// A Pipeline connects a collector to the metrics that it feeds.
type Pipeline struct {
	Runner   *collector.Runner
	Activity *web.Activity
	warn     func(message string)

	// mu ensures that a view arriving during a reload is published exactly once,
	// by the exposition that serves scrapes.
	mu         sync.Mutex
	exposition *metrics.Exposition
}

// NewPipeline returns a pipeline that has not swept yet. It sets options.Observer.
func NewPipeline(client collector.Client, options collector.Options, page metrics.Options) *Pipeline {
	p := &Pipeline{Activity: web.NewActivity(), exposition: metrics.NewExposition(page), warn: func(string) {}}
	p.connect(collector.NewRunner, client, options)
	return p
}

// Exposition returns the handler that serves scrapes.
func (p *Pipeline) Exposition() *metrics.Exposition {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.exposition
}

// connect replaces the runner. The previous one must have stopped.
func (p *Pipeline) connect(newRunner func(collector.Client, collector.Options) *collector.Runner, client collector.Client, options collector.Options) {
	options.Observer = observer{p.Exposition().Self, p.Activity}
	p.Runner = newRunner(client, options)
	p.Runner.Subscribe(p.publish)
}

// publish serves a view. A view that the metrics reject counts as a failed sweep, so
// that one cluster's invalid responses do not end the process.
func (p *Pipeline) publish(view *lag.View) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer func() {
		if cause := recover(); cause != nil {
			failure := fmt.Sprint("invalid data from the cluster: ", cause)
			p.warn(failure)
			p.exposition.Publish(&lag.View{Started: view.Started, Ended: view.Ended, Period: view.Period, Failure: failure})
		}
	}()
	p.exposition.Publish(view)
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
	activity *web.Activity
}

var _ collector.ThrottleObserver = observer{}

// Collector implements collector.Observer.
func (o observer) Collector(name collector.Collector, success bool, took time.Duration) {
	o.Self.Collector(string(name), success, took)
	o.activity.Collector(string(name), success, took)
}

// Sweep implements collector.Observer.
func (o observer) Sweep(result collector.Result, took time.Duration) {
	o.Self.Sweep(string(result), took)
	o.activity.Sweep(string(result), took)
}

// Errors implements collector.Observer.
func (o observer) Errors(kind lag.MissKind, n int) {
	o.Self.Errors(kind, n)
	o.activity.Errors(kind, n)
}
