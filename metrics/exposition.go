package metrics

import (
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Granularity is the finest level at which a group has series of its own.
type Granularity string

// The granularities.
const (
	PerPartition Granularity = "partition"
	PerTopic     Granularity = "topic"
	PerGroup     Granularity = "group"
	// Compact has totals per topic, and series per partition only where something is wrong.
	Compact Granularity = "compact"
)

// Options say what a page looks like.
type Options struct {
	// Cluster is the value of the label "cluster"; empty for no such label.
	Cluster string
	// Granularity; empty stands for PerPartition.
	Granularity Granularity
	// Without names the collectors whose metrics are left out. A view may hold
	// what they would show, as others need it too.
	Without []string
	// Scoped leaves out all that is not about one partition: what N exporters
	// that share a group between them would each show.
	Scoped bool
	// OwnIDs says that what the view tells of transactional ids is of those of a
	// scope: with Scoped, it is kept.
	OwnIDs bool
	// Shard leaves out the topics of other shards and, unless its Index is 0, the brokers.
	Shard shard.Shard
	// KafkaExporter adds metrics with the names and labels of kafka_exporter.
	KafkaExporter bool
	// Build and Fingerprint are shown as metrics.
	Build       Build
	Fingerprint string
	// Process has the metrics of the process and the Go runtime; nil for none.
	Process prometheus.Gatherer
	// Now is the clock by which views expire; nil stands for time.Now.
	Now func() time.Time
}

// shows says whether a metric has series under these options.
func (o Options) shows(s source) bool {
	switch {
	case slices.Contains(o.Without, s.Collector), s.kafkaExporter && !o.KafkaExporter:
		return false
	case o.Scoped && !s.everyScope && !slices.Contains(s.Labels, "partition") && !(o.OwnIDs && s.Collector == "transactions"):
		return false
	case o.Granularity == Compact:
		return !slices.Contains(notInCompact, s.Name)
	case s.level == compactTotal:
		return false
	case s.level == perTopic:
		return o.Granularity != PerGroup
	case s.level == perPartition:
		return o.Granularity == PerPartition
	}
	return true
}

// Exposition serves the last view that was published, and the exporter's own
// metrics with it. It is safe for concurrent use.
//
// It is an http.Handler for scrapes, and a prometheus.TransactionalGatherer for
// whoever wants the families themselves.
type Exposition struct {
	// Self counts what the exporter itself does.
	Self *Self

	options Options
	page    atomic.Pointer[page]
	own     prometheus.Gatherers
	scraped [encodings]atomic.Pointer[time.Time] // the last compressed scrape
}

// NewExposition returns an exposition that has no view yet.
func NewExposition(options Options) *Exposition {
	options = options.withDefaults()
	return newExposition(options, newSelf(options))
}

// Succeed returns an exposition under other options that goes on where e is:
// with its counters, if the value of the label cluster is the same, and with its
// last view until another one is published.
func (e *Exposition) Succeed(options Options) *Exposition {
	options = options.withDefaults()
	self := e.Self
	if options.Cluster != e.options.Cluster {
		self = newSelf(options)
	}
	self.forget(options.Without)
	next := newExposition(options, self)
	if last := e.page.Load(); last != nil {
		next.show(last.view)
	}
	return next
}

// withDefaults fills in what was left zero.
func (o Options) withDefaults() Options {
	if o.Granularity == "" || o.Granularity == Compact && o.Scoped { // a scope has no totals
		o.Granularity = PerPartition
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return o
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

// Withdraw leaves out the last view until another one is published.
func (e *Exposition) Withdraw() { e.page.Store(nil) }

// longestScrapeInterval is how long views are compressed ahead of the next scrape.
const longestScrapeInterval = 5 * time.Minute

// Publish replaces the view that is served. Views must be published in order. It
// compresses the view in the formats of recent scrapes before it returns. It panics
// if the view holds an object twice.
func (e *Exposition) Publish(view *lag.View) {
	cut := e.show(view)
	if !slices.Contains(e.options.Without, "transactions") {
		e.Self.seriesCut.WithLabelValues(blockingTransactionInfo).Add(float64(cut))
	}
	e.Self.sweepInterval.WithLabelValues().Set(view.Period.Seconds())
	e.Self.log.announce(view)
	e.Self.log.add(view.TransactionLog)
}

// show is Publish without counting; it returns how many series were cut.
func (e *Exposition) show(view *lag.View) (cut int) {
	next := newPage(view, &e.options)
	for format := range encodings {
		if at := e.scraped[format].Load(); at != nil && e.options.Now().Sub(*at) < longestScrapeInterval {
			next.compressed[format]()
		}
	}
	e.page.Store(next)
	return max(0, next.objects.cut)
}

// current is the page to be served now; nil when the last view has expired or
// there is none yet.
func (e *Exposition) current() *page {
	p := e.page.Load()
	if p == nil || p.view.Expired(e.options.Now()) {
		return nil
	}
	return p
}

// Gather implements prometheus.TransactionalGatherer: all families of the
// page, those of the view first. They must not be changed.
func (e *Exposition) Gather() ([]*dto.MetricFamily, func(), error) {
	return combined{e}.Gather()
}

// gather returns the page to be served now, nil for none, with the exporter's
// own metrics, among which is when that page's sweep ended: both are of one
// view, though another one may be published meanwhile.
func (e *Exposition) gather() (*page, []*dto.MetricFamily, error) {
	for {
		p := e.current()
		own, err := e.own.Gather()
		if e.current() == p {
			return p, own, err
		}
	}
}

// gatherLog returns what the transaction log has said so far, unless nothing is
// to be said of Kafka now.
func (e *Exposition) gatherLog() ([]*dto.MetricFamily, error) {
	if p := e.current(); p == nil || p.view.Failure != "" {
		return nil, nil
	}
	return e.Self.log.registry.Gather()
}

// ServeHTTP serves a scrape. Format negotiation and name[] parameters work as in
// promhttp.
func (e *Exposition) ServeHTTP(w http.ResponseWriter, r *http.Request) { combined{e}.ServeHTTP(w, r) }

// pageCollector makes the metrics that describe the page itself.
type pageCollector struct {
	exposition *Exposition

	partitions, groups, timestamp, success, altered *prometheus.Desc
}

func newPageCollector(e *Exposition) *pageCollector {
	desc := func(m Metric) *prometheus.Desc {
		return prometheus.NewDesc(m.Name, m.Help(), m.Labels, constLabels(e.options, m))
	}
	return &pageCollector{
		exposition: e,
		partitions: desc(partitions), groups: desc(groups),
		timestamp: desc(lastSweepTimestamp), success: desc(lastSweepSuccess), altered: desc(alteredLabelValues),
	}
}

// Describe implements prometheus.Collector.
func (c *pageCollector) Describe(descs chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.partitions, c.groups, c.timestamp, c.success, c.altered} {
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
		gauge(c.timestamp, float64(last.view.Ended.UnixMilli())/1000)
		if last.view.Complete() && c.exposition.current() != nil {
			success = 1
		}
	}
	gauge(c.success, success)
	shown := c.exposition.current()
	if shown == nil {
		shown = &page{objects: &objects{}}
	}
	gauge(c.partitions, float64(shown.objects.partitionCount))
	gauge(c.groups, float64(len(shown.objects.groups)))
	for _, label := range alterableLabels {
		gauge(c.altered, float64(shown.objects.altered[label]), label)
	}
}
