package lag

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag/outage"
)

const (
	// maxWriters take about 3 MiB. Only producers that keep taking new IDs are more.
	maxWriters = 10_000
	// maxOutputs are kept for one writer. That leaves room for the internal topics of a large Streams application.
	maxOutputs = 200
)

// A Writer is a transactional producer. Without an ID, it stands for IDs of its application that were too many.
type Writer struct{ Application, ID string }

// An Output is a topic that a transaction has included.
type Output struct {
	Topic string
	// Partition is set only for __consumer_offsets. The transaction's group is among those that it stores.
	Partition int32
}

// MoreOutputs stands for the outputs that were dropped. A writer that has it may write to any topic. On the zero
// Writer, it applies to all writers.
var MoreOutputs = Output{Partition: -1}

// AppendOutputs adds the outputs for some partitions of a topic.
func AppendOutputs(list []Output, topic string, partitions []int32) []Output {
	if topic != outage.OffsetsTopic {
		return append(list, Output{Topic: topic})
	}
	for _, partition := range partitions {
		list = append(list, Output{topic, partition})
	}
	return list
}

// Outputs holds where producers were seen to write. A change replaces a list, so a clone of the map stays valid.
type Outputs map[Writer][]Output

// Add records some outputs of a writer. Beyond the limits, the IDs of each application are merged, and
// MoreOutputs replaces a writer's further topics.
func (m Outputs) Add(w Writer, outputs ...Output) {
	if len(outputs) > 0 && len(m) >= maxWriters && m[w] == nil {
		m.mergeIDs()
	}
	m.add(w, outputs)
}

// AddAll records the outputs of some writers.
func (m Outputs) AddAll(others Outputs) {
	for w, outputs := range others {
		m.Add(w, outputs...)
	}
}

func (m Outputs) add(w Writer, outputs []Output) {
	list := slices.Clip(m[w])
	known := len(list)
	for _, o := range outputs {
		if slices.Contains(list, o) {
			continue
		}
		if len(list) < maxOutputs || o.Topic == outage.OffsetsTopic { // those partitions are few, and show the group
			list = append(list, o)
		} else if !slices.Contains(list, MoreOutputs) {
			list = append(list, MoreOutputs)
		}
	}
	if len(list) > known {
		m[w] = list
	}
}

// Truncated reports whether some outputs of a writer may have been dropped.
func (m Outputs) Truncated(w Writer) bool {
	return slices.Contains(m[w], MoreOutputs) || slices.Contains(m[Writer{}], MoreOutputs)
}

// mergeIDs frees at least half of the map. If the applications alone are too many, it forgets them too.
func (m Outputs) mergeIDs() {
	for w, outputs := range m {
		if w.ID != "" {
			delete(m, w)
			m.add(Writer{Application: w.Application}, outputs)
		}
	}
	if len(m) > maxWriters/2 {
		clear(m)
		m[Writer{}] = []Output{MoreOutputs}
	}
}
