package restore

import (
	"context"
	"errors"

	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// ending is what the log still has of an ended transaction, apart from its proven records.
type ending struct {
	// marker is empty if Kafka may have deleted it.
	marker logread.Marker
	// last is the offset of the last record that was read, or else the start offset.
	last int64
	// hasRecords reports that the log has the first record, so the marker is certainly its own.
	hasRecords bool
}

// readEnding searches for the marker of the transaction that starts at a key. Compaction keeps a
// marker for delete.retention.ms after its records. Retention does not, so the log must reach back to
// the transaction's last known record: otherwise the first marker can be a later transaction's.
func readEnding(ctx context.Context, log *logread.Partition, key proof.Key, lastKnown int64) (ending, error) {
	found := ending{last: key.StartOffset}
	if log.LogStart > lastKnown+1 {
		return found, nil
	}
	for b, err := range log.BatchesOf(ctx, key.ProducerID, key.StartOffset, new(evidence.Bounded.Scan)) {
		switch {
		case errors.Is(err, logread.ErrBudget):
			return found, nil
		case err != nil:
			return found, err
		case b.Control():
			found.marker = b.Marker
			return found, nil
		}
		found.last = b.LastOffset()
		found.hasRecords = found.hasRecords || b.FirstOffset == key.StartOffset
	}
	return found, nil
}
