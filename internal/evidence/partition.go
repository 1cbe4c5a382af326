package evidence

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Read limits in the stalled partition, after and before the first open record.
const (
	openRecordsBudget logread.Budget = 64 << 20
	markerBudget      logread.Budget = 16 << 20
)

// openEpochs returns the epochs of the producer's open records. The leader
// reports only the latest, so the scan ends at the first batch with that epoch.
func openEpochs(ctx context.Context, p *logread.Partition, producer lag.Producer) ([]int16, error) {
	start, _ := producer.Start.Get()
	budget := openRecordsBudget
	var epochs []int16
	for b, err := range p.Batches(ctx, max(int64(start), p.LogStart), p.HighWatermark, &budget) {
		switch {
		case err != nil:
			return nil, err
		case b.ProducerID != int64(producer.ID):
			continue
		case b.Control():
			return nil, fmt.Errorf("the transaction has ended at offset %d", b.FirstOffset)
		}
		if epochs = slices.Compact(append(epochs, b.ProducerEpoch)); b.ProducerEpoch >= int16(producer.Epoch) {
			return epochs, nil
		}
	}
	if len(epochs) > 0 { // the latest records are above the high watermark
		epochs = append(epochs, int16(producer.Epoch))
	}
	return epochs, nil
}

// previousMarker finds the producer's last marker before its open records.
func previousMarker(ctx context.Context, p *logread.Partition, producer lag.Producer) (lag.Optional[marker], error) {
	start, _ := producer.Start.Get()
	budget := markerBudget
	m := noMarker
	for b, err := range p.BatchesBefore(ctx, int64(start), &budget) {
		switch {
		case errors.Is(err, logread.ErrBudget):
		case err != nil:
			return lag.Optional[marker]{}, err
		case b.ProducerID != int64(producer.ID):
		case m != noMarker:
			m.bumped = m.outcome == lag.OutcomeCommitted && !b.Control() && b.ProducerEpoch == m.epoch-1
			return lag.Known(m), nil
		case b.Marker == logread.Commit:
			m = marker{epoch: b.ProducerEpoch, outcome: lag.OutcomeCommitted, writtenMs: b.MaxTimestamp}
		case b.Marker == logread.Abort:
			m = marker{epoch: b.ProducerEpoch, outcome: lag.OutcomeAborted, writtenMs: b.MaxTimestamp}
		default: // compaction removed the marker
			return lag.Optional[marker]{}, nil
		}
	}
	// The leader learns a coordinator epoch from the producer's first marker.
	if m == noMarker && producer.CoordinatorEpoch >= 0 {
		return lag.Optional[marker]{}, nil
	}
	return lag.Known(m), nil
}
