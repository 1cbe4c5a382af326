package groupstate

import (
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
)

// WithOmittedCommits returns the groups of a sample, with an unknown offset for each that they had on a topic that
// may not be described. OffsetFetch omits those without an error, as if the group had left the topic.
func (t *Tracker) WithOmittedCommits(s *lag.Sample) []lag.Group {
	undescribed := s.Undescribed()
	if len(undescribed) == 0 {
		return s.Groups
	}
	groups := slices.Clone(s.Groups)
	for i := range groups {
		if tracked := t.groups[groups[i].Name]; tracked != nil {
			tracked.addOmittedCommits(&groups[i], undescribed)
		}
	}
	return groups
}

func (m *groupTracker) addOmittedCommits(g *lag.Group, undescribed map[string]bool) {
	for _, topic := range m.topics {
		at, found := slices.BinarySearchFunc(g.Commits, topic.topic,
			func(c lag.TopicCommits, name string) int { return strings.Compare(c.Topic, name) })
		if found || !undescribed[topic.topic] {
			continue
		}
		unknown := lag.TopicCommits{Topic: topic.topic}
		for i := range topic.partitions {
			unknown.Partitions = append(unknown.Partitions, lag.Commit{Partition: topic.partitions[i].partition})
		}
		g.Commits = slices.Insert(slices.Clip(g.Commits), at, unknown)
	}
}
