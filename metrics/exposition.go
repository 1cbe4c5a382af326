package metrics

import (
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
)

// Exposition serves the last published view and the exporter's own metrics. It
// implements http.Handler and prometheus.TransactionalGatherer, and is safe for
// concurrent use.
type Exposition struct {
	// Self holds the exporter's own metrics.
	Self *Self

	options Options
	page    atomic.Pointer[page]
	own     prometheus.Gatherers
}

// NewExposition returns an exposition that has no view yet.
func NewExposition(options Options) *Exposition {
	options = options.withDefaults()
	return newExposition(options, newSelf(options))
}

// Succeed returns a replacement for e with new options. It keeps e's counters if the
// cluster label is unchanged, and serves e's last view until the next is published.
func (e *Exposition) Succeed(options Options) *Exposition {
	options = options.withDefaults()
	self := e.Self
	if options.Cluster != e.options.Cluster || options.ClusterLabel != e.options.ClusterLabel {
		self = newSelf(options)
	}
	self.forget(options.Without)
	next := newExposition(options, self)
	if last := e.page.Load(); last != nil {
		self.log.assignLabels(last.objects.View)
		next.show(last.objects.Result, last)
	}
	return next
}

func newExposition(options Options, self *Self) *Exposition {
	e := &Exposition{Self: self, options: options}
	page := prometheus.NewRegistry()
	page.MustRegister(newPageCollector(e))
	page.MustRegister(infos(options)...)
	e.own = prometheus.Gatherers{e.Self.registry, page}
	if !slices.Contains(options.Without, txnlog) {
		e.own = append(e.own, prometheus.GathererFunc(e.gatherLog))
	}
	if options.Process != nil {
		e.own = append(e.own, options.Process)
	}
	return e
}

// Withdraw stops serving the last view.
func (e *Exposition) Withdraw() { e.page.Store(nil) }

// Publish replaces the result that is served. Results must be published in order. It
// panics if the view holds an object twice.
func (e *Exposition) Publish(judged judge.Result) {
	view := judged.View
	e.Self.log.assignLabels(view)
	for metric, n := range e.show(judged, e.page.Load()) {
		e.Self.counter(seriesCut, metric).Add(float64(n))
	}
	e.Self.gauge(sweepInterval).Set(view.Period.Seconds())
	e.Self.log.announce(view)
	e.Self.log.add(view)
}

// show is Publish without updating counters. It returns the number of omitted series by metric.
func (e *Exposition) show(judged judge.Result, previous *page) (cut map[string]int) {
	next := newPage(judged, &e.options, e.Self.log.applications)
	if limit := e.options.SampleLimit; limit > 0 {
		own, _ := e.own.Gather() // a scrape counts them again
		next = next.with(inventoryOf(next).fit(limit, countOwn(own), previous.omitted()))
		next.selection.addOmitted(next.objects.cut, own)
	}
	e.page.Store(next)
	return next.objects.cut
}

// EssentialSamples returns how many samples of a scrape cannot be omitted, and Options.SampleLimit.
// The number is 0 without a limit or a view.
func (e *Exposition) EssentialSamples() (samples, limit int) {
	if p := e.current(); p != nil && p.selection != nil {
		samples = p.selection.essential
	}
	return samples, e.options.SampleLimit
}

// Granularity returns the granularity in effect.
func (e *Exposition) Granularity() Granularity { return e.options.Granularity }

// Series returns how many series of the view a scrape has at a granularity, without the
// exporter's own and before a sample limit. It is 0 if there is no view.
func (e *Exposition) Series(granularity Granularity) (n int) {
	p := e.current()
	if p == nil {
		return 0
	}
	if options := e.options; granularity != options.Granularity {
		options.Granularity = granularity
		p = newPage(p.objects.Result, &options, e.Self.log.applications)
	}
	p = p.with(nil)
	for i := range sources {
		p.each(&sources[i], func([]*label, float64) { n++ })
	}
	return n
}

