package logread

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Budget is the number of bytes that scans may still read.
type Budget int64

// Unlimited returns a budget that never runs out.
func Unlimited() *Budget { return new(Budget(math.MaxInt64)) }

// ErrBudget ends a scan that has used up its Budget.
var ErrBudget = errors.New("read limit reached")

// Batches yields the retained batches that overlap the offsets [from, to), in log
// order. An error is the last element.
func (p *Partition) Batches(ctx context.Context, from, to int64, budget *Budget) iter.Seq2[*Batch, error] {
	return func(yield func(*Batch, error) bool) {
		for next := from; max(next, p.LogStart) < to; {
			next = max(next, p.LogStart)
			p.cluster.Report("reading %s at offset %d of %d", p, next, p.HighWatermark)
			batches, err := p.batchesAt(ctx, next)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, b := range batches {
				if b.FirstOffset >= to {
					return
				}
				if *budget <= 0 {
					yield(nil, readError(p.TopicPartition, ErrBudget))
					return
				}
				*budget -= Budget(b.Size())
				if !yield(b, nil) {
					return
				}
				next = b.LastOffset() + 1
			}
		}
	}
}

// batchesAt fetches at least one batch that ends at or after an offset. If retention
// has deleted the offset, it advances LogStart and returns none.
func (p *Partition) batchesAt(ctx context.Context, offset int64) ([]*Batch, error) {
	data, err := p.fetch(ctx, offset)
	if errors.Is(err, kerr.OffsetOutOfRange) {
		if start, listErr := p.listOffset(ctx, earliest, readUncommitted); listErr == nil && start > offset {
			p.LogStart = start
			return nil, nil
		}
	}
	if err != nil {
		return nil, err
	}
	batches, err := p.cluster.splitBatches(data)
	if err == nil && (len(batches) == 0 || batches[len(batches)-1].LastOffset() < offset) {
		err = fmt.Errorf("the leader returned no batch at offset %d", offset)
	}
	return batches, readError(p.TopicPartition, err)
}

// BatchesBefore yields the batches that end before an offset, newest first. An error is
// the last element.
func (p *Partition) BatchesBefore(ctx context.Context, offset int64, budget *Budget) iter.Seq2[*Batch, error] {
	return p.backward(ctx, offset, budget, func(b *Batch) *Batch { return b })
}

// HeadersBefore is like BatchesBefore, but the batches lack their records. Its memory does
// not depend on their size.
func (p *Partition) HeadersBefore(ctx context.Context, offset int64, budget *Budget) iter.Seq2[*Batch, error] {
	return p.backward(ctx, offset, budget, func(b *Batch) *Batch {
		header := *b
		header.Records = nil
		return &header
	})
}

// backward reads windows, because Fetch only reads forward. Their width adapts until one nearly
// fills a response, which bounds the memory. keep returns what a window retains of a batch.
func (p *Partition) backward(ctx context.Context, offset int64, budget *Budget, keep func(*Batch) *Batch) iter.Seq2[*Batch, error] {
	const firstWidth, mostGrowth, windowBytes = 16, 4, fetchBytes * 7 / 8
	return func(yield func(*Batch, error) bool) {
		for to, width := offset, int64(firstWidth); to > p.LogStart; {
			from, before := max(p.LogStart, to-width), *budget
			var window []*Batch
			for b, err := range p.Batches(ctx, from, to, budget) {
				if err != nil {
					yield(nil, err)
					return
				}
				window = append(window, keep(b))
				from = min(from, b.FirstOffset)
			}
			for _, batch := range slices.Backward(window) {
				if batch.LastOffset() < to && !yield(batch, nil) {
					return
				}
			}
			to = from
			read := max(int64(before-*budget), windowBytes/mostGrowth)
			width = max(firstWidth, int64(float64(width)*windowBytes/float64(read)))
		}
	}
}

// DeletedFrom returns the first of the deleted offsets that directly precede an offset. If the
// previous offset is retained, it returns the offset itself. Compaction can leave a batch without
// records, which counts as deleted.
func (p *Partition) DeletedFrom(ctx context.Context, offset int64) (int64, error) {
	for b, err := range p.Batches(ctx, offset-1, offset, Unlimited()) {
		if err != nil || b.NumRecords > 0 {
			return offset, err
		}
	}
	for b, err := range p.HeadersBefore(ctx, offset, Unlimited()) {
		if err != nil {
			return offset, err
		}
		if b.NumRecords > 0 {
			return b.LastOffset() + 1, nil
		}
	}
	return 0, nil
}
