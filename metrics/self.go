package metrics

import (
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lso-exporter/lso-exporter/lag"
)

// own declares a metric of the exporter itself.
func own(name string, t Type, unit, meaning string, labels ...string) Metric {
	return Metric{Name: name, Type: t, Unit: unit, Meaning: meaning, Labels: labels, Cluster: true}
}

// ofProcess marks a metric as one of the process, not of one cluster's sweeps.
func ofProcess(m Metric) Metric {
	m.Cluster = false
	return m
}

var (
	sweepDuration = own("lso_exporter_sweep_duration_seconds", Histogram, "seconds",
		"Duration of sweeps, excluding skipped ones.")
	sweeps = own("lso_exporter_sweeps_total", Counter, "sweeps",
		"Total sweeps, by result: complete, partial (some data is missing), failed (no data) or skipped (the previous sweep was still running).", "result")
	lastSweepTimestamp = Metric{
		Name: "lso_exporter_last_sweep_timestamp_seconds", Type: Gauge, Unit: "seconds since the epoch", Cluster: true,
		Meaning: "Time at which the last sweep ended.",
		Sparse:  "once a sweep has ended",
	}
	lastSweepSuccess = Metric{
		Name: "lso_exporter_last_sweep_success", Type: Gauge, Cluster: true,
		Meaning: "1 if the last sweep read everything and its data has not expired, otherwise 0.",
	}
	sweepInterval = Metric{
		Name: "lso_exporter_sweep_interval_seconds", Type: Gauge, Unit: "seconds", Cluster: true,
		Meaning: "Effective time between sweeps: sweep.interval, or a multiple of it while sweeps take longer. A view expires after three times this.",
		Sparse:  "once a sweep has ended",
	}
	throttled = Metric{
		Name: "lso_exporter_throttle_seconds_total", Type: Counter, Unit: "seconds", Cluster: true, Labels: []string{"broker"},
		Meaning: "Total throttle time that client quotas imposed on the exporter, by broker ID (seed for a bootstrap address).",
		Sparse:  "once the broker has throttled",
	}
	readGap = Metric{
		Name: "lso_exporter_read_gap_seconds", Type: Histogram, Unit: "seconds", Cluster: true,
		Meaning: "Time between a broker's responses for the high watermark and the last stable offset. Shorter transactions can go unnoticed.",
	}
	collectorSuccess = own("lso_exporter_collector_success", Gauge, "",
		"1 when the collector read everything in the last sweep, else 0.", "collector")
	collectorDuration = own("lso_exporter_collector_duration_seconds", Gauge, "seconds",
		"How long the collector took in the last sweep.", "collector")
	requests = own("lso_exporter_requests_total", Counter, "requests",
		"Requests to Kafka, by API, broker ID (seed for a bootstrap address) and error (none, or a kind as in lso_exporter_errors_total).", "api", "broker", "error")
	auditRequests = own("lso_exporter_audit_requests_total", Counter, "requests",
		"Total requests sent by audits. lso_exporter_requests_total includes them.")
	requestDuration = own("lso_exporter_request_duration_seconds", Histogram, "seconds",
		"Latency of requests to Kafka, by API.", "api")
	partitions = own("lso_exporter_partitions", Gauge, "partitions",
		"Partitions in the last view; 0 when the last view has expired.")
	groups = own("lso_exporter_groups", Gauge, "groups",
		"Groups in the last view; 0 when the last view has expired.")
	errorsTotal = own("lso_exporter_errors_total", Counter, "errors",
		"Total collection errors, by kind. A failed broker is one error, whatever the number of its partitions.", "kind")
	seriesCut = Metric{
		Name: "lso_exporter_series_cut_total", Type: Counter, Unit: "series", Cluster: true,
		Meaning: "Total series omitted because of sample_limit or the limit of a metric, counted in every sweep.",
		Labels:  []string{"metric"},
	}
	clockSkew = own("lso_exporter_clock_skew_total", Counter, "timestamps",
		"Total record timestamps that were more than a second ahead of the exporter's clock.")
	alteredLabelValues = own("lso_exporter_altered_label_values", Gauge, "values",
		"Names that were altered because they exceed 511 bytes or are not valid UTF-8, by label.", "label")
	buildInfo = ofProcess(own("lso_exporter_build_info", Gauge, "",
		"Always 1. The exporter's version.", "version", "revision", "goversion"))
	reloadSuccessful = ofProcess(own("lso_exporter_config_last_reload_successful", Gauge, "",
		"1 if the last configuration load succeeded, otherwise 0."))
	reloadTimestamp = ofProcess(own("lso_exporter_config_last_reload_success_timestamp_seconds", Gauge, "seconds since the epoch",
		"Time of the last successful configuration load."))
	configInfo = ofProcess(own("lso_exporter_config_info", Gauge, "",
		"Always 1. Fingerprint of the configuration in effect, and the granularity of group metrics.", "fingerprint", "granularity"))
)

