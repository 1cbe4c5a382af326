// Package assignment computes partition assignments. Assignors derive target
// assignments from the members' subscriptions. Reconciliation moves a member toward
// its target, one step per heartbeat (KIP-848). The package changes no group state.
package assignment

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Partition identifies a partition by topic ID, as assignments do. A recreated
// topic is a different topic.
type Partition struct {
	Topic  kafka.TopicID
	Number int32
}

func (p Partition) compare(other Partition) int {
	if c := bytes.Compare(p.Topic[:], other.Topic[:]); c != 0 {
		return c
	}
	return cmp.Compare(p.Number, other.Number)
}

// Set is a set of partitions, such as a target assignment.
type Set = map[Partition]bool

// Ownership maps a member's partitions to the member epoch at which each was
// assigned.
type Ownership = map[Partition]int32

// Sorted returns the partitions ordered by topic ID and partition number.
func Sorted[V any](m map[Partition]V) []Partition {
	return slices.SortedFunc(maps.Keys(m), Partition.compare)
}

// SetOfKeys returns the union of the maps' keys.
func SetOfKeys[P comparable](all ...map[P]int32) map[P]bool {
	s := make(map[P]bool)
	for _, m := range all {
		for p := range m {
			s[p] = true
		}
	}
	return s
}

// EachTopic calls visit for each topic of sorted partitions.
func EachTopic(sorted []Partition, visit func(topic kafka.TopicID, partitions []int32)) {
	for start := 0; start < len(sorted); {
		end := start
		var numbers []int32
		for ; end < len(sorted) && sorted[end].Topic == sorted[start].Topic; end++ {
			numbers = append(numbers, sorted[end].Number)
		}
		visit(sorted[start].Topic, numbers)
		start = end
	}
}

// CountTopics returns the number of distinct topics among sorted partitions.
func CountTopics(sorted []Partition) int {
	n := 0
	EachTopic(sorted, func(kafka.TopicID, []int32) { n++ })
	return n
}

// ToTopics groups partitions by topic ID, as in heartbeats.
func ToTopics(sorted []Partition) []group.AssignedTopic {
	topics := []group.AssignedTopic{}
	EachTopic(sorted, func(topic kafka.TopicID, partitions []int32) {
		topics = append(topics, group.AssignedTopic{TopicID: topic, Partitions: partitions})
	})
	return topics
}

// NamedTopics groups partitions by topic name, in name order, as in
// descriptions. It omits topics that no longer exist.
func NamedTopics(sorted []Partition, topics group.Topics) []group.AssignedTopic {
	named := slices.DeleteFunc(ToTopics(sorted), func(t group.AssignedTopic) bool {
		_, ok := topics.TopicByID(t.TopicID)
		return !ok
	})
	for i := range named {
		t, _ := topics.TopicByID(named[i].TopicID)
		named[i].Topic = t.Name
	}
	slices.SortFunc(named, func(a, b group.AssignedTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return named
}

// FromTopics converts a heartbeat's partitions to a Set.
func FromTopics(topics []group.AssignedTopic) Set {
	s := make(Set)
	for _, t := range topics {
		for _, n := range t.Partitions {
			s[Partition{t.TopicID, n}] = true
		}
	}
	return s
}

// FromNames converts partitions named by topic to a Set. It omits topics that
// do not exist.
func FromNames(named []group.AssignedTopic, topics group.Topics) Set {
	s := make(Set)
	for _, t := range named {
		if known, ok := topics.Topic(t.Topic); ok {
			for _, n := range t.Partitions {
				s[Partition{known.ID, n}] = true
			}
		}
	}
	return s
}
