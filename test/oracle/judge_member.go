package oracle

import "fmt"

// The record has a group's members, but not their partitions. These rules therefore check that the
// members divide what the topic has, and scenarios assert each member's part.

// ofMembers returns the sum of a metric over the members of a sample's group and topic, and the number of series.
func (v *verifier) ofMembers(name string, s sample) (sum float64, series int) {
	for _, other := range v.parsed.samples {
		if other.name == name && refOf(other) == refOf(s) {
			sum += other.value
			series++
		}
	}
	return sum, series
}

// partitionCount returns the number of partitions that the scrape has of a topic.
func (v *verifier) partitionCount(topic string) (n float64) {
	for r := range v.parsed.byName[replicas] {
		if r.topic == topic {
			n++
		}
	}
	return n
}

func (v *verifier) memberPartitions(s sample) {
	if v.group(s) == nil {
		return
	}
	_, series := v.ofMembers(memberPartitions, s)
	if most, _ := v.parsed.get(members, ref{group: s.labels["group"]}); float64(series) > most {
		v.wrong(s, fmt.Sprintf("at most %v series", most), "a topic has more instances than the group has members")
	}
	if s.value == 0 {
		v.wrong(s, "nothing", "a member without partitions is exported")
	}
}

// memberLagOf returns the rule that the members' lags add up to a topic's total. They may be less only if a
// partition has no member.
func memberLagOf(total string) func(*verifier, sample) {
	return func(v *verifier, s sample) {
		want, known := v.parsed.get(total, refOf(s))
		if !known {
			return // another member may have the unknown partition
		}
		sum, _ := v.ofMembers(s.name, s)
		assigned, _ := v.ofMembers(memberPartitions, s)
		allAssigned := assigned == v.partitionCount(s.labels["topic"])
		if sum > want || allAssigned && sum != want {
			v.wrong(s, fmt.Sprint("a sum of ", want), "the members' lags do not add up to the topic's")
		}
	}
}
