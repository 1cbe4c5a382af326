package replica

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// table stores values by topic and partition number; nil means absent. If most
// partitions of a topic are present, it uses one word each, much less than a
// map keyed by partition.
type table[T any] map[string][]*T

func (t table[T]) get(tp kafka.TopicPartition) *T {
	if of := t[tp.Topic]; tp.Partition >= 0 && int(tp.Partition) < len(of) {
		return of[tp.Partition]
	}
	return nil
}

func (t table[T]) set(tp kafka.TopicPartition, v *T) {
	of := t[tp.Topic]
	if missing := int(tp.Partition) + 1 - len(of); missing > 0 {
		of = append(of, make([]*T, missing)...)
		t[tp.Topic] = of
	}
	of[tp.Partition] = v
}

// remove deletes a partition's value, if any.
func (t table[T]) remove(tp kafka.TopicPartition) {
	if t.get(tp) == nil {
		return
	}
	of := t[tp.Topic]
	for of[tp.Partition] = nil; len(of) > 0 && of[len(of)-1] == nil; {
		of = of[:len(of)-1]
	}
	t[tp.Topic] = of
	if len(of) == 0 {
		delete(t, tp.Topic)
	}
}
