package evidence

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Limits of the search for a transaction's marker in its other partitions. The coordinator's
// log decides without that marker, so they apply to repair too.
const (
	maxMarkerSearches                = 64
	markerBudget      logread.Budget = 64 << 20
)

// searchElsewhere returns a marker that provably belongs to a transaction, or nil.
func (o *observations) searchElsewhere(all []transaction, t transaction) *proof.Sighting {
	e := o.elsewhere
	others := slices.DeleteFunc(slices.Clone(t.Partitions), func(tp logread.TopicPartition) bool { return tp == e.partition })
	all = append(slices.Clip(all), e.later...)
	var failure error
	searched := 0
	for _, tp := range others {
		if !identifies(o.History, all, t, tp) {
			continue
		}
		searched++
		if searched > maxMarkerSearches {
			failure = logread.ErrBudget
			break
		}
		m, err := e.markerIn(tp, t)
		if m != nil {
			return &proof.Sighting{StateOffset: t.Offset, Partition: tp.String(), Marker: *m}
		}
		if err != nil {
			failure = err
		}
	}
	switch {
	case len(others) == 0:
		o.note("Other partitions: the transaction wrote to no other partition.")
	case failure != nil:
		o.note("Other partitions: not all of %s could be read: %v.", partitionList(others), failure)
	default:
		o.note("Other partitions: no marker there provably belongs to the transaction.")
	}
	return nil
}

// identifies reports whether t is the only transaction that can have written a marker
// with its epoch to a partition. Older transactions matter unless t bumped the epoch.
func identifies(h history, all []transaction, t transaction, tp logread.TopicPartition) bool {
	knowsAllCandidates := t.ProducerEpoch > t.dataEpoch || h.covers(t.dataEpoch)
	return knowsAllCandidates && !slices.ContainsFunc(all, func(other transaction) bool {
		return other.Offset != t.Offset && other.ProducerEpoch == t.ProducerEpoch && slices.Contains(other.Partitions, tp)
	})
}

// markerCache shares searches among subjects.
type markerCache map[markerQuery]markerResult

type markerResult struct {
	marker *proof.Marker
	err    error
}

func (c markerCache) find(ctx context.Context, cluster *logread.Cluster, q markerQuery) (*proof.Marker, error) {
	found, known := c[q]
	if !known {
		found.marker, found.err = q.find(ctx, cluster)
		c[q] = found
	}
	return found.marker, found.err
}

// markerQuery selects a producer's marker that directly follows records of an epoch.
type markerQuery struct {
	partition              logread.TopicPartition
	producer               int64
	dataEpoch, markerEpoch int16
	sinceMs                int64 // a time before the marker
}

// find returns the marker, or nil.
func (q markerQuery) find(ctx context.Context, cluster *logread.Cluster) (*proof.Marker, error) {
	state := cluster.Producers(ctx, q.partition)[q.partition]
	if state.Err != nil {
		return nil, state.Err
	}
	if producer, known := state.ByID[q.producer]; known && int16(producer.ProducerEpoch) < q.markerEpoch {
		return nil, nil // the marker would have raised the producer's epoch
	}
	p, err := cluster.Partition(ctx, q.partition)
	if err != nil {
		return nil, err
	}
	// A busy partition exceeds the read limit within the allowance for skew.
	m, err := q.scan(ctx, p, q.sinceMs-1000)
	if m == nil && err == nil {
		return q.scan(ctx, p, q.sinceMs-maxSkewMs)
	}
	return m, err
}

func (q markerQuery) scan(ctx context.Context, p *logread.Partition, fromMs int64) (*proof.Marker, error) {
	from, err := p.OffsetAt(ctx, fromMs)
	if err != nil {
		return nil, err
	}
	var last *logread.Batch
	budget := new(markerBudget)
	for b, err := range p.Batches(ctx, from, p.HighWatermark, budget) {
		switch {
		case err != nil:
			return nil, err
		case b.ProducerID != q.producer:
			continue
		case b.ProducerEpoch > q.markerEpoch:
			return nil, nil
		case b.Control() && b.ProducerEpoch == q.markerEpoch:
			if last == nil {
				last, err = lastBatchBefore(ctx, p, q.producer, b.FirstOffset, budget)
			}
			if err != nil {
				return nil, err
			}
			if last != nil && !last.Control() && last.ProducerEpoch == q.dataEpoch {
				return markerOf(b), nil
			}
		}
		last = b
	}
	return nil, nil
}
