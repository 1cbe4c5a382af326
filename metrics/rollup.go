package metrics

import (
	"strconv"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A rollup says which topics have totals, and where those replace the series of healthy partitions.
//
// For example, a pod reads 3 of the 300 partitions of orders, and writes to invoices. With the compact
// profile, its sidecar has totals for invoices. It has none for orders, because they would be too low.
type rollup struct {
	compact, scoped bool

	// These are set only for a scope.
	wholeTopics map[string]bool
	wholeGroups map[groupTopic]bool
	assigned    map[lag.TopicPartition]bool // to the scope's own members
}

type groupTopic struct{ group, topic string }

func rollupOf(view *lag.View, options *Options) rollup {
	r := rollup{compact: options.Granularity == Compact, scoped: options.Scoped}
	if !r.scoped {
		return r
	}
	r.wholeTopics = make(map[string]bool)
	r.wholeGroups = make(map[groupTopic]bool)
	r.assigned = make(map[lag.TopicPartition]bool)
	for _, w := range view.Scope.OrZero() {
		if w.Reason == lag.WatchMember {
			for _, n := range w.Partitions {
				r.assigned[lag.TopicPartition{Topic: w.Topic, Partition: n}] = true
			}
			continue
		}
		if t := view.Topic(w.Topic); t != nil && w.Of > 0 && len(t.Partitions) == w.Of {
			r.wholeTopics[w.Topic] = true
		}
		if w.WholeGroup != "" {
			r.wholeGroups[groupTopic{w.WholeGroup, w.Topic}] = true
		}
	}
	return r
}

// hasTopicTotals reports whether a topic has totals.
func (r *rollup) hasTopicTotals(topic string) bool {
	return !r.scoped || (r.compact && r.wholeTopics[topic])
}

// hasGroupTotals reports whether a group has totals on a topic.
func (r *rollup) hasGroupTotals(group, topic string) bool {
	return (r.compact || !r.scoped) && r.seesWholeGroup(group, topic)
}

// seesWholeGroup reports whether the view is known to have all of a group's partitions of a topic.
func (r *rollup) seesWholeGroup(group, topic string) bool {
	return !r.scoped || r.wholeGroups[groupTopic{group, topic}]
}

// replacesPartition reports whether a partition has series only while it is in trouble.
func (r *rollup) replacesPartition(topic string, partition int32) bool {
	return r.compact && r.hasTopicTotals(topic) && !r.assigned[lag.TopicPartition{Topic: topic, Partition: partition}]
}

// replacesGroup reports the same for a group's partitions of a topic.
func (r *rollup) replacesGroup(group, topic string) bool {
	return r.compact && r.hasGroupTotals(group, topic)
}

// replaces reports the same for the subject of a condition.
//
// A healthy application whose transactions take over 90 seconds still keeps a few series, which
// the dashboards show. Their labels stay the same from one
// transaction to the next.
func (r *rollup) replaces(subject condition.Subject) bool {
	if number, err := strconv.ParseInt(subject.Partition, 10, 32); err == nil && subject.Group == "" {
		return r.replacesPartition(subject.Topic, int32(number))
	}
	return r.replacesGroup(subject.Group, subject.Topic)
}