// current returns the page to serve, or nil if the view is missing or expired.
func (e *Exposition) current() *page {
	p := e.page.Load()
	if p == nil || p.objects.View.Expired(e.options.Now()) {
		return nil
	}
	return p
}

// Gather implements prometheus.TransactionalGatherer. The view's families come first.
// Callers must not modify them.
func (e *Exposition) Gather() ([]*dto.MetricFamily, func(), error) {
	return combined{e}.Gather()
}

// gather returns the current page, or nil, and the exporter's own metrics. The last
// sweep's timestamp belongs to that page, even if another view is published meanwhile.
func (e *Exposition) gather() (*page, []*dto.MetricFamily, error) {
	for {
		p := e.current()
		own, err := e.own.Gather()
		if e.current() != p {
			continue
		}
		if p != nil && p.selection != nil {
			p = e.makeRoom(p, countOwn(own))
			own = slices.DeleteFunc(own, p.selection.omits)
		}
		return p, own, err
	}
}

// makeRoom returns a page that fits beside the exporter's own samples. Their number can grow between
// two views, for example with a broker's first error.
func (e *Exposition) makeRoom(p *page, own ownSamples) *page {
	if own == p.selection.own {
		return p
	}
	next := p.with(p.selection.fit(e.options.SampleLimit, own, p.omitted()))
	e.page.CompareAndSwap(p, next)
	return next
}

// gatherLog returns the transaction log metrics, unless there is no current data.
func (e *Exposition) gatherLog() ([]*dto.MetricFamily, error) {
	if p := e.current(); p == nil || p.objects.View.Failure != "" {
		return nil, nil
	}
	return e.Self.log.registry.Gather()
}

// ServeHTTP serves a scrape. Format negotiation and name[] parameters work as in
// promhttp.
func (e *Exposition) ServeHTTP(w http.ResponseWriter, r *http.Request) { combined{e}.ServeHTTP(w, r) }

// pageCollector collects the metrics that describe the current view.
type pageCollector struct {
	exposition *Exposition

	partitions, groups, timestamp, success, altered, current *prometheus.Desc
}

func newPageCollector(e *Exposition) *pageCollector {
	desc := func(m Metric) *prometheus.Desc {
		return prometheus.NewDesc(m.Name, m.Help(), m.Labels, constLabels(e.options, m))
	}
	return &pageCollector{
		exposition: e,
		partitions: desc(partitions), groups: desc(groups),
		timestamp: desc(lastSweepTimestamp), success: desc(lastSweepSuccess), altered: desc(alteredLabelValues),
		current: desc(alertsCurrent),
	}
}

// Describe implements prometheus.Collector.
func (c *pageCollector) Describe(descs chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.partitions, c.groups, c.timestamp, c.success, c.altered, c.current} {
		descs <- d
	}
}

// Collect implements prometheus.Collector.
func (c *pageCollector) Collect(samples chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		samples <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	success := 0.0
	if last := c.exposition.page.Load(); last != nil {
		gauge(c.timestamp, float64(last.objects.View.Ended.UnixMilli())/1000)
		if view := last.objects.View; view.Complete() && !view.LogBehind() && c.exposition.current() != nil {
			success = 1
		}
	}
	gauge(c.success, success)
	shown := c.exposition.current()
	if shown == nil {
		shown = &page{objects: &objects{Result: judge.Result{Alerts: &alert.Set{}}}}
	}
	gauge(c.current, oneIf(shown.objects.Alerts.Current), shardLabel(c.exposition.options.Shard), "true")
	gauge(c.partitions, float64(shown.objects.partitionCount))
	gauge(c.groups, float64(len(shown.objects.groups)))
	for _, label := range alterableLabels {
		gauge(c.altered, float64(shown.objects.altered[label]), label)
	}
	if c.exposition.options.MemberLag {
		gauge(c.altered, float64(shown.objects.altered[clientIDLabel]), clientIDLabel)
	}
}
