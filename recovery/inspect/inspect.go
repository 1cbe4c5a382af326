// Package inspect lists a partition's batches and markers with the status of
// their transactions. It needs no access to a broker's disk.
package inspect

import (
	"context"
	"errors"
	"fmt"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

const (
	// budget limits the listing, and separately the search for markers after it.
	budget logread.Budget = 64 << 20
	// contextBatches is the number of batches before the LSO in the default range.
	contextBatches = 20
)

// Query selects the batches to list.
type Query struct {
	// From and To are inclusive offsets. From defaults to shortly before the LSO
	// or To, whichever is lower. To defaults to the end of the log.
	From, To   lag.OptionalInt[int64]
	MaxBatches int
	// Records includes keys, values and headers.
	Records bool
	// Producer restricts the listing to one producer ID.
	Producer lag.OptionalInt[int64]
	// Fold lists consecutive non-transactional batches as one.
	//
	// That row counts once toward the limit. The command does not fold with --records or --producer-id.
	Fold bool
}

// Read lists the selected batches of a partition.
func Read(ctx context.Context, p *logread.Partition, q Query) (*Listing, error) {
	from, end, err := q.bounds(ctx, p)
	if err != nil {
		return nil, err
	}
	l := &Listing{
		Format: 1, Topic: p.Topic, Partition: p.Number, Leader: p.Leader, Batches: []*Batch{},
		LogStart: p.LogStart, LastStable: p.LastStable, HighWatermark: p.HighWatermark, From: from, Next: end,
	}
	pending := make(unresolved)
	if err := l.list(ctx, p, q, pending); err != nil {
		return nil, err
	}
	if err := pending.resolveFrom(ctx, p, l.Next); err != nil {
		return nil, err
	}
	l.LogStart = p.LogStart
	if len(l.Batches) > 0 { // retention may have overtaken the scan
		l.From = max(l.From, min(l.LogStart, l.Batches[0].BaseOffset))
	}
	l.summarize()
	return l, nil
}

// bounds returns the half-open offset range to list, clamped to the log.
func (q Query) bounds(ctx context.Context, p *logread.Partition) (from, end int64, err error) {
	end = p.HighWatermark
	to, hasTo := q.To.Get()
	if hasTo && to < end {
		end = to + 1
	}
	from, hasFrom := q.From.Get()
	if from > p.HighWatermark || hasTo && to < p.LogStart {
		return 0, 0, fmt.Errorf("the range is outside %s: the log starts at %d and the high watermark is %d", p, p.LogStart, p.HighWatermark)
	}
	if !hasFrom {
		from = min(p.LastStable, end)
		left, wanted := budget/2, min(contextBatches, q.MaxBatches/2)
		for b, err := range p.BatchesBefore(ctx, from, &left) {
			if wanted == 0 || errors.Is(err, logread.ErrBudget) {
				break
			} else if err != nil {
				return 0, 0, err
			}
			if q.selects(b) {
				from, wanted = b.FirstOffset, wanted-1
			}
		}
	}
	return max(from, p.LogStart), end, nil
}

// list reads [l.From, l.Next) and adjusts both to the whole batches it listed.
func (l *Listing) list(ctx context.Context, p *logread.Partition, q Query, pending unresolved) error {
	left := budget
	reached := l.From
	for b, err := range p.Batches(ctx, l.From, l.Next, &left) {
		if err != nil && !errors.Is(err, logread.ErrBudget) {
			return err
		}
		if err != nil || l.overflows(q, b) {
			l.Truncated, l.Next = true, reached
			return nil
		}
		reached = b.LastOffset() + 1
		l.From, l.Next = min(l.From, b.FirstOffset), max(l.Next, reached)
		switch {
		case !q.selects(b):
			l.Summary.Filtered += int64(b.NumRecords)
			continue
		case l.folds(q, b):
			l.Batches[len(l.Batches)-1].absorb(b)
			continue
		}
		row := newBatch(b)
		if q.Records && !b.Control() {
			if row.Records, err = b.Decode(); err != nil {
				return err
			}
			left -= decodedSize(row.Records)
		}
		if row.Status == Unknown {
			pending[b.ProducerID] = append(pending[b.ProducerID], row)
		}
		pending.applyMarker(b)
		l.Batches = append(l.Batches, row)
	}
	return nil
}

func (q Query) selects(b *logread.Batch) bool {
	id, restricted := q.Producer.Get()
	return !restricted || b.ProducerID == id
}

// overflows reports whether a batch needs a row of its own in a listing that is full.
func (l *Listing) overflows(q Query, b *logread.Batch) bool {
	return len(l.Batches) == q.MaxBatches && q.selects(b) && !l.folds(q, b)
}

// folds reports whether a batch continues the listing's last row.
func (l *Listing) folds(q Query, b *logread.Batch) bool {
	if !q.Fold || len(l.Batches) == 0 {
		return false
	}
	nonTransactional := !b.Transactional() && !b.Control()
	return nonTransactional && l.Batches[len(l.Batches)-1].Status == NonTransactional
}

// decodedSize estimates the memory of records, which compression can make far
// larger than their batch.
func decodedSize(records []logread.Record) logread.Budget {
	const overhead = 64
	size := 0
	for _, r := range records {
		size += overhead + len(r.Key) + len(r.Value)
		for _, h := range r.Headers {
			size += overhead + len(h.Key) + len(h.Value)
		}
	}
	return logread.Budget(size)
}

// unresolved holds the listed batches that have no marker yet, by producer ID.
type unresolved map[int64][]*Batch

func (u unresolved) set(producer int64, status Status) {
	for _, b := range u[producer] {
		b.Status = status
	}
	delete(u, producer)
}

func (u unresolved) applyMarker(b *logread.Batch) {
	if b.Control() {
		u.set(b.ProducerID, statusOf(b.Marker))
	}
}

// resolveFrom searches for the remaining markers, starting at an offset.
func (u unresolved) resolveFrom(ctx context.Context, p *logread.Partition, offset int64) error {
	// This only shortens the scan, so a broker without DescribeProducers is fine.
	producers := p.Producers(ctx)
	for id, batches := range u {
		if producer, open := producers.Open(id); open && producer.CurrentTxnStartOffset <= batches[0].BaseOffset {
			u.set(id, Open)
		}
	}
	if len(u) == 0 {
		return nil
	}
	left := budget
	for b, err := range p.Batches(ctx, offset, p.HighWatermark, &left) {
		if len(u) == 0 || errors.Is(err, logread.ErrBudget) {
			return nil
		} else if err != nil {
			return err
		}
		u.applyMarker(b)
	}
	for id := range u {
		u.set(id, Open)
	}
	return nil
}
