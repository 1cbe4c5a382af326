package metrics

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lso-exporter/lso-exporter/lag"
)

// txnlog is the collector that reads __transaction_state.
const txnlog = "txnlog"

// ofLog declares a metric of the transactions in the log.
func ofLog(name string, t Type, unit, meaning string, labels ...string) Metric {
	return Metric{Name: name, Type: t, Unit: unit, Meaning: meaning, Labels: labels, Cluster: true, Collector: txnlog}
}

var (
	transactionsCompleted = ofLog("kafka_transactions_completed_total", Counter, "transactions",
		"Total completed transactions, by application and result: committed, aborted or timed_out. Empty aborts do not count.", "result", "application")
	idInitializations = ofLog("kafka_transactional_id_initializations_total", Counter, "initializations",
		"Total initializations of transactional IDs. A healthy Flink sink makes one per checkpoint.", "application")
	idTakeovers = ofLog("kafka_transactional_id_takeovers_total", Counter, "initializations",
		"Total initializations of a transactional ID within a minute of its last use, which fence the previous producer. An initialization after a timeout does not count, nor does the reuse of pooled IDs by a two-phase sink.", "application")
	transactionDuration = ofLog("kafka_transaction_duration_seconds", Histogram, "seconds",
		"How long transactions took from their start to their completion.", "result", "application")
	transactionCompletion = ofLog("kafka_transaction_completion_seconds", Histogram, "seconds",
		"Time from the commit or abort decision until all transaction markers were written. Consumers wait this much longer than the producer.", "result", "application")
	transactionPartitions = ofLog("kafka_transaction_partitions", Histogram, "partitions",
		"Partitions per transaction, including those of __consumer_offsets.", "result", "application")
)

// logMetrics are the metrics of the transaction log.
var logMetrics = []Metric{transactionsCompleted, idInitializations, idTakeovers, transactionDuration, transactionCompletion, transactionPartitions}

// Classic bucket bounds. A transaction lasts from milliseconds to the default limit of
// 15 minutes. Its completion rarely takes more than a minute. It writes to a few
// partitions, or to all of an application's.
//
// A quantile can be off by the width of its bucket. From 100 s to 900 s, where checkpoints and timeouts
// lie, each bound is therefore at most a third above the previous one. Each bound costs a series per
// application and result, and these are the fewest that keep the released bounds 60, 300 and 900.
var (
	transactionBuckets = []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 100, 130, 170, 225, 300, 400, 530, 700, 900}
	completionBuckets  = []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 60}
	partitionBuckets   = []float64{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024}
)

// logSums accumulates the transaction log metrics.
type logSums struct {
	registry *prometheus.Registry
	readable atomic.Bool // the last sweep read the whole log

	applications *applicationLabels

	mu   sync.Mutex
	seen map[string]time.Time // by application label

	completed, initialized, takenOver *prometheus.CounterVec
	duration, completion, partitions  *prometheus.HistogramVec
}

// newLogSums returns empty sums.
func newLogSums(o Options) *logSums {
	s := &logSums{
		registry: prometheus.NewRegistry(), seen: make(map[string]time.Time),
		applications: newApplicationLabels(),
		completed:    counterVec(o, transactionsCompleted), initialized: counterVec(o, idInitializations), takenOver: counterVec(o, idTakeovers),
		duration:   bothHistograms(o, transactionDuration, transactionBuckets),
		completion: bothHistograms(o, transactionCompletion, completionBuckets),
		partitions: bothHistograms(o, transactionPartitions, partitionBuckets),
	}
	s.registry.MustRegister(s.completed, s.initialized, s.takenOver, s.duration, s.completion, s.partitions)
	return s
}

// bothHistograms returns a histogram with classic and native buckets. It has at most
// 160 native buckets, with a growth factor of 1.1.
func bothHistograms(o Options, m Metric, buckets []float64) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: m.Name, Help: m.Help(), ConstLabels: constLabels(o, m), Buckets: buckets,
		NativeHistogramBucketFactor: 1.1, NativeHistogramMaxBucketNumber: 160, NativeHistogramMinResetDuration: time.Hour,
	}, m.Labels)
}

// announce starts the counters of the view's applications at 0, so that increase()
// sees their first event. It removes those of applications that are gone, and all if Kafka refuses the log.
func (s *logSums) announce(view *lag.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	start := func(application string) {
		name := s.label(application, view)
		_, started := s.seen[name]
		s.seen[name] = view.Ended
		if started {
			return
		}
		s.initialized.WithLabelValues(name)
		s.takenOver.WithLabelValues(name)
		for _, result := range lag.TransactionResults() {
			s.completed.WithLabelValues(string(result), name)
		}
	}
	if counts, _ := view.TransactionalIDs.Get(); s.readable.Load() {
		for _, c := range counts {
			if !view.LogCoverage.Omits(c.Application) {
				start(c.Application)
			}
		}
	}
	if log := view.TransactionLog; log != nil {
		for _, application := range log.Applications {
			start(application)
		}
	}
	s.expire(view)
}

// applicationRetention is how long an application without transactional IDs and
// without records keeps its series.
const applicationRetention = 24 * time.Hour

func (s *logSums) expire(view *lag.View) {
	for name, seen := range s.seen {
		if view.Ended.Sub(seen) > applicationRetention || view.HidesTransactionLog() || view.LogAccess == lag.LogDenied {
			s.remove(name)
		}
	}
}

// assignLabels must precede every use of a view's labels. An application that loses its label loses its
// series. Their values move nowhere, so no counter falls and no transaction counts twice.
func (s *logSums) assignLabels(view *lag.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, application := range s.applications.assign(view) {
		name, _ := LabelValue(application)
		s.remove(name)
	}
}

// remove deletes the series that have a label value.
func (s *logSums) remove(name string) {
	delete(s.seen, name)
	for _, vec := range []*prometheus.MetricVec{
		s.completed.MetricVec, s.initialized.MetricVec, s.takenOver.MetricVec,
		s.duration.MetricVec, s.completion.MetricVec, s.partitions.MetricVec,
	} {
		vec.DeletePartialMatch(prometheus.Labels{"application": name})
	}
}

// label returns the label value of an application.
func (s *logSums) label(application string, view *lag.View) string {
	name, _ := LabelValue(s.applications.of(application, view))
	return name
}

// add counts the records of one view.
func (s *logSums) add(view *lag.View) {
	log := view.TransactionLog
	if log == nil {
		return
	}
	for _, application := range log.Initialized {
		name := s.label(application, view)
		s.initialized.WithLabelValues(name).Inc()
	}
	for _, application := range log.TakenOver {
		name := s.label(application, view)
		s.takenOver.WithLabelValues(name).Inc()
	}
	for i := range log.Ended {
		e := &log.Ended[i]
		name := s.label(e.Application, view)
		labels := []string{string(e.Result), name}
		s.completed.WithLabelValues(labels...).Inc()
		if d, ok := e.Duration.Get(); ok {
			s.duration.WithLabelValues(labels...).Observe(d.Seconds())
		}
		if d, ok := e.Completion.Get(); ok {
			s.completion.WithLabelValues(labels...).Observe(d.Seconds())
		}
		if n, ok := e.Partitions.Get(); ok {
			s.partitions.WithLabelValues(labels...).Observe(float64(n))
		}
	}
}
