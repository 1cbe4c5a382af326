package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// reads reports whether a selected group has a committed offset on a partition.
func (r *reporter) reads(topic string, partition int32) bool {
	if r.consumed == nil {
		r.consumed = make(map[condition.Subject]bool)
		for i := range r.view.Groups {
			if g := &r.view.Groups[i]; slices.Contains(r.Groups, g.Name) {
				r.indexConsumed(g)
			}
		}
	}
	return r.consumed[condition.OfPartition(topic, partition)]
}

func (r *reporter) indexConsumed(g *lag.GroupView) {
	for _, t := range g.Topics {
		for i := range t.Partitions {
			r.consumed[condition.OfPartition(t.Topic, t.Partitions[i].Partition)] = true
		}
	}
}

// waiting lists the groups that have nothing to read because a partition is held.
func (r *reporter) waiting(topic string, p *lag.PartitionView) []string {
	if r.blocked == nil {
		r.blocked = make(map[condition.Subject][]string)
		for i := range r.view.Groups {
			if g := &r.view.Groups[i]; selected(r.Groups, g.Name) {
				r.indexBlocked(g)
			}
		}
	}
	return r.blocked[condition.OfPartition(topic, p.Number)]
}

func (r *reporter) indexBlocked(g *lag.GroupView) {
	for t := range g.AllTopics {
		for i := range t.Partitions {
			if row := &t.Partitions[i]; row.State == lag.StateBlocked {
				partition := condition.OfPartition(t.Topic, row.Partition)
				r.blocked[partition] = append(r.blocked[partition], g.Name)
			}
		}
	}
}
