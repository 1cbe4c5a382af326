package assignment

import (
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Uniform spreads all partitions evenly with little movement. Its result
// matches Kafka's exactly.
func Uniform(members []Assignee) map[string]Set {
	if len(members) == 0 {
		return map[string]Set{}
	}
	members = InJavaOrder(members, JavaTable, func(m Assignee) uint32 { return JavaHash(m.ID) })
	if slices.ContainsFunc(members, func(m Assignee) bool { return !maps.Equal(m.Topics, members[0].Topics) }) {
		return uniformMixed(members)
	}
	return uniformAlike(members)
}

// keeps returns the member's current partitions that it still subscribes to.
func keeps(m Assignee) Set {
	kept := make(Set)
	for p := range m.Has {
		if p.Number < m.Topics[p.Topic] {
			kept[p] = true
		}
	}
	return kept
}

// uniformAlike implements Uniform for members with identical subscriptions.
// Each gets an equal quota, and the first members to fill it get one partition
// of the remainder each. Partitions above a quota go to the members below it,
// in turn.
func uniformAlike(members []Assignee) map[string]Set {
	targets := make(map[string]Set)
	free, total := unassigned(members)
	share, odd := total/len(members), total%len(members)
	lacks := make([]int, len(members))
	for i, m := range members {
		left := share
		if odd > 0 {
			left++
		}
		kept := make(Set)
		for _, p := range inKafkaOrder(keeps(m)) {
			if left == 0 {
				free = append(free, p)
				continue
			}
			kept[p] = true
			left--
		}
		switch {
		case odd == 0:
		case left > 0 && len(members)-i > odd: // another member can take the extra partition
			left--
		default:
			odd--
		}
		targets[m.ID], lacks[i] = kept, left
	}
	for i, m := range members {
		n := min(lacks[i], len(free))
		for _, p := range free[:n] {
			targets[m.ID][p] = true
		}
		free = free[n:]
	}
	return targets
}

// unassigned returns the unassigned partitions and the total partition count.
func unassigned(members []Assignee) (free []Partition, total int) {
	taken := make(Set)
	for _, m := range members {
		maps.Copy(taken, m.Has)
	}
	sizes := members[0].Topics
	for _, topic := range InJavaOrder(slices.SortedFunc(maps.Keys(sizes), compareIDs), javaCopy(len(sizes)), hashOfTopic) {
		total += int(sizes[topic])
		for n := range sizes[topic] {
			if p := (Partition{topic, n}); !taken[p] {
				free = append(free, p)
			}
		}
	}
	return free, total
}

// inKafkaOrder returns a member's partitions in Kafka's iteration order.
func inKafkaOrder(has Set) []Partition {
	byTopic := make(map[kafka.TopicID][]Partition)
	for _, p := range Sorted(has) {
		byTopic[p.Topic] = append(byTopic[p.Topic], p)
	}
	topics := slices.SortedFunc(maps.Keys(byTopic), compareIDs)
	var ordered []Partition
	for _, t := range InJavaOrder(topics, JavaTable, hashOfTopic) {
		ordered = append(ordered, InJavaOrder(byTopic[t], javaCopy(len(byTopic[t])), hashOfPartition)...)
	}
	return ordered
}
