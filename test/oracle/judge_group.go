package oracle

import (
	"fmt"
	"slices"
)

// group returns the sample's group. If that group cannot exist, the result is nil and a
// violation is added.
func (v *verifier) group(s sample) *group {
	g := v.truth().groups[s.labels["group"]]
	if may, _ := g.exists(v.s, v.e); !may {
		v.wrong(s, "nothing: the group did not exist", "nonexistent group is exported")
		return nil
	}
	return g
}

func (v *verifier) groupInfo(s sample) {
	v.requireValueOne(s)
	v.group(s)
}

func (v *verifier) groupState(s sample) {
	v.requireValueOne(s)
	g := v.group(s)
	if g == nil {
		return
	}
	states := 0
	for _, o := range v.parsed.samples {
		if o.name == groupState && o.labels["group"] == s.labels["group"] {
			states++
		}
	}
	if states > 1 {
		v.wrong(s, "one state", "a group has more than one state")
	}
	least, most := g.count(v.s, v.e)
	idle := slices.Contains([]string{"Empty", "Dead"}, s.labels["state"])
	if idle && least > 0 {
		v.wrong(s, "a state with members", "state is Empty or Dead, but the group has members")
	}
	if !idle && most == 0 {
		v.wrong(s, "Empty", "state implies members, but the group is empty")
	}
}

func (v *verifier) members(s sample) {
	if g := v.group(s); g != nil {
		if least, most := g.count(v.s, v.e); s.value < float64(least) || s.value > float64(most) {
			v.wrong(s, fmt.Sprintf("%d to %d", least, most), "wrong number of members")
		}
	}
}

func (v *verifier) uncommitted(s sample) {
	g := v.group(s)
	if g == nil {
		return
	}
	least, most := v.uncommittedBounds(g)
	if s.value < float64(least) || s.value > float64(most) {
		v.wrong(s, fmt.Sprintf("%d to %d", least, most), "wrong number of partitions without a commit")
	}
}

func (v *verifier) uncommittedBounds(g *group) (least, most int) {
	for name := range v.truth().topics {
		certain := v.truth().certainTopic(name, v.s, v.e)
		for _, incarnation := range v.truth().incarnations(name, v.s, v.e) {
			with, maybe, without := 0, 0, 0
			for _, p := range incarnation.partitions {
				values, none := v.truth().commits[commitKey{g.name, p.partitionKey}].values(v.commitsSince(g.name), v.e)
				switch {
				case len(values) == 0:
					without++
				case none:
					maybe++
				default:
					with++
				}
			}
			if with > 0 && incarnation == certain {
				least += without
			}
			if with+maybe > 0 || g.subscribed(name, v.s, v.e) || v.hasOldCommits(g.name, name) {
				most += without + maybe
			}
		}
	}
	return least, most
}

// partitionExists reports whether a committed offset's partition certainly exists. A
// partition of a re-created topic counts, because committed offsets refer to topics by
// name.
func (v *verifier) partitionExists(at partitionKey) bool {
	incarnation := v.truth().certainTopic(at.topic, v.s, v.e)
	return incarnation != nil && (incarnation == v.truth().topics[at.topic][at.incarnation] || int(at.index) < len(incarnation.partitions))
}

// hasOldCommits reports whether a group may have committed offsets from before a topic was
// re-created.
func (v *verifier) hasOldCommits(group, topic string) bool {
	incarnations := len(v.truth().topics[topic])
	if incarnations < 2 {
		return false
	}
	for key, log := range v.truth().commits {
		if key.group == group && key.topic == topic && key.incarnation < incarnations-1 {
			if values, _ := log.values(v.s, v.e); len(values) > 0 {
				return true
			}
		}
	}
	return false
}

func (v *verifier) orphans(s sample) {
	g := v.group(s)
	if g == nil || s.value == 0 {
		return
	}
	most := 0
	for key, log := range v.truth().commits {
		if key.group != g.name || v.partitionExists(key.partitionKey) {
			continue
		}
		if values, _ := log.values(v.s, v.e.add(v.truth().brokerSet.slack())); len(values) > 0 {
			most++
		}
	}
	if s.value > float64(most) {
		v.wrong(s, fmt.Sprintf("at most %d", most), "orphan commits are reported for existing partitions")
	}
}