// recorded are the own metrics that Self registers and updates.
var recorded = []Metric{
	sweepDuration, sweepInterval, throttled, sweeps, readGap, collectorSuccess, collectorDuration,
	requests, auditRequests, requestDuration, errorsTotal, clockSkew, seriesCut, reloadSuccessful, reloadTimestamp,
}

// selfMetrics are all own metrics. Those that are not recorded come from the last view
// or the options.
var selfMetrics = slices.Concat(recorded, []Metric{
	lastSweepTimestamp, lastSweepSuccess, partitions, groups, alteredLabelValues, buildInfo, configInfo, shardInfo,
})

var shardInfo = Metric{
	Name: "lso_exporter_shard_info", Type: Gauge, Labels: []string{"shard", "shards"}, Cluster: true,
	Meaning: "Always 1. The index of this shard and the number of shards.", Sparse: "with shard.count above 1",
}

// errorKinds lists the error kinds, so that each has a sample from startup.
var errorKinds = []lag.MissKind{
	lag.MissUnreachable, lag.MissTLS, lag.MissAuthentication, lag.MissTimeout, lag.MissSuspended, lag.MissNoLeader, lag.MissLeaderChanged,
	lag.MissOffsetNotAvailable, lag.MissTopicGone, lag.MissInconsistent, lag.MissNoCoordinator, lag.MissUnauthorized,
	lag.MissAPIMissing, lag.MissThrottled, lag.MissWrongCluster, lag.MissWrongBroker, lag.MissDeadline, lag.MissOther,
}

// SweepResults lists the sweep results, so that each has a sample from startup.
var SweepResults = []string{"complete", "partial", "failed", "skipped"}

// alterableLabels are the labels whose values are names that clients choose.
var alterableLabels = []string{"application", "group", "protocol_type", "topic", "transactional_id"}

// durationBuckets range from a loopback response to the longest deadline.
var durationBuckets = []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30}

// Self holds the exporter's own metrics. Its methods are fast and safe for concurrent
// use.
type Self struct {
	registry *prometheus.Registry
	log      *logSums
	vectors  map[string]prometheus.Collector // by metric name; constant after newSelf
}

// newSelf registers the recorded metrics. A counter or histogram without labels starts
// at zero, unless it is sparse. A gauge has no sample until it is set.
func newSelf(o Options) *Self {
	s := &Self{registry: prometheus.NewRegistry(), log: newLogSums(o), vectors: make(map[string]prometheus.Collector)}
	for _, m := range recorded {
		fromStartup := len(m.Labels) == 0 && m.Sparse == ""
		switch m.Type {
		case Counter:
			s.vectors[m.Name] = counterVec(o, m)
			if fromStartup {
				s.counter(m)
			}
		case Histogram:
			s.vectors[m.Name] = histogramVec(o, m)
			if fromStartup {
				s.histogram(m)
			}
		default:
			s.vectors[m.Name] = gaugeVec(o, m)
		}
		s.registry.MustRegister(s.vectors[m.Name])
	}
	for _, result := range SweepResults {
		s.counter(sweeps, result)
	}
	s.counter(seriesCut, blockingTransactionInfo)
	for _, kind := range errorKinds {
		s.counter(errorsTotal, string(kind))
	}
	s.Reloaded(o.Now(), true)
	return s
}

func (s *Self) counter(m Metric, labels ...string) prometheus.Counter {
	return s.vectors[m.Name].(*prometheus.CounterVec).WithLabelValues(labels...)
}

func (s *Self) gauge(m Metric, labels ...string) prometheus.Gauge {
	return s.vectors[m.Name].(*prometheus.GaugeVec).WithLabelValues(labels...)
}

