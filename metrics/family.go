package metrics

import (
	"fmt"
	"iter"
	"slices"
	"strings"
)

// emit adds a sample to a family. extra holds the values of the metric's additional
// labels, in declaration order. They must differ between samples of one object.
type emit func(value float64, extra ...string)

// A source is a metric with the function that reads its samples from a view.
type source struct {
	Metric
	// level is the granularity that the metric needs.
	level level
	// kafkaExporter marks a compatibility metric.
	kafkaExporter bool
	// everyScope keeps the metric in a scoped exporter, although it has no partition.
	everyScope bool
	// each yields the samples. The labels are valid only during the call.
	each func(*objects, func([]*label, float64))
}

// level is the detail of a group metric. Granularity filters by it.
type level int

const (
	always level = iota
	perTopic
	perPartition
	compactTotal
)

// labelled is an object of a view with the labels of all its samples, sorted by name.
type labelled[T any] struct {
	object T
	labels []*label
}

// declare returns the source of a metric about the objects that pick selects. base
// names their labels, and extra the metric's further ones.
func declare[T any](m Metric, base, extra []string, pick func(*objects) []labelled[T], samples func(T, emit)) source {
	return declareSeq(m, base, extra, func(o *objects) iter.Seq[labelled[T]] { return slices.Values(pick(o)) }, samples)
}

// declareSeq is declare for objects that are not stored in a list.
func declareSeq[T any](m Metric, base, extra []string, pick func(*objects) iter.Seq[labelled[T]], samples func(T, emit)) source {
	m.Labels, m.Cluster = slices.Concat(base, extra), true
	rank := ranks(extra)
	return source{Metric: m, each: func(o *objects, yield func([]*label, float64)) {
		var labels, extended []*label
		// The next sample overwrites the extra labels, because new ones would allocate.
		previous, pairs := make([]string, len(extra)), make([]*label, len(extra))
		for i, name := range extra {
			pairs[rank[i]] = newLabel(name, "")
		}
		add := func(value float64, values ...string) {
			if len(values) != len(extra) {
				panic(fmt.Sprintf("metrics: %s has %d values for the labels %v", m.Name, len(values), extra))
			}
			if len(values) == 0 {
				yield(labels, value)
				return
			}
			for i, v := range values {
				if v != previous[i] {
					shown, _ := LabelValue(v)
					pairs[rank[i]].set(shown)
					previous[i] = v
				}
			}
			extended = mergePairs(extended[:0], labels, pairs)
			yield(extended, value)
		}
		for l := range pick(o) {
			labels = l.labels
			samples(l.object, add)
		}
	}}
}

// ranks returns the index that each name has in sorted order.
func ranks(names []string) []int {
	sorted, rank := slices.Sorted(slices.Values(names)), make([]int, len(names))
	for i, name := range names {
		rank[i] = slices.Index(sorted, name)
	}
	return rank
}

// mergePairs appends two sorted lists of labels in sorted order.
func mergePairs(merged, a, b []*label) []*label {
	for len(a) > 0 && len(b) > 0 {
		if b[0].name < a[0].name {
			a, b = b, a
		}
		merged = append(merged, a[0])
		a = a[1:]
	}
	return append(append(merged, a...), b...)
}

func sortPairs(pairs []*label) {
	slices.SortFunc(pairs, func(a, b *label) int { return strings.Compare(a.name, b.name) })
}
