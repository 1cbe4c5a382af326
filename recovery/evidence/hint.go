package evidence

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// maxHintSearches limits the partitions that are read for a hint.
const maxHintSearches = 8

// needsHint reports whether the records may hang, and the evidence leaves their outcome to the operator.
func (o *Open) needsHint() bool {
	switch {
	case o.presumedLive, !o.MayHang(), o.Live:
		return false // a live transaction can still end the records
	case o.Deleted, o.Err != nil:
		return false // no record is left, or a read failed
	}
	return o.Incomplete
}

// addHints helps an operator with unknown outcomes. It names the producer's other
// partitions, and a marker there that ends records of the same epoch with an epoch bump.
// Such a marker is no proof: the epoch may have had earlier transactions.
func addHints(ctx context.Context, cluster *logread.Cluster, open []*Open) {
	subjects := slices.DeleteFunc(slices.Clone(open), func(o *Open) bool { return !o.needsHint() })
	if len(subjects) == 0 {
		return
	}
	all, markers := AllPartitions(cluster), make(markerCache)
	producers := cluster.Producers(ctx, all...)
	for _, s := range subjects {
		id, epoch := s.Producer.ProducerID, int16(s.Producer.ProducerEpoch)
		others := slices.DeleteFunc(slices.Clone(all), func(tp logread.TopicPartition) bool {
			_, known := producers[tp].ByID[id]
			return !known || tp == s.Partition
		})
		if len(others) == 0 {
			continue
		}
		s.note("The producer also wrote to %s. List its batches there with inspect --producer-id %d.", partitionList(others), id)
		if s.Shared || s.OutcomeOf(epoch) != lag.OutcomeUnknown {
			continue
		}
		for _, tp := range others[:min(len(others), maxHintSearches)] {
			if m, _ := markers.find(ctx, cluster, markerQuery{tp, id, epoch, epoch + 1, s.Producer.LastTimestamp}); m != nil {
				s.note("Not proof: %s has a %s marker at offset %d for records of epoch %d. It is this transaction's only if the producer used transaction version 2 throughout that epoch.",
					tp, m.Type, m.Offset, epoch)
				break
			}
		}
	}
}
