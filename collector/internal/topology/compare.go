package topology

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// SameTopics reports whether both have the same topics and partition counts.
func (t *Topology) SameTopics(other *Topology) bool {
	return slices.EqualFunc(t.Topics, other.Topics, func(a, b Topic) bool { return a.Name == b.Name && a.ID == b.ID && a.End == b.End })
}

// SameLeaders reports whether both have the same partitions, leaders and epochs.
func (t *Topology) SameLeaders(other *Topology) bool {
	return t.SameTopics(other) && slices.EqualFunc(t.Partitions, other.Partitions, func(a, b lag.Partition) bool {
		return a.Number == b.Number && TermOf(&a) == TermOf(&b)
	})
}

// OlderThan reports whether t has a lower leader epoch than other for any
// partition. Leader epochs never decrease during the life of a topic.
func (t *Topology) OlderThan(other *Topology) bool {
	if t.TransactionState.olderThan(other.TransactionState) || t.ConsumerOffsets.olderThan(other.ConsumerOffsets) {
		return true
	}
	for _, topic := range t.Topics {
		if same := other.Topic(topic.Name); same == nil || topic.ID == (lag.TopicID{}) || same.ID != topic.ID {
			continue
		}
		for i := topic.First; i < topic.End; i++ {
			if j, ok := other.Index(topic.Name, t.Partitions[i].Number); ok && older(t.Partitions[i].LeaderEpoch, other.Partitions[j].LeaderEpoch) {
				return true
			}
		}
	}
	return false
}

func (c Coordinators) olderThan(other Coordinators) bool {
	for i := range min(len(c), len(other)) {
		if older(c[i].Epoch, other[i].Epoch) {
			return true
		}
	}
	return false
}

func older(a, b lag.LeaderEpoch) bool { return a >= 0 && a < b }
