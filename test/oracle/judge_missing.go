package oracle

import (
	"slices"
	"strconv"
	"strings"
)

// groupPersists reports whether the group has a member or a committed offset throughout [s,
// e]. Kafka may remove any other group at any time.
func (t *Truth) groupPersists(g *group, s, e moment) bool {
	if least, _ := g.count(s, e); least > 0 {
		return true
	}
	for key, log := range t.commits {
		if _, none := log.values(s, e); key.group == g.name && !none {
			return true
		}
	}
	return false
}

// missingGroups requires the samples of every readable group.
func (v *verifier) missingGroups() {
	if v.scrape.Lost.Groups {
		return
	}
	const rule = "a group that can be read lacks a sample"
	for _, name := range sortedKeys(v.truth().groups) {
		g := v.truth().groups[name]
		_, must := g.exists(v.s, v.e)
		away := v.excused(func(s, e moment) bool { return v.truth().groupExcused(g, s, e) })
		if !must || !v.truth().groupPersists(g, v.s, v.e) || away || v.hidden("", name) {
			continue
		}
		required := []string{groupInfo, groupState, members, orphans}
		if v.assignmentKnown(name) {
			required = append(required, uncommitted)
		}
		if v.parsed.byName[groupInfo][ref{group: name}].labels["type"] == "share" {
			required = required[:3] // a share group has no committed offsets
		}
		for _, metric := range required {
			v.require(metric, ref{group: name}, rule)
		}
		for _, topic := range sortedKeys(v.truth().topics) {
			if !v.hidden(topic, name) && !v.hidden(topic, "") {
				v.missingCommits(name, topic, rule)
			}
		}
	}
}

// assignmentKnown reports whether the group is Stable or Empty in this scrape.
func (v *verifier) assignmentKnown(group string) bool {
	for _, s := range v.parsed.samples {
		if s.name == groupState && s.labels["group"] == group {
			return slices.Contains([]string{"Stable", "Empty"}, s.labels["state"])
		}
	}
	return false
}

func (v *verifier) missingCommits(group, topic, rule string) {
	parts := v.committedPartitions(group, topic)
	whole := len(parts) > 0
	for _, r := range parts {
		v.require(committed, r, rule)
		readable := v.hasOffsets(topic, r.partition)
		whole = whole && readable
		if readable {
			v.require(hwmLag, r, rule)
			v.require(lsoLag, r, rule)
			v.requireLost(r)
		}
	}
	for _, at := range v.possiblyCommitted(group, topic) {
		whole = whole && v.hasOffsets(topic, at)
	}
	if whole {
		v.require(topicHWMLag, ref{group: group, topic: topic}, rule)
		v.require(topicLSOLag, ref{group: group, topic: topic}, rule)
	}
	if whole && !v.mayHideBacklog(group, topic, len(parts)) {
		v.requireState(group, topic, rule)
	}
}

// mayHideBacklog reports whether a rebalance hides who should read a partition without a committed offset. The
// group's state on that topic is then unknown.
func (v *verifier) mayHideBacklog(group, topic string, committed int) bool {
	known := v.truth().certainTopic(topic, v.s, v.e)
	return !v.assignmentKnown(group) && known != nil && committed < len(known.partitions)
}

// hasOffsets reports whether the scrape has the partition offsets that a lag needs.
func (v *verifier) hasOffsets(topic, partition string) bool {
	for _, metric := range []string{logStart, highWater, lastStable} {
		if _, ok := v.parsed.get(metric, ref{topic: topic, partition: partition}); !ok && v.exports(metric) {
			return false
		}
	}
	return true
}

// possiblyCommitted returns the topic's partitions on which the group may have a committed
// offset. The exporter omits the topic's sums if any such partition is unreadable.
func (v *verifier) possiblyCommitted(group, topic string) []string {
	var out []string
	for _, incarnation := range v.truth().incarnations(topic, v.s, v.e) {
		for _, p := range incarnation.partitions {
			if values, _ := v.truth().commits[commitKey{group, p.partitionKey}].values(v.commitsSince(group), v.e); len(values) > 0 {
				out = append(out, strconv.Itoa(int(p.index)))
			}
		}
	}
	return out
}

// requireLost requires the lost or ahead offsets if a committed offset is out of range.
func (v *verifier) requireLost(r ref) {
	commit, ok := v.parsed.get(committed, r)
	start, also := v.parsed.get(logStart, ref{topic: r.topic, partition: r.partition})
	if ok && also && start > commit {
		v.require(lost, r, "lost offsets are not reported")
	}
	if last := v.before; last != nil && v.isAhead(r) && last.isAhead(r) {
		v.require(ahead, r, "offsets ahead are not reported")
	}
}

// missingPartitions requires the samples of every readable partition.
func (v *verifier) missingPartitions() {
	if v.scrape.Lost.Offsets {
		return
	}
	const rule = "a partition that can be read lacks a sample"
	for _, name := range sortedKeys(v.truth().topics) {
		incarnation := v.truth().certainTopic(name, v.s, v.e)
		if incarnation == nil || v.hidden(name, "") {
			continue
		}
		silent := v.truth().brokerSet.allSilent(v.s, v.e)
		for _, p := range incarnation.partitions {
			if p.created.late.add(v.truth().brokerSet.slack()) >= v.s {
				continue
			}
			r := ref{topic: name, partition: strconv.Itoa(int(p.index))}
			if !silent {
				v.require(replicas, r, rule)
				v.require(inSync, r, rule)
			}
			if v.excused(func(s, e moment) bool { return v.truth().leaderExcused(p, s, e) }) {
				continue
			}
			for _, metric := range []string{logStart, lastStable, highWater, logEnd, unstable, belowTotal, observed, stalled, leader} {
				v.require(metric, r, rule)
			}
			v.requireUnreplicated(r)
		}
	}
}

// requireUnreplicated requires the unreplicated offsets if the LEO exceeds the HWM.
func (v *verifier) requireUnreplicated(r ref) {
	end, ok := v.parsed.get(logEnd, r)
	high, also := v.parsed.get(highWater, r)
	if ok && also && end > high {
		v.require(unreplicated, r, "unreplicated offsets are not reported")
	}
}

// requireState requires a group's state on a topic. The caller has checked that the state's
// inputs are known.
func (v *verifier) requireState(group, topic, rule string) {
	for _, s := range v.parsed.samples {
		if s.name == topicState && s.labels["group"] == group && s.labels["topic"] == topic {
			return
		}
	}
	if v.exports(topicState) && !strings.HasPrefix(topic, "__") {
		v.absent(topicState, ref{group: group, topic: topic}, rule)
	}
}
