// Package table keeps some state for each topic and partition of consecutive samples. It decides when
// that state begins and ends, for all parts of the tracker alike.
package table

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// grace is for how many incomplete sweeps a missing topic keeps its state. A
// sidecar that fails to read its group has no topics in that sample.
const grace = 100

// Table has a T for each topic, and a P for each partition. The zero value is ready.
type Table[T, P any] struct {
	topics map[string]*Topic[T, P]
	sweep  uint64
}

// Topic is the state of one topic.
type Topic[T, P any] struct {
	State      T
	Partitions []P // in the order of the last sample that described the topic

	id                lag.TopicID
	numbers           []int32 // of Partitions
	dense             bool    // each number is its index, as usual, so a lookup need not load the numbers
	listed, described uint64  // the last such sweeps
}

// Follow applies the next sample. A new or re-created topic gets new state, and a deleted topic loses its state.
func (t *Table[T, P]) Follow(s *lag.Sample) {
	if t.topics == nil {
		t.topics = make(map[string]*Topic[T, P])
	}
	t.sweep++
	for i := range s.Topics {
		sampled := &s.Topics[i]
		topic := t.Continued(sampled)
		if topic == nil {
			topic = &Topic[T, P]{}
			t.topics[sampled.Name] = topic
		}
		topic.id, topic.listed = cmp.Or(sampled.ID, topic.id), t.sweep
		if !sampled.Unreadable {
			topic.described = t.sweep
			topic.align(sampled.Partitions)
		}
	}
	maps.DeleteFunc(t.topics, func(_ string, topic *Topic[T, P]) bool {
		omitted := s.Cluster.IsKnown() && topic.listed != t.sweep
		errorMayHideIt := len(s.Missed) > 0 && t.sweep-topic.described <= grace
		return omitted && !errorMayHideIt
	})
}

// Sweep returns the number of samples so far.
func (t *Table[T, P]) Sweep() uint64 { return t.sweep }

// Topic returns the state of a topic, or nil.
func (t *Table[T, P]) Topic(name string) *Topic[T, P] { return t.topics[name] }

// Continued returns the state of a topic of the next sample, or nil if the topic is new or re-created.
func (t *Table[T, P]) Continued(next *lag.Topic) *Topic[T, P] {
	if topic := t.topics[next.Name]; topic != nil && !lag.Recreated(topic.id, next.ID) {
		return topic
	}
	return nil
}

// All yields the topics by name, in no order.
func (t *Table[T, P]) All() iter.Seq2[string, *Topic[T, P]] { return maps.All(t.topics) }

// Missing reports whether the last sample has not described a topic, which may still exist.
func (t *Table[T, P]) Missing(topic *Topic[T, P]) bool { return topic.described != t.sweep }

// ID returns the topic's last known ID. t may be nil.
func (t *Topic[T, P]) ID() lag.TopicID {
	if t == nil {
		return lag.TopicID{}
	}
	return t.id
}

// Number returns the number of the partition at an index.
func (t *Topic[T, P]) Number(index int) int32 { return t.numbers[index] }

// Partition returns the state of a partition, or nil. t may be nil.
func (t *Topic[T, P]) Partition(number int32) *P {
	if t == nil {
		return nil
	}
	if i := int(number); t.dense && i >= 0 && i < len(t.Partitions) {
		return &t.Partitions[i]
	}
	if i, found := slices.BinarySearch(t.numbers, number); found {
		return &t.Partitions[i]
	}
	return nil
}

// align makes the partitions match a sample, keeping existing entries.
func (t *Topic[T, P]) align(sampled []lag.Partition) {
	if slices.EqualFunc(t.numbers, sampled, func(number int32, p lag.Partition) bool { return number == p.Number }) {
		return
	}
	partitions, numbers := make([]P, len(sampled)), make([]int32, len(sampled))
	for i := range sampled {
		numbers[i] = sampled[i].Number
		if before := t.Partition(numbers[i]); before != nil {
			partitions[i] = *before
		}
	}
	t.Partitions, t.numbers = partitions, numbers
	t.dense = len(numbers) > 0 && int(numbers[len(numbers)-1]) == len(numbers)-1
}
