package evidence

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Read limits in a partition, for the open records and for a marker.
const (
	openRecordsBudget logread.Budget = 64 << 20
	markerBudget      logread.Budget = 16 << 20
)

// openEpochs returns the epochs of the producer's retained open records. The leader
// reports only the latest, so the scan ends at the first batch with that epoch.
func openEpochs(ctx context.Context, p *logread.Partition, producer logread.Producer) ([]int16, error) {
	latest := int16(producer.ProducerEpoch)
	var epochs []int16
	for b, err := range p.Batches(ctx, producer.CurrentTxnStartOffset, p.HighWatermark, new(openRecordsBudget)) {
		switch {
		case err != nil:
			return nil, err
		case b.ProducerID != producer.ProducerID:
			continue
		case b.Control():
			return nil, fmt.Errorf("the transaction has ended at offset %d", b.FirstOffset)
		}
		if epochs = slices.Compact(append(epochs, b.ProducerEpoch)); b.ProducerEpoch >= latest {
			return epochs, nil
		}
	}
	if len(epochs) > 0 || producer.CurrentTxnStartOffset >= p.LogStart { // the latest records are above the high watermark
		epochs = append(epochs, latest)
	}
	return epochs, nil
}

// lastBatchBefore returns a producer's last batch before an offset, or nil if there is
// none within the read limit.
func lastBatchBefore(ctx context.Context, p *logread.Partition, producer, offset int64) (*logread.Batch, error) {
	for b, err := range p.BatchesBefore(ctx, offset, new(markerBudget)) {
		switch {
		case errors.Is(err, logread.ErrBudget):
		case err != nil || b.ProducerID == producer:
			return b, err
		}
	}
	return nil, nil
}

// markerOf returns the marker in a batch, or noMarker.
func markerOf(b *logread.Batch) marker {
	m := marker{offset: b.FirstOffset, epoch: b.ProducerEpoch, writtenMs: b.MaxTimestamp}
	switch b.Marker {
	case logread.Commit:
		m.outcome = lag.OutcomeCommitted
	case logread.Abort:
		m.outcome = lag.OutcomeAborted
	default:
		return noMarker
	}
	return m
}

// previousMarker finds the producer's last marker before its open records.
func previousMarker(ctx context.Context, p *logread.Partition, producer logread.Producer) (lag.Optional[marker], error) {
	if producer.CoordinatorEpoch < 0 { // the leader learns it from the producer's first marker
		return lag.Known(noMarker), nil
	}
	b, err := lastBatchBefore(ctx, p, producer.ProducerID, producer.CurrentTxnStartOffset)
	if b == nil || markerOf(b) == noMarker {
		return lag.Optional[marker]{}, err
	}
	return lag.Known(markerOf(b)), nil
}

// markerCache shares searches among subjects.
type markerCache map[markerQuery]sighting

type sighting struct {
	marker marker
	err    error
}

func (c markerCache) find(ctx context.Context, cluster *logread.Cluster, q markerQuery) (marker, error) {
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

// find returns the marker, or noMarker.
func (q markerQuery) find(ctx context.Context, cluster *logread.Cluster) (marker, error) {
	state := cluster.Producers(ctx, q.partition)[q.partition]
	if producer, known := state.ByID[q.producer]; state.Err != nil || known && int16(producer.ProducerEpoch) < q.markerEpoch {
		return noMarker, state.Err
	}
	p, err := cluster.Partition(ctx, q.partition)
	if err != nil {
		return noMarker, err
	}
	// A busy partition exceeds the read limit within the allowance for skew.
	m, err := q.scan(ctx, p, q.sinceMs-1000)
	if m == noMarker && err == nil {
		return q.scan(ctx, p, q.sinceMs-maxSkewMs)
	}
	return m, err
}

func (q markerQuery) scan(ctx context.Context, p *logread.Partition, fromMs int64) (marker, error) {
	from, err := p.OffsetAt(ctx, fromMs)
	if err != nil {
		return noMarker, err
	}
	var last *logread.Batch
	for b, err := range p.Batches(ctx, from, p.HighWatermark, new(openRecordsBudget)) {
		switch {
		case err != nil:
			return noMarker, err
		case b.ProducerID != q.producer:
			continue
		case b.ProducerEpoch > q.markerEpoch:
			return noMarker, nil
		case b.Control() && b.ProducerEpoch == q.markerEpoch:
			if last == nil {
				if last, err = lastBatchBefore(ctx, p, q.producer, b.FirstOffset); err != nil {
					return noMarker, err
				}
			}
			if last != nil && !last.Control() && last.ProducerEpoch == q.dataEpoch {
				return markerOf(b), nil
			}
		}
		last = b
	}
	return noMarker, nil
}
