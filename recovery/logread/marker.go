package logread

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// BatchesOf yields a producer's batches from an offset on. An error is the last element.
func (p *Partition) BatchesOf(ctx context.Context, producer, from int64, budget *Budget) iter.Seq2[*Batch, error] {
	return func(yield func(*Batch, error) bool) {
		for b, err := range p.Batches(ctx, from, p.HighWatermark, budget) {
			if (err != nil || b.ProducerID == producer) && !yield(b, err) {
				return
			}
		}
	}
}

// FirstRetained returns a producer's first batch with records between two offsets, or nil.
func (p *Partition) FirstRetained(ctx context.Context, producer, first, last int64) (*Batch, error) {
	for b, err := range p.Batches(ctx, first, min(last+1, p.HighWatermark), Unlimited()) {
		if err != nil {
			return b, err
		}
		if hasRecords := !b.Control() && b.NumRecords > 0; b.ProducerID == producer && hasRecords {
			return b, nil
		}
	}
	return nil, nil
}

// MarkerOf returns the marker that ends a retained transactional batch, or "" if it has none yet.
//
// Hours of other records can lie between a hanging batch and its marker. Below the LSO, the
// leader's list of aborted transactions therefore answers for a commit, and for an abort whose
// marker is beyond the budget.
func (p *Partition) MarkerOf(ctx context.Context, batch *Batch, budget *Budget) (Marker, error) {
	retained := max(batch.FirstOffset, p.LogStart) // DeleteRecords can cut a batch in the middle
	stable := retained < p.LastStable
	if stable {
		aborted, err := p.abortedAt(ctx, retained)
		if err != nil {
			return "", err
		}
		if !slices.ContainsFunc(aborted, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
			return t.ProducerID == batch.ProducerID && t.FirstOffset <= batch.FirstOffset
		}) {
			return Commit, nil
		}
	}
	for b, err := range p.BatchesOf(ctx, batch.ProducerID, batch.LastOffset()+1, budget) {
		switch {
		case stable && errors.Is(err, ErrBudget):
			return Abort, nil
		case err != nil:
			return "", err
		case b.Control():
			return b.Marker, nil
		}
	}
	return "", nil
}

// AbortedFrom returns an offset at or before the start of every aborted transaction that spans an
// offset. The leader lists aborted transactions only below the LSO, so the result is never above it.
func (p *Partition) AbortedFrom(ctx context.Context, offset int64) (int64, error) {
	from := min(offset, p.LastStable)
	if from <= p.LogStart {
		return from, nil
	}
	aborted, err := p.abortedAt(ctx, min(from, p.LastStable-1))
	for _, t := range aborted {
		from = min(from, t.FirstOffset)
	}
	return max(from, p.LogStart), err
}

// AbortedStarts returns, by producer ID, the start offsets of the aborted transactions that span an
// offset. The leader still knows a start that retention has deleted. It lists none from the LSO on.
func (p *Partition) AbortedStarts(ctx context.Context, offset int64) (map[int64]int64, error) {
	offset = max(offset, p.LogStart) // DeleteRecords can cut a batch in the middle
	if offset >= p.LastStable {
		return nil, nil
	}
	aborted, err := p.abortedAt(ctx, offset)
	starts := make(map[int64]int64)
	for _, t := range aborted {
		if t.FirstOffset <= offset {
			starts[t.ProducerID] = t.FirstOffset
		}
	}
	return starts, err
}
