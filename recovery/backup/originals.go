package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// ErrNeedsFile means that Kafka's records cannot stand in for a backup of which no copy was kept.
var ErrNeedsFile = errors.New("the command needs a temporary copy of the backup, for which there is no room here: " +
	"keep the backup, and run the same command in the standalone exporter's pod, or on a workstation with space in TMPDIR. " +
	"Do not add a volume to an application's pod now, because that restarts its producer, which can lose its records")

// Attach makes the records of a received backup readable until ctx ends. If only their digests were kept,
// the transactions read from Kafka. Each read is verified, so a transaction never yields a record that
// the backup lacks. One that Kafka cannot supply fails only when it is read, with ErrNeedsFile.
func (f *File) Attach(ctx context.Context, source logread.Source) error {
	if f.digests == nil {
		return nil
	}
	cluster, err := source.Connect(ctx)
	if err != nil {
		return err
	}
	cache := &blockCache{}
	for _, t := range f.Transactions {
		log, err := logOf(ctx, cluster, t)
		if err != nil {
			t.Records = func(yield func(Record, error) bool) { yield(Record{}, err) }
			continue
		}
		o := &originals{ctx: ctx, log: log, producer: t.ProducerID, blocks: f.digests[t].blocks, cache: cache}
		t.Records, t.Reread = o.records, o.reread
	}
	return nil
}

// logOf returns the partition that a transaction was saved from.
func logOf(ctx context.Context, cluster *logread.Cluster, t *Transaction) (*logread.Partition, error) {
	if t.ClusterID != cluster.ID {
		return nil, fmt.Errorf("the records were saved from another cluster, so %w", ErrNeedsFile)
	}
	log, err := cluster.Partition(ctx, t.TopicPartition())
	if err != nil {
		return nil, fmt.Errorf("%w; without that partition, %w", err, ErrNeedsFile)
	}
	return log, nil
}

// originals reads a saved transaction's records from the partition that they were saved from.
type originals struct {
	ctx      context.Context
	log      *logread.Partition
	producer int64
	blocks   []block
	cache    *blockCache
}

// blockCache has the block that each transaction of one partition has last reread. A restore copies one
// partition after another, in log order.
type blockCache struct {
	partition logread.TopicPartition
	records   map[*originals][]Record
}

func (o *originals) records(yield func(Record, error) bool) {
	for records, err := range o.read(o.blocks) {
		if err != nil {
			yield(Record{}, err)
			return
		}
		for _, r := range records {
			if !yield(r, nil) {
				return
			}
		}
	}
}

func (o *originals) reread(at Line) (Record, error) {
	if o.cache.partition != o.log.TopicPartition {
		*o.cache = blockCache{o.log.TopicPartition, make(map[*originals][]Record)}
	}
	byOffset := func(r Record, offset int64) int { return cmp.Compare(r.Offset, offset) }
	i, cached := slices.BinarySearchFunc(o.cache.records[o], at.Start, byOffset)
	if !cached {
		n, _ := slices.BinarySearchFunc(o.blocks, at.Start, func(b block, offset int64) int { return cmp.Compare(b.last, offset) })
		for records, err := range o.read(o.blocks[n : n+1]) {
			if err != nil {
				return Record{}, err
			}
			o.cache.records[o] = records
		}
		i, _ = slices.BinarySearchFunc(o.cache.records[o], at.Start, byOffset)
	}
	return o.cache.records[o][i], nil
}

// read yields the records of consecutive blocks, each block only after its digest has matched. An error
// is the last element.
func (o *originals) read(blocks []block) iter.Seq2[[]Record, error] {
	return func(yield func([]Record, error) bool) {
		left := blocks
		if len(left) == 0 {
			return
		}
		var records []Record
		for r, err := range o.between(left[0].first, left[len(left)-1].last) {
			if err != nil {
				yield(nil, err)
				return
			}
			b := &left[0]
			r.Outcome, r.Line = b.outcome, Line{Start: r.Offset, Length: b.bytes / b.count}
			if records = append(records, r); int64(len(records)) < b.count {
				continue
			}
			if !b.matches(records) {
				break
			}
			if !yield(records, nil) || len(left) == 1 {
				return
			}
			left, records = left[1:], nil
		}
		yield(nil, fmt.Errorf("the backup differs from %s at offsets %d to %d: either it was altered, or Kafka has deleted records. If it is unchanged, %w",
			o.log, left[0].first, left[0].last, ErrNeedsFile))
	}
}

// between yields the producer's records in a range of offsets, including both ends. An error is the last element.
func (o *originals) between(first, last int64) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		for b, err := range o.log.Batches(o.ctx, first, min(last+1, o.log.HighWatermark), logread.Unlimited()) {
			if err != nil {
				yield(Record{}, err)
				return
			}
			if b.ProducerID != o.producer || b.Control() {
				continue
			}
			for r, err := range b.All() {
				if err == nil && (r.Offset < first || r.Offset > last) {
					continue
				}
				if !yield(Record{ProducerEpoch: b.ProducerEpoch, Codec: b.Codec(), Record: r}, err) || err != nil {
					return
				}
			}
		}
	}
}
