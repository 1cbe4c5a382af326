package metrics

import (
	"fmt"
	"slices"
	"strings"
)

// emit adds a sample to a family. extra are the values of the labels that the
// metric has beyond those of the object, in the order of its declaration; they
// must differ between two samples of one object.
type emit func(value float64, extra ...string)

// A source is a metric and how its family is read from the objects of a view.
type source struct {
	Metric
	// level is the finest thing of a group that the metric tells apart.
	level level
	// kafkaExporter says that the metric is only there for those who come from
	// kafka_exporter.
	kafkaExporter bool
	// everyScope keeps the metric in a scoped exporter, although it has no partition.
	everyScope bool
	// each yields the samples. The labels are valid only during the call.
	each func(*objects, func([]*label, float64))
}

// level is what a granularity keeps or drops.
type level int

const (
	always level = iota
	perTopic
	perPartition
	compactTotal
)

// sources holds the metrics of a view, by name.
var sources = func() []source {
	all := slices.Concat(clusterSources, auditSources, storageSources, partitionSources, groupProgressSources, groupStateSources, coverageSources, compactSources, blockerSources, transactionSources, groupSources, kafkaExporterSources)
	slices.SortFunc(all, func(a, b source) int { return strings.Compare(a.Name, b.Name) })
	return all
}()

// labelled is an object of a view with the labels of all its samples, sorted by name.
type labelled[T any] struct {
	object T
	labels []*label
}

// declare returns the source of a metric about the objects that pick selects. base
// names their labels, and extra the metric's further ones.
func declare[T any](m Metric, base, extra []string, pick func(*objects) []labelled[T], samples func(T, emit)) source {
	m.Labels, m.Cluster = slices.Concat(base, extra), true
	return source{Metric: m, each: func(o *objects, yield func([]*label, float64)) {
		var labels, extended []*label
		add := func(value float64, values ...string) {
			if len(values) != len(extra) {
				panic(fmt.Sprintf("metrics: %s has %d values for the labels %v", m.Name, len(values), extra))
			}
			if len(values) == 0 {
				yield(labels, value)
				return
			}
			extended = append(extended[:0], labels...)
			for i, v := range values {
				extended = append(extended, o.pair(extra[i], v))
			}
			sortPairs(extended)
			yield(extended, value)
		}
		for _, l := range pick(o) {
			labels = l.labels
			samples(l.object, add)
		}
	}}
}

func sortPairs(pairs []*label) {
	slices.SortFunc(pairs, func(a, b *label) int { return strings.Compare(a.name, b.name) })
}
