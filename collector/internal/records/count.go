package records

import (
	"cmp"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
	"github.com/lso-exporter/lso-exporter/lag"
)

// fetchedBatch is a batch of a response.
type fetchedBatch struct {
	recordbatch.Batch
	aborted bool // a read_committed consumer drops its records
}

// end returns the offset after the batch.
func (b *fetchedBatch) end() lag.Offset { return lag.Offset(b.LastOffset()) + 1 }

// committed reports whether a read_committed consumer gets records from the batch.
func (b *fetchedBatch) committed() bool { return !b.Control() && !b.aborted && b.NumRecords > 0 }

// batchesOf yields the batches of a response that reach an offset. It finds the aborted ones as a
// consumer does: from a listed first offset to that producer's next marker. An error is the last element.
func batchesOf(result *kmsg.FetchResponseTopicPartition, from lag.Offset) iter.Seq2[*fetchedBatch, error] {
	return func(yield func(*fetchedBatch, error) bool) {
		ahead := slices.SortedFunc(slices.Values(result.AbortedTransactions), func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
			return cmp.Compare(a.FirstOffset, b.FirstOffset)
		})
		aborting := make(map[int64]bool) // by producer ID
		var b fetchedBatch               // reused, because a response can have 60,000 batches
		for batch, err := range recordbatch.Split(result.RecordBatches) {
			if err != nil {
				yield(nil, err)
				return
			}
			for len(ahead) > 0 && ahead[0].FirstOffset <= batch.LastOffset() {
				aborting[ahead[0].ProducerID] = true
				ahead = ahead[1:]
			}
			if batch.Control() {
				delete(aborting, batch.ProducerID)
			}
			b = fetchedBatch{batch, batch.Transactional() && aborting[batch.ProducerID]}
			if b.end() > from && !yield(&b, nil) {
				return
			}
		}
	}
}

// count counts the records that consumers of either isolation level would receive.
func count(result *kmsg.FetchResponseTopicPartition, want lag.WantedFetch, p *lag.Partition) lag.Fetch {
	end, _, _, _ := p.Pinned()
	if want.Uncommitted {
		end = p.HighWatermark.Offset
	}
	f := lag.Fetch{From: want.From, Until: want.From}
	for b, err := range batchesOf(result, want.From) {
		if err != nil {
			if f.Committed == 0 {
				f.Failed = lag.MissOther
			}
			break
		}
		n, exact := b.countBetween(want.From, end)
		if !exact {
			f.Failed = lag.MissOther
		}
		if n > 0 && b.committed() && !want.Uncommitted {
			if f.Committed == 0 && exact {
				f.Empty = lag.Count(b.firstRecordFrom(want.From) - want.From)
			}
			f.Committed += n
		}
		f.All += n
		f.Until = b.end()
	}
	return f
}

// gaps returns the number of the batch's offsets whose records compaction has removed.
func (b *fetchedBatch) gaps() lag.Count {
	return lag.Count(b.LastOffsetDelta) + 1 - lag.Count(b.NumRecords)
}

// countBetween counts the batch's records in the offsets [from, to). The header suffices unless the
// range divides a compacted batch. If that batch cannot be decoded, the result is a lower bound.
func (b *fetchedBatch) countBetween(from, to lag.Offset) (n lag.Count, exact bool) {
	offsets := lag.Count(min(to, b.end()) - max(from, lag.Offset(b.FirstOffset)))
	least, most := max(0, offsets-b.gaps()), min(offsets, lag.Count(b.NumRecords))
	switch {
	case b.Control(), offsets <= 0:
		return 0, true
	case b.Legacy():
		return least, b.Codec() == kgo.CodecNone
	case least == most:
		return least, true
	}
	for offset, err := range b.Offsets() {
		if err != nil {
			return max(n, least), false
		}
		if from <= lag.Offset(offset) && lag.Offset(offset) < to {
			n++
		}
	}
	return n, true
}

// firstRecordFrom returns the first offset, not below from, at which the batch can have a record.
func (b *fetchedBatch) firstRecordFrom(from lag.Offset) lag.Offset {
	if b.gaps() > 0 {
		for offset, err := range b.Offsets() {
			if err == nil && lag.Offset(offset) >= from {
				return lag.Offset(offset)
			}
		}
	}
	return max(from, lag.Offset(b.FirstOffset))
}
