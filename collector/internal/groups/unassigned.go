package groups

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A search says which topics a claim needs beyond those of its members. A topic that has lost its last
// member belongs to no pod, and shows only in the group's committed offsets.
type search int

const (
	// noSearch: only the offsets of the owned partitions are read.
	noSearch search = iota
	// keepUnassigned: all offsets are read, and an owned topic without a member stays while it has some.
	keepUnassigned
	// adoptUnassigned: all offsets are read, and every topic without a member is claimed. A sidecar of a
	// named group thus finds the topic again after a restart.
	adoptUnassigned
)

// followUnassigned keeps the previous claim's topics that have lost their last member, and chooses the search.
// A group whose topics all have members is searched only when those topics change.
func (c *claim) followUnassigned(previous claim, named bool) {
	for _, t := range previous.owned {
		if !c.hasMember(t.Topic) {
			c.owned = append(c.owned, t)
			c.search = keepUnassigned
		}
	}
	unsearched := previous.by == "" || previous.search != noSearch || !slices.Equal(previous.topics, c.topics)
	if named && (unsearched || c.search != noSearch) {
		c.search = adoptUnassigned
	}
}

// requested returns the partitions whose offsets the claim needs, or nil for all.
func (c claim) requested() []lag.TopicPartitions {
	if c.search != noSearch {
		return nil
	}
	return c.owned
}

// hasMember reports whether any member of the group is assigned a topic.
func (c claim) hasMember(topic string) bool { return slices.Contains(c.topics, topic) }

// mayBeHidden reports whether an ACL may be the reason why a topic, and the offsets on it, are missing.
func (s *session) mayBeHidden(topic string) bool {
	return s.topo.Topic(topic) == nil && s.watched(topic)
}

// finishSearch applies all of a group's committed offsets to its claim, and drops those outside the claim.
func (e *entry) finishSearch(mayBeHidden func(topic string) bool) {
	c := &e.claim
	if c.search == noSearch {
		return
	}
	before := c.owned
	c.owned = nil
	for _, t := range partitionsOf(&e.Group) {
		if c.search == keepUnassigned || c.hasMember(t.Topic) {
			t.Partitions = partitionsOn(before, t.Topic)
		}
		if len(t.Partitions) > 0 {
			c.owned = append(c.owned, t)
		}
	}
	for _, t := range before {
		if mayBeHidden(t.Topic) && partitionsOn(c.owned, t.Topic) == nil {
			c.owned = append(c.owned, t)
		}
	}
	for i := range e.Commits {
		t, owned := &e.Commits[i], partitionsOn(c.owned, e.Commits[i].Topic)
		t.Partitions = slices.DeleteFunc(t.Partitions, func(p lag.Commit) bool { return !slices.Contains(owned, p.Partition) })
	}
	e.Commits = slices.DeleteFunc(e.Commits, func(t lag.TopicCommits) bool { return len(t.Partitions) == 0 })
	c.adopted = c.search == adoptUnassigned
	c.search = noSearch
	e.outside = c.empty()
}

func partitionsOn(topics []lag.TopicPartitions, topic string) []int32 {
	return slicesx.Find(topics, func(t lag.TopicPartitions) bool { return t.Topic == topic }).Partitions
}
