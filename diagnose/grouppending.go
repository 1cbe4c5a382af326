package diagnose

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// pendingOf adds a group's offset commits in open transactions.
func (r *reporter) pendingOf(g *lag.GroupView) {
	byTopic := make(map[string]*Group)
	for _, c := range g.Pending {
		if !r.selected.HasGroupOn(g.Name, c.Topic) || !r.isPending(g, c) {
			continue
		}
		f := byTopic[c.Topic]
		if f == nil {
			f = r.newGroup(g, c.Topic, KindPending)
			f.HeldBack, byTopic[c.Topic] = true, f
		}
		f.Partitions = append(f.Partitions, GroupPartition{Partition: c.Partition, PendingSeconds: c.For.Seconds()})
	}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		f := byTopic[topic]
		r.explainPending(f)
		r.report.Groups = append(r.report.Groups, *f)
	}
}

// isPending reports whether a transactional offset commit has been pending for too
// long.
func (r *reporter) isPending(g *lag.GroupView, c lag.PendingCommit) bool {
	subject := condition.OfPartition(c.Topic, c.Partition)
	subject.Group = g.Name
	return r.judged.Holds(condition.PendingCommit, subject)
}

// pendingAmong lists the entry's partitions that have a pending offset commit.
func (r *reporter) pendingAmong(f *Group) []string {
	var list []string
	for _, c := range f.view.Pending {
		samePartition := func(p GroupPartition) bool { return p.Partition == c.Partition }
		if c.Topic == f.Topic && r.isPending(f.view, c) && slices.ContainsFunc(f.Partitions, samePartition) {
			list = append(list, fmt.Sprintf("%s-%d", quote.Name(c.Topic), c.Partition))
		}
	}
	return list
}

// offsetsBlocker names the group's partition of __consumer_offsets and, if known, the
// transaction that blocks it.
func (r *reporter) offsetsBlocker(group string) (partition, transaction string) {
	number := r.offsetsPartitionOf(group)
	log := r.partition(offsetsTopic, number)
	if log == nil {
		return "its partition of " + offsetsTopic, ""
	}
	if b := log.Blocker; b != nil && identified(b) {
		t := newTransaction(b)
		transaction = t.subject(nil)
	}
	return fmt.Sprintf("%s-%d", offsetsTopic, number), transaction
}

// identified reports whether a blocker has a transactional ID or a producer ID to name it by.
func identified(b *lag.Blocker) bool { return b.TransactionalID != "" || b.Producer.IsKnown() }

// offsetsPartitionOf returns a group's partition of __consumer_offsets, or -1 if unknown.
func (r *reporter) offsetsPartitionOf(group string) int32 {
	if t := r.view.Topic(offsetsTopic); t != nil && len(t.Partitions) > 0 {
		return lag.CoordinatorPartition(group, len(t.Partitions))
	}
	return -1
}
