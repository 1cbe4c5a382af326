package tracker

import (
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
)

// withOmittedCommits returns a group with an unknown offset for each that it had on a topic that may not be
// described. OffsetFetch omits those without an error, as if the group had left the topic.
func (t *Tracker) withOmittedCommits(g *lag.Group) *lag.Group {
	tracked := t.groups[g.Name]
	if tracked == nil || len(t.undescribed) == 0 {
		return g
	}
	copied := *g
	for _, topic := range tracked.topics {
		at, found := slices.BinarySearchFunc(copied.Commits, topic.topic,
			func(c lag.TopicCommits, name string) int { return strings.Compare(c.Topic, name) })
		if found || !t.undescribed[topic.topic] {
			continue
		}
		unknown := lag.TopicCommits{Topic: topic.topic}
		for i := range topic.partitions {
			unknown.Partitions = append(unknown.Partitions, lag.Commit{Partition: topic.partitions[i].partition})
		}
		copied.Commits = slices.Insert(slices.Clip(copied.Commits), at, unknown)
	}
	return &copied
}
