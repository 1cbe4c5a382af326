package evidence

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// spanningBatch is how many transactions share a scan of __transaction_state. A time limit costs the
// results of one batch.
const spanningBatch = 100

// forSpanning returns the evidence on those ongoing blockers that began before their partition's last
// leader election. Most are healthy, so it leaves out any that the time did not suffice for.
func forSpanning(ctx context.Context, cluster *logread.Cluster, blockers []Blocked, kept *proof.Set) map[*lag.Blocker]lag.Evidence {
	var partitions []logread.TopicPartition
	for _, b := range blockers {
		partitions = append(partitions, b.Partition)
	}
	elections := cluster.LastElections(ctx, partitions)
	spanning := slices.DeleteFunc(slices.Clone(blockers), func(b Blocked) bool { return b.Key().StartOffset >= elections[b.Partition].Offset })
	found := make(map[*lag.Blocker]lag.Evidence)
	for batch := range slices.Chunk(spanning, spanningBatch) {
		open := locate(ctx, cluster, batch)
		examined := pending(open, nil)
		for _, o := range examined {
			o.Kept, o.Limits = kept, Bounded
		}
		examine(ctx, cluster, examined)
		if ctx.Err() != nil {
			break
		}
		for i, b := range batch {
			found[b.Blocker] = open[i].report()
		}
	}
	return found
}

// examineSpanning gathers the evidence on those live transactions that began before their partition's last election.
func examineSpanning(ctx context.Context, cluster *logread.Cluster, live []*Open, kept func(proof.Key) *proof.Set) {
	for batch := range slices.Chunk(Spanning(ctx, cluster, live), spanningBatch) {
		for _, o := range batch {
			o.Kept, o.Limits = kept(o.Key()), Bounded
		}
		examine(ctx, cluster, batch)
	}
}

// coversCommitted reports whether an examined transaction is live, and an abort would lose earlier records.
func (o *Open) coversCommitted() bool {
	return !o.Closed && o.Verdict() == lag.OngoingTransaction && advice.SuggestsCommit(&o.Evidence)
}
