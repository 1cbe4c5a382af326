package groups

import (
	"slices"
	"sort"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Result holds the groups of one sweep. The zero value has none.
type Result struct {
	// Groups is sorted by name.
	Groups []lag.Group
	// Unmatched reports a filter or scope that selected nothing.
	Unmatched []lag.Unmatched
	// Watches holds the scope's part of each group.
	Watches []lag.Watch
	// Divided holds the topics whose partitions recognizable members divide among them.
	Divided []string

	outside  []string                         // the groups without a partition in the scope
	owned    map[string][]lag.TopicPartitions // by group, unless it is read in full
	versions map[int32]int16                  // of each broker's OffsetFetch responses
}

// Saw reports whether a group exists, in the scope or outside it.
func (r *Result) Saw(name string) bool {
	return slices.Contains(r.outside, name) || slices.ContainsFunc(r.Groups, func(g lag.Group) bool { return g.Name == name })
}

// Committed iterates over the partitions with a committed offset, once per group.
func (r *Result) Committed(yield func(lag.TopicPartition) bool) {
	for i := range r.Groups {
		for _, t := range r.Groups[i].Commits {
			for _, c := range t.Partitions {
				if !yield(lag.TopicPartition{Topic: t.Topic, Partition: c.Partition}) {
					return
				}
			}
		}
	}
}

// Topics returns the topics that the groups consume, once per group.
func (r *Result) Topics() (names []string) {
	for i := range r.Groups {
		names = append(names, topicsOf(&r.Groups[i])...)
	}
	return names
}

// topicsOf returns the sorted topics on which a group has an offset or an assignment.
func topicsOf(g *lag.Group) (names []string) {
	for _, t := range g.Commits {
		names = append(names, t.Topic)
	}
	for _, t := range g.Assignment.OrZero() {
		names = append(names, t.Topic)
	}
	for _, t := range g.Shares.OrZero() {
		names = append(names, t.Topic)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (r *Result) inScope(group, topic string, partition int32) bool {
	owned := r.owned[group]
	return owned == nil || slices.Contains(partitionsOn(owned, topic), partition)
}

// group returns the group of that name if the broker coordinates it, or nil.
func (r *Result) group(coordinator int32, name string) *lag.Group {
	// The search must not copy groups: other goroutines write to theirs.
	i, found := sort.Find(len(r.Groups), func(i int) int { return strings.Compare(name, r.Groups[i].Name) })
	if !found || int32(r.Groups[i].Coordinator) != coordinator {
		return nil
	}
	return &r.Groups[i]
}
