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
		if err != nil || b.ProducerID == producer && !b.Control() && b.NumRecords > 0 {
			return b, err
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
	stable := batch.FirstOffset < p.LastStable
	if stable {
		result, err := p.fetchAs(ctx, batch.FirstOffset, readCommitted)
		if err != nil {
			return "", err
		}
		if !slices.ContainsFunc(result.AbortedTransactions, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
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
