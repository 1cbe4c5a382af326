package group

import "slices"

// Topology describes the topics that a streams application reads and writes, as
// its members report them (KIP-1071).
type Topology struct {
	Epoch         int32
	Subtopologies []Subtopology
}

// Subtopology is a part of a topology that is assigned partition by partition.
type Subtopology struct {
	ID                 string
	SourceTopics       []string
	SourceRegexes      []string
	RepartitionSinks   []string
	RepartitionSources []InternalTopic
	Changelogs         []InternalTopic
	CopartitionGroups  []CopartitionGroup
}

// InternalTopic is a topic created for the application's own use.
type InternalTopic struct {
	Name              string
	Partitions        int32 // 0 lets the coordinator decide
	ReplicationFactor int16 // 0 for the broker's default
	Configs           []KeyValue
}

// CopartitionGroup lists topics that must have the same partition count, as
// indexes into the subtopology's lists.
type CopartitionGroup struct {
	SourceTopics       []int16
	SourceRegexes      []int16
	RepartitionSources []int16
}

// KeyValue is a configuration entry or a client tag.
type KeyValue struct{ Key, Value string }

// Endpoint is the address at which a member serves queries about its state.
type Endpoint struct {
	Host string
	Port uint16
}

// SourceTopics returns the topics whose offsets the group commits.
func (t *Topology) SourceTopics() []string {
	var names []string
	for _, s := range t.Subtopologies {
		names = append(names, s.sources()...)
	}
	return SortedNames(names)
}

// sources returns the topics that a subtopology reads.
func (s *Subtopology) sources() []string {
	names := slices.Clone(s.SourceTopics)
	for _, r := range s.RepartitionSources {
		names = append(names, r.Name)
	}
	return names
}

// Required returns all topics that the topology needs.
func (t *Topology) Required() []string {
	names := t.SourceTopics()
	for _, s := range t.Subtopologies {
		for _, changelog := range s.Changelogs {
			names = append(names, changelog.Name)
		}
	}
	return SortedNames(names)
}

// Size returns a subtopology's task count: the largest partition count among
// the topics that it reads.
func (s *Subtopology) Size(counts map[string]int32) int32 {
	size := int32(0)
	for _, name := range s.sources() {
		size = max(size, counts[name])
	}
	return size
}
