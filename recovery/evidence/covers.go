package evidence

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// This file connects the partitions of a live transaction. An abort ends it in all of them, so the advice on each
// depends on the committed records in any other.

// Covers lists the committed records that live transactions cover.
type Covers []lag.Covered

// Add adds what the evidence on a blocker shows.
func (all *Covers) Add(b Blocked, e lag.Evidence) {
	if b.MayRun() && b.Located() && advice.SuggestsCommit(&e) {
		key := b.Key()
		all.add(lag.Covered{Topic: key.Topic, Partition: key.Partition, Producer: lag.ProducerID(key.ProducerID), Start: lag.Offset(key.StartOffset)})
	}
	all.AddBehind(b.Partition, e.Behind)
	all.add(e.Elsewhere...)
}

// AddBehind adds the live ones among the transactions behind a partition's blocker.
func (all *Covers) AddBehind(tp logread.TopicPartition, behind []lag.Hang) {
	for _, h := range behind {
		all.Add(Blocked{Partition: tp, Blocker: h.Blocker}, h.Evidence)
	}
}

func (all *Covers) addOpen(examined []*Open) {
	for _, o := range examined {
		if !o.Closed && advice.SuggestsCommit(&o.Evidence) {
			all.add(lag.Covered{Topic: o.Partition.Topic, Partition: o.Partition.Number, Producer: lag.ProducerID(o.Producer.ProducerID), Start: lag.Offset(o.Producer.CurrentTxnStartOffset)})
		}
	}
}

func (all *Covers) add(more ...lag.Covered) { *all = slicesx.AppendNew(*all, more...) }

// AddTo sets Elsewhere in the evidence on a blocker, and reports whether its producer covers any such records.
func (all Covers) AddTo(b Blocked, e *lag.Evidence) bool {
	if !b.Located() || b.Verdict.NeedsRepair() || b.Verdict == lag.Completing {
		return false
	}
	producer := lag.ProducerID(b.Key().ProducerID)
	e.Elsewhere = nil
	for _, c := range all {
		if here := c.Topic == b.Partition.Topic && c.Partition == b.Partition.Number; c.Producer == producer && !here {
			e.Elsewhere = append(e.Elsewhere, c)
		}
	}
	return len(e.Elsewhere) > 0
}

// Unwatched returns the partitions of a blocker's transaction that a view lacks.
func Unwatched(view *lag.View, b *lag.Blocker) (partitions []logread.TopicPartition) {
	for _, t := range b.Topics {
		topic := view.Topic(t.Topic)
		for _, number := range t.Partitions {
			if topic == nil || topic.Partition(number) == nil {
				partitions = append(partitions, logread.TopicPartition{Topic: t.Topic, Number: number})
			}
		}
	}
	return partitions
}

// findUnwatched returns the open records of some blockers in their unwatched partitions, as far as the ACLs show them.
func findUnwatched(ctx context.Context, cluster *logread.Cluster, blockers []Blocked) (open []*Open) {
	var partitions []logread.TopicPartition
	listed := make(map[logread.TopicPartition]bool)
	asked := make(map[int64]bool) // the blockers of one producer have the same partitions
	blockers = slices.DeleteFunc(slices.Clone(blockers), func(b Blocked) bool {
		skipped := len(b.Unwatched) == 0 || asked[b.Key().ProducerID]
		asked[b.Key().ProducerID] = asked[b.Key().ProducerID] || !skipped
		return skipped
	})
	for _, b := range blockers {
		for _, tp := range b.Unwatched {
			if !listed[tp] {
				partitions, listed[tp] = append(partitions, tp), true
			}
		}
	}
	producers := cluster.Producers(ctx, partitions...)
	for _, b := range blockers {
		for _, tp := range b.Unwatched {
			if p, isOpen := producers[tp].Open(b.Key().ProducerID); isOpen {
				open = append(open, &Open{Subject: Subject{Partition: tp, Producer: p, TransactionalID: b.TransactionalID}})
			}
		}
	}
	return open
}
