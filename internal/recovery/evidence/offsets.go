package evidence

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
)

// AddOffsets finds the offset commits that are open together with some examined transactions.
// They decide whether an application produces aborted records again by itself.
func AddOffsets(ctx context.Context, cluster *logread.Cluster, open []*Open) {
	open = slices.DeleteFunc(slices.Clone(open), func(o *Open) bool { return o.Partition.Topic == offsetsTopic })
	if len(open) == 0 {
		return
	}
	byProducer, complete := openOffsets(ctx, cluster, open)
	var shared []*Subject
	for _, o := range open {
		for _, c := range byProducer[o.Producer.ProducerID] {
			if o.Shared && o.Committed && slices.Contains(o.RecordEpochs, c.ProducerEpoch) && !slices.Contains(shared, c.subject) {
				shared = append(shared, c.subject)
			}
		}
	}
	Gather(ctx, cluster, shared)
	for _, o := range open {
		o.Offsets = proof.Offsets{OffsetsUnknown: !complete}
		for _, c := range byProducer[o.Producer.ProducerID] {
			c.Earlier = c.subject.beginsBy(&o.Result, c.ProducerEpoch) || o.keptAsEarlier(c.OpenOffsets)
			o.OpenOffsets = append(o.OpenOffsets, c.OpenOffsets)
		}
		if o.Proof != nil {
			o.Proof.Offsets = o.Offsets
		}
	}
}

// commits are a producer's open offset commits in one partition.
type commits struct {
	proof.OpenOffsets
	subject *Subject
}

// openOffsets returns the open offset commits of the transactions' producers. It skips the
// partitions that it cannot read; complete reports that there are none.
func openOffsets(ctx context.Context, cluster *logread.Cluster, open []*Open) (byProducer map[int64][]commits, complete bool) {
	byProducer = make(map[int64][]commits)
	ofProducer := make(map[int64]*Open)
	for _, o := range open {
		ofProducer[o.Producer.ProducerID] = o
	}
	partitions, err := cluster.Partitions(offsetsTopic)
	described := cluster.Producers(ctx, partitions...)
	complete = err == nil || cluster.Absent(ctx, offsetsTopic)
	for _, tp := range partitions {
		complete = complete && described[tp].Err == nil
		for id, o := range ofProducer {
			state, found := described[tp].Open(id)
			if !found {
				continue
			}
			c := commits{
				proof.OpenOffsets{Partition: tp.Number, StartOffset: state.CurrentTxnStartOffset},
				&Subject{Partition: tp, Producer: state, TransactionalID: o.TransactionalID, Limits: o.Limits},
			}
			if log, err := cluster.Partition(ctx, tp); err == nil {
				if b, _ := log.FirstRetained(ctx, id, c.StartOffset, c.StartOffset); b != nil { // a restore reads it again
					c.ProducerEpoch = b.ProducerEpoch
				}
			}
			byProducer[id] = append(byProducer[id], c)
		}
	}
	return byProducer, complete
}

// beginsBy reports proof that the first open batch belongs to the transaction that wrote the
// first committed record of an epoch elsewhere, or to an earlier one.
func (r *Result) beginsBy(other *Result, epoch int16) bool {
	ours, theirs := r.authors[epoch], other.authors[epoch]
	return ours.lastOfFirst > 0 && ours.lastOfFirst <= theirs.firstCommitted
}

// keptAsEarlier reports whether kept proof has established Earlier, which compaction of the
// coordinator's log may prevent now.
func (o *Open) keptAsEarlier(offsets proof.OpenOffsets) bool {
	offsets.Earlier = true
	return slices.ContainsFunc(o.Kept.Of(o.Key()), func(p *proof.Proof) bool { return slices.Contains(p.OpenOffsets, offsets) })
}
