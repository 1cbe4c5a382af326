package topology

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Selection is a set of partition indexes. A nil Selection contains every partition.
type Selection map[int]bool

// Has reports whether the partition at an index is selected.
func (s Selection) Has(index int) bool { return s == nil || s[index] }

// Select returns the selection of those keys that exist. It is never nil.
func (t *Topology) Select(keys []lag.TopicPartition) Selection {
	s := make(Selection)
	for _, key := range keys {
		if i, ok := t.Index(key.Topic, key.Partition); ok {
			s[i] = true
		}
	}
	return s
}

// SelectTopics returns the selection of all partitions of those topics that exist. It is never nil.
func (t *Topology) SelectTopics(names []string) Selection {
	s := make(Selection)
	for _, name := range names {
		if topic := t.Topic(name); topic != nil {
			for i := topic.First; i < topic.End; i++ {
				s[i] = true
			}
		}
	}
	return s
}

// Names returns the topics that Sample does.
func (t *Topology) Names(s Selection) []string {
	var names []string
	for i := range s {
		names = append(names, t.TopicAt(i).Name)
	}
	if s == nil {
		names = make([]string, len(t.Topics))
		for i := range t.Topics {
			names[i] = t.Topics[i].Name
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Sample returns the selected partitions as the topics of a sample. With a nil
// selection they share Partitions; otherwise they are copies.
func (t *Topology) Sample(s Selection) []lag.Topic {
	var topics []lag.Topic
	if s == nil {
		topics = slices.Grow(topics, len(t.Topics))
	}
	for _, topic := range t.Topics {
		partitions := t.Partitions[topic.First:topic.End:topic.End]
		if s != nil {
			partitions = nil
			for i := topic.First; i < topic.End; i++ {
				if s[i] {
					partitions = append(partitions, t.Partitions[i])
				}
			}
		}
		if s == nil || len(partitions) > 0 {
			topics = append(topics, lag.Topic{Name: topic.Name, ID: topic.ID, Internal: topic.Internal, Unreadable: topic.ErrorCode != 0, Partitions: partitions})
		}
	}
	return topics
}
