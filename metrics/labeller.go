package metrics

import (
	"slices"
	"strconv"
)

// labels returns the common labels followed by pairs, which must be sorted by name.
func (o *objects) labels(pairs ...*label) []*label {
	all := slices.Concat(o.base, pairs)
	sortPairs(all)
	return all
}

func (o *objects) pair(name, value string) *label {
	shown, _ := LabelValue(value)
	return newLabel(name, shown)
}

func (o *objects) number(name string, value int32) *label {
	return o.pair(name, strconv.FormatInt(int64(value), 10))
}

// topic returns the shared label of a topic. Scrapes are concurrent and must not call it.
func (o *objects) topic(name string) *label {
	if o.topicLabels[name] == nil {
		o.topicLabels[name] = o.pair("topic", name)
	}
	return o.topicLabels[name]
}

// usualPartitions are the labels of the first partition numbers.
var usualPartitions = func() (labels [256]*label) {
	for n := range labels {
		labels[n] = newLabel("partition", strconv.Itoa(n))
	}
	return labels
}()

// partition returns the shared label of a partition number.
func (o *objects) partition(n int32) *label {
	if n >= 0 && int(n) < len(usualPartitions) {
		return usualPartitions[n]
	}
	l := o.numbers[n]
	if l == nil {
		l = o.number("partition", n)
		o.numbers[n] = l
	}
	return l
}

// note counts a name that LabelValue alters.
func (o *objects) note(label, name string) {
	if _, altered := LabelValue(name); altered {
		o.altered[label]++
	}
}
