package catchup

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// group is the state of one group of the goal.
type group struct {
	name string
	// application is the one of the goal that has the group, or empty.
	application string
	turn        turn
	// topics has every topic on which the group was seen with a committed offset or an assignment. A topic stays,
	// because a rebalance or a failed request can hide it.
	topics map[string]bool
	// wasAssigned means that the group was seen with an assignment. No ACL hides a topic from that.
	wasAssigned bool
	// offsets has the last known committed offsets.
	offsets map[lag.TopicPartition]lag.Offset
	// ahead has the offsets that were above the HWM, and have not changed since. New records can pass such an
	// offset, but the group has not read those below it.
	ahead map[lag.TopicPartition]bool
	// hasCommitted means that one of them was seen to change.
	hasCommitted bool
	pace         pace
	// reached has the first offset that may hold an uncommitted record, as of the last view that showed it.
	reached map[lag.TopicPartition]lag.Offset
	// truncated has the partitions that have lost readable offsets beyond that.
	truncated map[lag.TopicPartition]bool
	// arrival is nil until the group has caught up.
	arrival *arrival
}

// An arrival is the moment at which a group caught up on some topics. Groups that commit every five minutes
// may never be within Goal.MaxLag together, so each needs to get there only once. Every later view must still
// show that it has committed the records from before the start.
type arrival struct {
	topics []string
	after  time.Duration
}

func newGroup(name string) *group {
	return &group{
		name: name, topics: make(map[string]bool),
		offsets: make(map[lag.TopicPartition]lag.Offset), ahead: make(map[lag.TopicPartition]bool),
		reached: make(map[lag.TopicPartition]lag.Offset), truncated: make(map[lag.TopicPartition]bool),
	}
}

// observe applies a view in which the group's offsets were read, and reports whether it shows a commit.
func (g *group) observe(v *lag.GroupView) (committed bool) {
	g.topics = g.topicsWith(v)
	g.wasAssigned = g.wasAssigned || len(v.Assignment.OrZero()) > 0
	for t := range v.AllTopics {
		for _, row := range t.Partitions {
			if offset, known := row.Committed.Get(); known {
				key := lag.TopicPartition{Topic: t.Topic, Partition: row.Partition}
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
	g.hasCommitted = g.hasCommitted || committed
	return committed
}

// topicsWith returns the group's topics together with those that a view shows.
func (g *group) topicsWith(v *lag.GroupView) map[string]bool {
	topics := maps.Clone(g.topics)
	for t := range v.AllTopics {
		topics[t.Topic] = true
	}
	for _, assigned := range v.Assignment.OrZero() {
		topics[assigned.Topic] = true
	}
	for _, share := range v.Shares {
		topics[share.Topic] = true
	}
	return topics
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
	v := view.Group(g.name)
	read := v != nil && (v.OffsetsRead() || len(v.Shares) > 0)
	committed := read && g.observe(v)
	topics, narrowed := g.selected(w.goal.Topics)
	if g.arrival != nil && (w.drains() || !slices.Equal(g.arrival.topics, topics)) {
		g.arrival = nil
	}

	var found []finding
	switch {
	case read:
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
		found = append(found, w.judgeMembers(v)...)
	case v != nil || requestFailed(view):
		found = append(found, finding{cause: groupUnread})
	case len(g.topics) == 0 || denied(view, g.name):
		found = append(found, finding{cause: groupMissing})
	default:
		found = g.judgeRemoved(view, topics)
	}
	if committed {
		g.pace.afterCommit(backlog{view.Ended, behind(found)})
	}
	g.noteArrival(found, arrival{topics, view.Ended.Sub(w.began)})
	s := summary{watch: w, view: view, name: g.name, group: v, topics: topics, timeToGo: g.pace.timeToGo(view.Ended)}
	if len(found) == 0 {
		return s.caughtUp(g.arrival.after)
	}
	return s.of(found)
}

// noteArrival records that a group has caught up. Only a known reason takes that back, and no failed request.
func (g *group) noteArrival(found []finding, now arrival) {
	switch {
	case len(found) == 0 && g.arrival == nil:
		g.arrival = &now
	case slices.ContainsFunc(found, func(f finding) bool { return f.cause.status() != Unknown }):
		g.arrival = nil
	}
}

// judgeMembers returns a finding unless a group is known to have enough members.
func (w *Watch) judgeMembers(v *lag.GroupView) []finding {
	switch members, known := v.Members.Get(); {
	case members >= w.goal.MinMembers:
		return nil
	case !known:
		return []finding{{cause: membersUnread}}
	}
	return []finding{{cause: fewMembers}}
}

// judgeRemoved returns the findings on a group that Kafka no longer has. It has stopped where it was last seen.
func (g *group) judgeRemoved(view *lag.View, topics []string) (found []finding) {
	for _, name := range topics {
		log := view.Topic(name)
		if log == nil {
			continue
		}
		for i := range log.Partitions {
			p := &log.Partitions[i]
			reached, seen := g.reached[lag.TopicPartition{Topic: name, Partition: p.Number}]
			if unread := lag.Count(p.LastStable.OrZero() - reached); seen && unread > 0 {
				found = append(found, finding{cause: abandoned, topic: name, partition: p, row: &lag.GroupPartitionView{}, behind: unread})
			}
		}
	}
	if len(found) == 0 {
		return []finding{{cause: groupRemoved}}
	}
	return found
}

// denied reports whether an ACL hides a group.
func denied(view *lag.View, name string) bool {
	return slices.ContainsFunc(view.Missed, func(m lag.Miss) bool { return m.Kind == lag.MissUnauthorized && m.Resource == lag.GroupResource(name) })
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
	log := view.Topic(name)
	if log == nil || log.Unreadable {
		return []finding{{cause: topicMissing, topic: name}}
	}
	if log.ID != w.topicIDs[name] {
		return []finding{{cause: recreated, topic: name}}
	}
	r := reader{group: v, topic: &lag.GroupTopicView{Topic: name}, tracked: g, drains: w.drains()}
	for t := range v.AllTopics {
		if t.Topic == name {
			r.topic = t
		}
	}
	for i := range log.Partitions {
		p := &log.Partitions[i]
		row := cmp.Or(history.Row(r.topic.Uncommitted, p.Number), history.Row(r.topic.Partitions, p.Number), &lag.GroupPartitionView{})
		if v.ReadsPartially && !r.hasOffset(p.Number) {
			continue
		}
		f := r.judge(p, row, w.partitions[lag.TopicPartition{Topic: name, Partition: p.Number}])
		if f.cause != none {
			found = append(found, f)
		}
	}
	return found
}
