package evidence

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// offsetsTopic has batches whose sequence numbers do not count up.
const offsetsTopic = "__consumer_offsets"

var errEnded = errors.New("the transaction has ended")

// continuesSequence reports whether a first batch proves that the producer wrote to the partition
// earlier in its epoch. first may be nil.
func continuesSequence(first *proof.FirstBatch) bool { return first != nil && first.FirstSequence > 0 }

// openRecords collects a producer's open batches in log order, by producer epoch.
type openRecords struct {
	producer logread.Producer
	offsets  bool // they are offset commits
	epochs   []proof.Records
}

// last returns the leader's memory of the producer's last batch.
func (r *openRecords) last() proof.LastBatch {
	return proof.LastBatch{Sequence: r.producer.LastSequence, TimestampMs: r.producer.LastTimestamp}
}

// add records one of the producer's batches, and reports whether it has later ones.
func (r *openRecords) add(b *logread.Batch) (more bool) {
	if n := len(r.epochs); n == 0 || r.epochs[n-1].ProducerEpoch != b.ProducerEpoch {
		r.epochs = append(r.epochs, proof.Records{ProducerEpoch: b.ProducerEpoch})
	}
	e := &r.epochs[len(r.epochs)-1]
	if e.First != nil {
		e.First.Only = false
	} else if b.FirstOffset == r.producer.CurrentTxnStartOffset {
		e.First = &proof.FirstBatch{LastOffset: b.LastOffset(), FirstSequence: b.FirstSequence, Only: true}
		if r.offsets {
			e.First.FirstSequence = -1
		}
	}
	if n := len(e.Runs); n == 0 || e.Runs[n-1].LeaderEpoch != b.PartitionLeaderEpoch {
		e.Runs = append(e.Runs, proof.Run{LeaderEpoch: b.PartitionLeaderEpoch, FirstOffset: b.FirstOffset})
	}
	e.Runs[len(e.Runs)-1].LastOffset = b.LastOffset()
	e.Last = proof.LastBatch{Sequence: b.LastSequence(), TimestampMs: b.MaxTimestamp}
	isLast := e.Last.Sequence == r.producer.LastSequence && (!r.offsets || e.Last == r.last())
	return int32(b.ProducerEpoch) < r.producer.ProducerEpoch || !isLast
}

// cut records that the scan ended before the producer's last batch. It reports whether whole
// epochs can lie in the part that was not read.
func (r *openRecords) cut() (gap bool) {
	latest := int16(r.producer.ProducerEpoch)
	n := len(r.epochs)
	if n == 0 {
		gap = latest > 0
	} else {
		e := &r.epochs[n-1]
		gap = e.ProducerEpoch < latest-1
		e.Last = proof.LastBatch{}
		if e.First != nil {
			e.First.Only = false
		}
	}
	if n == 0 || r.epochs[n-1].ProducerEpoch < latest {
		r.epochs = append(r.epochs, proof.Records{ProducerEpoch: latest})
	}
	r.epochs[len(r.epochs)-1].Last = r.last()
	return gap
}

// read scans the retained open records until done accepts a batch. After an error, the
// epochs that were found stay. whole reports that the scan has reached the last batch.
func (r *openRecords) read(ctx context.Context, p *logread.Partition, budget *logread.Budget, done func(*logread.Batch) bool) (whole bool, err error) {
	for b, err := range p.Batches(ctx, r.producer.CurrentTxnStartOffset, p.HighWatermark, budget) {
		switch {
		case err != nil:
			return false, err
		case b.ProducerID != r.producer.ProducerID:
		case b.Control():
			return false, fmt.Errorf("%w at offset %d", errEnded, b.FirstOffset)
		case !r.add(b):
			return true, nil
		case done(b):
			return false, nil
		}
	}
	return false, nil
}

// lastBatchBefore returns the header of a producer's last batch before an offset, or nil if
// none is retained.
func lastBatchBefore(ctx context.Context, p *logread.Partition, producer, offset int64, budget *logread.Budget) (*logread.Batch, error) {
	for b, err := range p.HeadersBefore(ctx, offset, budget) {
		if err != nil || b.ProducerID == producer {
			return b, err
		}
	}
	return nil, nil
}

// markerOf returns the marker in a batch, or nil.
func markerOf(b *logread.Batch) *proof.Marker {
	if b == nil || b.Marker == "" {
		return nil
	}
	return &proof.Marker{
		Offset: b.FirstOffset, Type: b.Marker, ProducerEpoch: b.ProducerEpoch,
		LeaderEpoch: b.PartitionLeaderEpoch, CoordinatorEpoch: b.CoordinatorEpoch, WrittenMs: b.MaxTimestamp,
	}
}

// recentMarkers returns the producer's recent markers up to a given one. Those that were
// found stay valid after an error.
func recentMarkers(ctx context.Context, p *logread.Partition, producer int64, previous *proof.Marker, budget *logread.Budget) ([]proof.Marker, error) {
	t := trail{producer: producer, previous: previous}
	for b, err := range p.HeadersBefore(ctx, previous.Offset+1, budget) {
		if err != nil || !t.add(b) {
			return t.recent, err
		}
	}
	return t.recent, nil
}

// trail collects the recent markers from a partition's batches, newest first.
type trail struct {
	producer int64
	previous *proof.Marker
	pending  *proof.Marker // it counts if the producer's batch before it has records
	recent   []proof.Marker
}

// add reports whether older batches matter.
func (t *trail) add(b *logread.Batch) (more bool) {
	m := markerOf(b)
	switch {
	case b.PartitionLeaderEpoch != t.previous.LeaderEpoch, m != nil && m.WrittenMs < t.previous.WrittenMs-recentMs:
		return false
	case b.ProducerID != t.producer:
		return true
	case b.ProducerEpoch != t.previous.ProducerEpoch:
		return false
	case b.Control():
		t.pending = m
		return true
	case t.pending == nil:
		return true
	case len(t.recent) > 0 && t.recent[0].CoordinatorEpoch != t.pending.CoordinatorEpoch:
		return false
	}
	t.recent = slices.Insert(t.recent, 0, *t.pending)
	t.pending = nil
	return len(t.recent) < mostRecent
}
