package catchup

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// group is the state of one group of the goal.
type group struct {
	name string
	// topics has every topic on which the group was seen with a committed offset or an assignment. A topic stays,
	// because a rebalance or a failed request can hide it.
	topics map[string]bool
	// wasAssigned means that the group was seen with an assignment. No ACL hides a topic from that.
	wasAssigned bool
	// offsets has the last known committed offsets.
	offsets map[topicPartition]lag.Offset
	// ahead has the offsets that were above the HWM, and have not changed since. New records can pass such an
	// offset, but the group has not read those below it.
	ahead map[topicPartition]bool
	// hasCommitted means that one of them was seen to change.
	hasCommitted bool
	pace         pace
	// done is the result with which the group caught up, or nil. Groups that commit every five minutes may
	// never be within Goal.MaxLag together, so each needs to get there only once.
	done *Group
}

func newGroup(name string) *group {
	return &group{name: name, topics: make(map[string]bool), offsets: make(map[topicPartition]lag.Offset), ahead: make(map[topicPartition]bool)}
}

// observe applies a view in which the group's offsets were read, and reports whether it shows a commit.
func (g *group) observe(v *lag.GroupView) (committed bool) {
	for t := range v.AllTopics {
		g.topics[t.Topic] = true
		for _, row := range t.Partitions {
			if offset, known := row.Committed.Get(); known {
				key := topicPartition{t.Topic, row.Partition}
				before, had := g.offsets[key]
				committed = committed || had && offset != before
				g.offsets[key] = offset
				if row.Ahead.OrZero() > 0 {
					g.ahead[key] = true
				} else if offset != before {
					delete(g.ahead, key)
				}
			}
		}
	}
	for _, assigned := range v.Assignment.OrZero() {
		g.topics[assigned.Topic], g.wasAssigned = true, true
	}
	for _, share := range v.Shares {
		g.topics[share.Topic] = true
	}
	g.hasCommitted = g.hasCommitted || committed
	return committed
}

// selected returns the group's topics among some named ones, or all its topics if it reads none of those.
func (g *group) selected(named []string) (topics []string, narrowed bool) {
	topics = slices.DeleteFunc(distinct(named), func(topic string) bool { return !g.topics[topic] })
	if len(topics) > 0 {
		return topics, true
	}
	return slices.Sorted(maps.Keys(g.topics)), false
}

// judgeGroup returns a group's result in one view.
func (w *Watch) judgeGroup(g *group, view *lag.View) Group {
	v := history.Group(view, g.name)
	read := v != nil && (v.OffsetsRead() || len(v.Shares) > 0)
	committed := read && g.observe(v)
	topics, narrowed := g.selected(w.goal.Topics)
	if g.done != nil && slices.Equal(g.done.Topics, topics) {
		return *g.done
	}

	var found []finding
	switch {
	case v == nil && !requestFailed(view):
		found = append(found, finding{cause: groupMissing})
	case !read:
		found = append(found, finding{cause: groupUnread})
	default:
		for _, topic := range topics {
			found = append(found, w.judgeTopic(g, v, view, topic)...)
		}
		switch {
		case !narrowed && mayHideTopics(view, v):
			found = append(found, finding{cause: topicsUncertain})
		case len(topics) == 0:
			found = append(found, finding{cause: noTopics})
		case !narrowed && !g.wasAssigned && !view.SeesAllTopics.OrZero():
			found = append(found, finding{cause: topicsHidden})
		}
	}
	if committed {
		g.pace.afterCommit(backlog{view.Ended, behind(found)})
	}
	s := summary{watch: w, view: view, name: g.name, group: v, topics: topics, timeToGo: g.pace.timeToGo(view.Ended)}
	outcome := s.of(found)
	g.done = nil
	if outcome.Status == CaughtUp {
		g.done = &outcome
	}
	return outcome
}

// requestFailed reports whether a view has an error that another sweep may not have.
func requestFailed(view *lag.View) bool {
	return view.Failure != "" || slices.ContainsFunc(view.Missed, func(m lag.Miss) bool { return m.Kind != lag.MissUnauthorized && m.Kind != lag.MissAPIMissing })
}

// mayHideTopics reports whether a view may lack some of a group's topics. A new release can subscribe to a
// further topic, which shows only in its assignment.
func mayHideTopics(view *lag.View, g *lag.GroupView) bool {
	metadataFailed := func(m lag.Miss) bool { return m.API == lag.APIMetadata && m.Resource.Type != lag.ResourceGroup }
	return !g.Assignment.IsKnown() || slices.ContainsFunc(view.Missed, metadataFailed)
}

// judgeTopic returns a finding for each partition on which a group has not caught up.
func (w *Watch) judgeTopic(g *group, v *lag.GroupView, view *lag.View, name string) (found []finding) {
	log := history.Topic(view, name)
	if log == nil || log.Unreadable {
		return []finding{{cause: topicMissing, topic: name}}
	}
	if log.ID != w.topicIDs[name] {
		return []finding{{cause: recreated, topic: name}}
	}
	r := reader{group: v, topic: &lag.GroupTopicView{Topic: name}, tracked: g}
	for t := range v.AllTopics {
		if t.Topic == name {
			r.topic = t
		}
	}
	rows := make(map[int32]*lag.GroupPartitionView)
	for row := range r.topic.AllPartitions {
		rows[row.Partition] = row
	}
	for i := range log.Partitions {
		p := &log.Partitions[i]
		row := cmp.Or(rows[p.Number], &lag.GroupPartitionView{})
		if v.ReadsPartially && !r.hasOffset(p.Number) {
			continue
		}
		f := r.judge(p, row, w.partitions[topicPartition{name, p.Number}])
		if f.cause != none {
			found = append(found, f)
		}
	}
	return found
}
