package metrics

import (
	"slices"
	"strconv"
)

// A labeller makes the labels of one view's objects, and shares those that repeat.
type labeller struct {
	commonLabels   []*label // the cluster, where it is configured
	topicLabels    map[string]*label
	rarePartitions map[int32]*label // beyond usualPartitions
	// altered counts the names that LabelValue alters, by label.
	altered map[string]int
}

func newLabeller(options *Options, topics int) labeller {
	l := labeller{topicLabels: make(map[string]*label, topics), rarePartitions: make(map[int32]*label), altered: make(map[string]int)}
	if options.Cluster != "" {
		l.commonLabels = []*label{l.pair(options.ClusterLabel, options.Cluster)}
	}
	return l
}

// labels returns the common labels followed by pairs, which must be sorted by name.
func (l *labeller) labels(pairs ...*label) []*label {
	all := slices.Concat(l.commonLabels, pairs)
	sortPairs(all)
	return all
}

func (l *labeller) pair(name, value string) *label {
	shown, _ := LabelValue(value)
	return newLabel(name, shown)
}

func (l *labeller) number(name string, value int32) *label {
	return l.pair(name, strconv.FormatInt(int64(value), 10))
}

// topic returns the shared label of a topic. Scrapes are concurrent and must not call it.
func (l *labeller) topic(name string) *label {
	if l.topicLabels[name] == nil {
		l.topicLabels[name] = l.pair("topic", name)
	}
	return l.topicLabels[name]
}

// usualPartitions are the labels of the first partition numbers.
var usualPartitions = func() (labels [256]*label) {
	for n := range labels {
		labels[n] = newLabel("partition", strconv.Itoa(n))
	}
	return labels
}()

// partition returns the shared label of a partition number. A scrape may call it only for a
// number that objectsOf has asked for.
func (l *labeller) partition(n int32) *label {
	if n >= 0 && int(n) < len(usualPartitions) {
		return usualPartitions[n]
	}
	if l.rarePartitions[n] == nil {
		l.rarePartitions[n] = l.number("partition", n)
	}
	return l.rarePartitions[n]
}

// countIfAltered counts a name that LabelValue alters.
func (l *labeller) countIfAltered(label, name string) {
	if _, altered := LabelValue(name); altered {
		l.altered[label]++
	}
}
