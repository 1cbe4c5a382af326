package diagnose

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// reads reports whether the transactions of a partition concern a named group. With outage.AnyPartition,
// one partition of the topic is enough.
//
// A read_uncommitted group needs a committed offset on the partition, and a share group must be known
// to be read_committed. A group without members includes the other partitions of its topics once it
// was seen to run, unless it is in groups.reads_partially.
func (r *reporter) reads(topic string, partition int32) bool {
	if r.consumed == nil {
		r.consumed = make(map[condition.Subject]bool)
		for _, g := range r.selected.groups {
			r.indexConsumed(g)
		}
	}
	return r.consumed[condition.OfPartition(topic, partition)]
}

func (r *reporter) indexConsumed(g *lag.GroupView) {
	if g.Type == lag.ShareGroup && g.ReadUncommitted {
		return // Kafka delivers its records whatever becomes of their transaction
	}
	add := func(topic string, partition int32) {
		if !r.selected.namesGroupOn(g.Name, topic) {
			return
		}
		r.consumed[condition.OfPartition(topic, partition)] = true
		r.consumed[condition.OfPartition(topic, outage.AnyPartition)] = true
	}
	for t := range g.AllTopics {
		for i := range t.Partitions {
			add(t.Topic, t.Partitions[i].Partition)
		}
	}
	for _, t := range r.missingOffsets(g) {
		for _, p := range r.view.Topic(t.Topic).Partitions {
			add(t.Topic, p.Number)
		}
	}
}

// missingOffsets returns the topics in which a transaction can block a group before its first commit on a partition.
func (r *reporter) missingOffsets(g *lag.GroupView) (topics []*lag.GroupTopicView) {
	if g.ReadUncommitted || len(g.MissingOffsets) == 0 {
		return nil
	}
	views := make(map[string]*lag.GroupTopicView)
	for t := range g.AllTopics {
		views[t.Topic] = t
	}
	for _, name := range g.MissingOffsets {
		t := cmp.Or(views[name], &lag.GroupTopicView{Topic: name})
		if r.view.Topic(name) != nil && !r.readsUncommitted(g.Name, t) {
			topics = append(topics, t)
		}
	}
	return topics
}

// unknownIsolation returns the selected share groups whose isolation level is hidden, with each topic
// on which they were not seen to read past an open transaction.
func (r *reporter) unknownIsolation() (readers []groupOn) {
	for _, g := range r.selected.groups {
		if !g.IsolationAssumed {
			continue
		}
		readPast := make(map[string]bool)
		for _, topic := range g.MissingOffsets {
			readPast[topic] = false
		}
		for t := range g.AllTopics {
			readPast[t.Topic] = t.ReadUncommitted
		}
		for _, topic := range slices.Sorted(maps.Keys(readPast)) {
			if !readPast[topic] && r.selected.namesGroupOn(g.Name, topic) {
				readers = append(readers, groupOn{g.Name, topic})
			}
		}
	}
	return readers
}

// mayBeBlocked reports whether a share group that looks stopped may be a read_committed group on a held partition.
func (r *reporter) mayBeBlocked(f *Group) bool {
	if !f.view.IsolationAssumed || f.topic.ReadUncommitted {
		return false
	}
	return slices.ContainsFunc(f.Partitions, func(p GroupPartition) bool { return r.stallConfirmed(f.Topic, p.Partition) })
}

// waiting lists the groups that have nothing to read because a partition is held.
func (r *reporter) waiting(topic string, p *lag.PartitionView) []string {
	if r.blocked == nil {
		r.blocked = make(map[condition.Subject][]string)
		for i := range r.view.Groups {
			r.indexBlocked(&r.view.Groups[i])
		}
	}
	return r.blocked[condition.OfPartition(topic, p.Number)]
}

func (r *reporter) indexBlocked(g *lag.GroupView) {
	add := func(topic string, number int32) {
		partition := condition.OfPartition(topic, number)
		r.blocked[partition] = append(r.blocked[partition], g.Name)
	}
	for t := range g.AllTopics {
		for i := range t.Partitions {
			if row := &t.Partitions[i]; row.State == lag.StateBlocked {
				add(t.Topic, row.Partition)
			}
		}
	}
	// Without a member, nothing shows that a consumer waits. An ephemeral group may never commit, and so
	// never show that it reads uncommitted records.
	if g.Empty() || g.Ephemeral {
		return
	}
	for _, t := range r.missingOffsets(g) {
		log := r.view.Topic(t.Topic)
		for i := range log.Partitions {
			if p := &log.Partitions[i]; r.blockedBeforeFirstCommit(t, p) {
				add(t.Topic, p.Number)
			}
		}
	}
}

// blockedBeforeFirstCommit reports whether a group has neither a committed offset nor anything to read on a
// held partition. No state says so, because the state blocked needs a position.
func (r *reporter) blockedBeforeFirstCommit(t *lag.GroupTopicView, p *lag.PartitionView) bool {
	if !p.Below || !r.stallConfirmed(t.Topic, p.Number) {
		return false
	}
	if row := history.Row(t.Uncommitted, p.Number); row != nil {
		return row.Owner != nil && row.State != lag.StateUnknown && !row.HasUnread
	}
	heldFromStart := p.LastStable == p.LogStart
	return heldFromStart && history.Row(t.Partitions, p.Number) == nil
}
