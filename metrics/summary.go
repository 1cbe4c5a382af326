package metrics

import (
	"strconv"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A summary says which topics have totals, and where those replace the series of healthy partitions.
//
// For example, a pod reads 3 of the 300 partitions of orders, and writes to invoices. With the compact
// profile, its sidecar has totals for invoices. It has none for orders, because they would be too low.
type summary struct {
	compact, scoped bool

	// These are set only for a scope.
	wholeTopics map[string]bool
	wholeGroups map[groupTopic]bool
	assigned    map[topicPartition]bool // to the scope's own members
}

type groupTopic struct{ group, topic string }

type topicPartition struct {
	topic     string
	partition int32
}

func summaryOf(view *lag.View, options *Options) summary {
	s := summary{compact: options.Granularity == Compact, scoped: options.Scoped}
	if !s.scoped {
		return s
	}
	s.wholeTopics = make(map[string]bool)
	s.wholeGroups = make(map[groupTopic]bool)
	s.assigned = make(map[topicPartition]bool)
	watched := make(map[string]int)
	for _, t := range view.Topics {
		watched[t.Name] = len(t.Partitions)
	}
	watches, _ := view.Scope.Get()
	for _, w := range watches {
		if w.Reason == lag.WatchMember {
			for _, n := range w.Partitions {
				s.assigned[topicPartition{w.Topic, n}] = true
			}
			continue
		}
		if w.Of > 0 && watched[w.Topic] == w.Of {
			s.wholeTopics[w.Topic] = true
		}
		if w.WholeGroup != "" {
			s.wholeGroups[groupTopic{w.WholeGroup, w.Topic}] = true
		}
	}
	return s
}

// hasTopic reports whether a topic has totals.
func (s *summary) hasTopic(topic string) bool {
	return !s.scoped || (s.compact && s.wholeTopics[topic])
}

// hasGroup reports whether a group has totals on a topic.
func (s *summary) hasGroup(group, topic string) bool {
	return (s.compact || !s.scoped) && s.seesGroup(group, topic)
}

// seesGroup reports whether the view is known to have all of a group's partitions of a topic.
func (s *summary) seesGroup(group, topic string) bool {
	return !s.scoped || s.wholeGroups[groupTopic{group, topic}]
}

// replacesPartition reports whether a partition has series only while it is in trouble.
func (s *summary) replacesPartition(topic string, partition int32) bool {
	return s.compact && s.hasTopic(topic) && !s.assigned[topicPartition{topic, partition}]
}

// replacesGroup reports the same for a group's partitions of a topic.
func (s *summary) replacesGroup(group, topic string) bool {
	return s.compact && s.hasGroup(group, topic)
}

// replaces reports the same for the subject of a condition.
func (s *summary) replaces(subject condition.Subject) bool {
	if number, err := strconv.ParseInt(subject.Partition, 10, 32); err == nil && subject.Group == "" {
		return s.replacesPartition(subject.Topic, int32(number))
	}
	return s.replacesGroup(subject.Group, subject.Topic)
}