func (s *Self) histogram(m Metric, labels ...string) prometheus.Observer {
	return s.vectors[m.Name].(*prometheus.HistogramVec).WithLabelValues(labels...)
}

// infos returns the build and configuration info metrics.
func infos(o Options) []prometheus.Collector {
	build, config := gaugeVec(o, buildInfo), gaugeVec(o, configInfo)
	build.WithLabelValues(o.Build.Version, o.Build.Revision, o.Build.GoVersion).Set(1)
	config.WithLabelValues(o.Fingerprint, string(o.Granularity)).Set(1)
	shard := gaugeVec(o, shardInfo)
	if o.Shard.Partial() {
		shard.WithLabelValues(strconv.Itoa(o.Shard.Index), strconv.Itoa(o.Shard.Count)).Set(1)
	}
	return []prometheus.Collector{build, config, shard}
}

// constLabels returns a metric's configured labels.
func constLabels(o Options, m Metric) prometheus.Labels {
	if o.Cluster == "" || !m.Cluster {
		return nil
	}
	value, _ := LabelValue(o.Cluster)
	return prometheus.Labels{o.ClusterLabel: value}
}

func counterVec(o Options, m Metric) *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: m.Name, Help: m.Help(), ConstLabels: constLabels(o, m),
	}, m.Labels)
}

func gaugeVec(o Options, m Metric) *prometheus.GaugeVec {
	return prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: m.Name, Help: m.Help(), ConstLabels: constLabels(o, m),
	}, m.Labels)
}

func histogramVec(o Options, m Metric) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: m.Name, Help: m.Help(), ConstLabels: constLabels(o, m), Buckets: durationBuckets,
	}, m.Labels)
}

// Request counts one request. broker is negative for a bootstrap address. failure is
// empty if a response arrived.
func (s *Self) Request(api string, broker int32, took time.Duration, failure lag.MissKind) {
	outcome := "none"
	if failure != "" {
		outcome = string(failure)
	} else {
		s.histogram(requestDuration, api).Observe(took.Seconds())
	}
	s.counter(requests, api, brokerLabel(broker), outcome).Inc()
}

func brokerLabel(id int32) string {
	if id < 0 {
		return "seed"
	}
	return strconv.Itoa(int(id))
}

// Throttle adds the throttle time of one response.
func (s *Self) Throttle(broker int32, throttle time.Duration) {
	s.counter(throttled, brokerLabel(broker)).Add(throttle.Seconds())
}

// AuditRequest counts one request of an audit.
func (s *Self) AuditRequest() { s.counter(auditRequests).Inc() }

// ReadGap records the time between a broker's HWM and LSO responses.
func (s *Self) ReadGap(took time.Duration) { s.histogram(readGap).Observe(took.Seconds()) }

// Collector records a collector's result in the last sweep.
func (s *Self) Collector(name string, success bool, took time.Duration) {
	if name == txnlog {
		s.log.readable.Store(success)
	}
	s.gauge(collectorSuccess, name).Set(oneIf(success))
	s.gauge(collectorDuration, name).Set(took.Seconds())
}

// Sweep counts a sweep with one of SweepResults. A skipped sweep has no duration.
func (s *Self) Sweep(result string, took time.Duration) {
	s.counter(sweeps, result).Inc()
	if took > 0 {
		s.histogram(sweepDuration).Observe(took.Seconds())
	}
}

// Errors counts n errors of one kind.
func (s *Self) Errors(kind lag.MissKind, n int) {
	s.counter(errorsTotal, string(kind)).Add(float64(n))
}

// forget removes the series of disabled collectors.
func (s *Self) forget(collectors []string) {
	for _, name := range collectors {
		for _, m := range []Metric{collectorSuccess, collectorDuration} {
			s.vectors[m.Name].(*prometheus.GaugeVec).DeleteLabelValues(name)
		}
	}
}

// Reloaded records the time and result of a configuration load.
func (s *Self) Reloaded(at time.Time, success bool) {
	if !success {
		s.gauge(reloadSuccessful).Set(0)
		return
	}
	s.gauge(reloadSuccessful).Set(1)
	s.gauge(reloadTimestamp).Set(float64(at.UnixMilli()) / 1000)
}

// Skew counts n record timestamps that are ahead of the exporter's clock.
func (s *Self) Skew(n int) { s.counter(clockSkew).Add(float64(n)) }
