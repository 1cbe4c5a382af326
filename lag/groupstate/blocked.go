package groupstate

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// SetBlockedGroups sets Blocker.Groups. See GroupPartitionView.Waits.
func SetBlockedGroups(v *lag.View) {
	held := make(map[string]*lag.TopicView)
	for i := range v.Topics {
		topic := &v.Topics[i]
		if slices.ContainsFunc(topic.Partitions, func(p lag.PartitionView) bool { return p.Blocker != nil }) {
			held[topic.Name] = topic
		}
	}
	if len(held) == 0 {
		return
	}
	for i := range v.Groups {
		g := &v.Groups[i]
		if topic := held[outage.OffsetsTopic]; topic != nil {
			if p := topic.Partition(lag.CoordinatorPartition(g.Name, len(topic.Partitions))); p != nil && p.Blocker != nil {
				p.Blocker.Groups = append(p.Blocker.Groups, g.Name)
			}
		}
		for j := range g.Topics {
			t := &g.Topics[j]
			if topic := held[t.Topic]; topic != nil && t.Topic != outage.OffsetsTopic {
				addBlockedGroup(t, g.Name, topic)
			}
		}
	}
}

// addBlockedGroup adds a group to the topic's blockers that it waits for.
func addBlockedGroup(t *lag.GroupTopicView, group string, topic *lag.TopicView) {
	for i := range t.Partitions {
		row := &t.Partitions[i]
		if !row.Waits {
			continue
		}
		if p := topic.Partition(row.Partition); p != nil && p.Blocker != nil {
			p.Blocker.Groups = append(p.Blocker.Groups, group)
		}
	}
}
