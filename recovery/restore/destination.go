package restore

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// destination follows a partition's log, and keeps what concerns the saved records. It
// reads each batch once. Its memory depends on the number of saved records only.
type destination struct {
	*logread.Partition
	config logread.TopicConfig
	digest ledger.Digest
	// source is the log that the records were saved from. local reports that it is this one.
	source ledger.Digest
	local  bool
	saved  []*saved
	// records are ordered by offset. todo are those that may still need a copy.
	records, todo []*record

	// next is the offset of the first unread batch.
	next int64
	// budget limits all reads together.
	budget *logread.Budget
	// memory limits the index. It is nil if there is no limit.
	memory *memoryBudget
	// lastGap is the highest offset that was deleted before it could be read.
	lastGap   int64
	open      map[int64]*openTransaction // by producer ID
	producers producers
	// lastCopy has the offset of the last batch of each restore, by producer ID.
	lastCopy map[int64]int64

	// keys indexes the saved keys of a compacted topic. newest has the age of each key's
	// newest committed value.
	keys   map[fingerprint]int32
	newest []age

	equal equalRecords
}

// newDestination returns a destination without records. An internal topic is never read.
func newDestination(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition) (*destination, error) {
	d := &destination{
		digest:    partitionDigest(cluster.ID, cluster.TopicID(tp.Topic), tp),
		budget:    logread.Unlimited(),
		lastGap:   -1,
		open:      make(map[int64]*openTransaction),
		producers: make(producers),
		lastCopy:  make(map[int64]int64),
		keys:      make(map[fingerprint]int32),
		equal:     newEqualRecords(),
	}
	if internal(tp.Topic) {
		return d, nil
	}
	var err error
	d.config, err = cluster.TopicConfig(ctx, tp)
	if err == nil {
		d.Partition, err = cluster.Partition(ctx, tp)
	}
	return d, err
}

// age orders the values of a key. It is the offset at which the application wrote the
// value to the source, so a copy is as old as its original.
//
// A copy whose transactional ID has expired counts as a value written at its own offset.
type age = int64

const (
	noValue age = -1
	// incomparable is the age of a value that did not come from the source. It always wins.
	incomparable age = math.MaxInt64
)

// openTransaction is a transaction whose marker has not been read.
type openTransaction struct {
	kind        ledger.Kind
	firstOffset int64
	// copies has the offsets of the saved records that it copies, according to its ID. copied is
	// their number.
	copies ledger.Spans
	copied int
	// lookalikes counts its records that equal saved ones.
	lookalikes contentCounts
	// values has the age of its newest value of each saved key, apart from copies.
	values map[int32]age
}

func (t *openTransaction) isRestore() bool {
	return t.kind == ledger.Restore || t.kind == ledger.EarlierRestore
}

// read reads the log up to an offset. The ledger is updated at most once, for producers
// that started after it was read.
func (d *destination) read(ctx context.Context, l *ledger.Ledger, to int64) error {
	updated := false
	for b, err := range d.Batches(ctx, d.next, to, d.budget) {
		if err != nil {
			return err
		}
		if b.FirstOffset > d.next {
			d.lastGap = b.FirstOffset - 1
		}
		d.next = b.LastOffset() + 1
		if b.Control() {
			if b.Marker == logread.Abort && l.Producers[b.ProducerID].ID != "" { // only a restore's entry has an ID
				d.producers.of(b.ProducerID).abortedRestore = true
			}
			d.readMarker(b)
			continue
		}
		if b.Transactional() && !d.producers.of(b.ProducerID).hasBatch {
			d.producers.of(b.ProducerID).hasBatch = true
			if l.Producers[b.ProducerID].Kind == ledger.Unlisted && !updated {
				if err := l.Update(ctx); err != nil {
					return err
				}
				updated = true
			}
		}
		if err := d.readBatch(b, l.Producers[b.ProducerID]); err != nil {
			return err
		}
	}
	if d.next < to {
		d.next, d.lastGap = to, to-1
	}
	return nil
}

// catchUp reads the log up to its high watermark.
func (d *destination) catchUp(ctx context.Context, l *ledger.Ledger) error {
	if err := d.Update(ctx); err != nil {
		return err
	}
	return d.read(ctx, l, d.HighWatermark)
}

// originalsOf returns the open saved transaction that a producer's batch belongs to or ends.
func (d *destination) originalsOf(b *logread.Batch) *saved {
	return slicesx.Find(d.saved, func(s *saved) bool { return s.awaitsMarkerOf(b.ProducerID) && b.LastOffset() >= s.StartOffset })
}

func (d *destination) readMarker(b *logread.Batch) {
	for _, s := range d.saved {
		if s.awaitsMarkerOf(b.ProducerID) && b.FirstOffset > s.lastOffset() {
			s.fate = d.fateOf(s, b.Marker)
		}
	}
	d.end(b.ProducerID, b.Marker)
}

// fateOf returns the fate of a transaction, given its producer's first retained marker.
func (d *destination) fateOf(s *saved, marker logread.Marker) fate {
	switch {
	case marker == "" || !d.keepsMarkerOf(s):
		return markerLost
	case marker == logread.Commit:
		return markedCommit
	}
	return markedAbort
}

// keepsMarkerOf reports whether a transaction's marker cannot be among the deleted offsets.
func (d *destination) keepsMarkerOf(s *saved) bool {
	tooRecentForCompaction := time.Now().UnixMilli()-s.backup.SavedMs < d.config.DeleteRetentionMs
	sparedByCompaction := d.lastGap <= s.lastOffset() || tooRecentForCompaction
	sparedByRetention := d.LogStart <= s.lastOffset()+1
	return s.traces.original || (sparedByRetention && sparedByCompaction)
}

// end applies a marker to a producer's open transaction.
func (d *destination) end(producer int64, marker logread.Marker) {
	t := d.open[producer]
	delete(d.open, producer)
	if t == nil || marker == logread.Abort {
		return
	}
	for r := range d.within(t.copies) {
		d.deliver(r)
		if d.producers.of(producer).ofThisRun {
			r.delivery = byThisRun
		}
	}
	switch {
	case t.kind == ledger.EarlierRestore:
		d.attribute(t.lookalikes)
	case d.local && t.kind == ledger.Unlisted:
		d.equal.suspectIfOnly(producer, t.lookalikes)
	default:
		d.equal.suspect(t.lookalikes, 1)
	}
	for key, a := range t.values {
		d.newest[key] = max(d.newest[key], a)
	}
}

// attribute assigns the copies of a restore that has no manifest to equal saved records.
// Each copy accounts for one record, so that equal records are all restored.
func (d *destination) attribute(lookalikes contentCounts) {
	var copied []*record
	for content, count := range lookalikes {
		for _, r := range d.equal.with(content) {
			if count > 0 && r.delivery == undelivered && !d.superseded(r) {
				copied = append(copied, r)
				count--
			}
		}
	}
	for _, r := range copied {
		d.deliver(r)
	}
}

// deliver records a committed copy, which is as old as its original.
func (d *destination) deliver(r *record) {
	r.delivery = max(r.delivery, byAnotherRun)
	if d.config.Compacted {
		d.newest[r.key] = max(d.newest[r.key], r.offset)
	}
}

func (d *destination) readBatch(b *logread.Batch, writer ledger.Entry) error {
	if s := d.originalsOf(b); s != nil && b.NumRecords > 0 {
		s.traces.original = s.traces.original || b.FirstOffset <= s.lastOffset()
		s.traces.later = b.FirstOffset > s.lastOffset()
	}
	if !b.Transactional() {
		writer = ledger.Entry{Kind: ledger.Application}
		t := newOpenTransaction(b, writer.Kind)
		err := d.readRecords(t, b, nil)
		d.open[noProducer] = t
		d.end(noProducer, logread.Commit)
		return err
	}
	if writer.Kind != ledger.Restore && d.local && slices.ContainsFunc(d.saved, func(s *saved) bool { return s.ProducerID == b.ProducerID }) {
		writer.Kind = ledger.Application // also if its ID has expired
	}
	t := d.open[b.ProducerID]
	if t == nil {
		t = newOpenTransaction(b, writer.Kind)
		d.open[b.ProducerID] = t
	}
	if t.isRestore() {
		d.lastCopy[b.ProducerID] = b.LastOffset()
	}
	copies := writer.Manifest.In(d.digest)
	if copies != nil && copies.Source != d.source {
		copies = nil
	}
	return d.readRecords(t, b, copies)
}

// noProducer stands for the writer of a batch without a transaction.
const noProducer = -1

func newOpenTransaction(b *logread.Batch, kind ledger.Kind) *openTransaction {
	return &openTransaction{
		kind: kind, firstOffset: b.FirstOffset,
		lookalikes: make(contentCounts), values: make(map[int32]age),
	}
}

// readRecords adds a batch to its transaction. copies is nil unless the transaction has a
// manifest with originals from the source.
func (d *destination) readRecords(t *openTransaction, b *logread.Batch, copies *ledger.Copies) error {
	originalAt := func(offset int64) (int64, bool) {
		return copies.Original(int64(b.FirstSequence) + offset - b.FirstOffset)
	}
	before := t.copied
	for offset := b.FirstOffset; copies != nil && offset <= b.LastOffset(); offset++ {
		if original, listed := originalAt(offset); listed && len(d.between(original, original)) > 0 {
			t.addCopy(original)
		}
	}
	if t.copied-before == int(b.LastOffsetDelta)+1 {
		return nil // the keys of saved records are known
	}
	// In another log, a mirror can have written the records.
	mayBeCopier := !d.local || t.kind == ledger.Unlisted || t.kind == ledger.EarlierRestore
	mayCopy := copies == nil && mayBeCopier
	if !mayCopy && !d.config.Compacted {
		return nil
	}
	for r, err := range b.All() {
		if err != nil {
			return fmt.Errorf("read %s: %w", d, err)
		}
		a := incomparable
		if d.local {
			a = r.Offset
		}
		if copies != nil {
			a, _ = originalAt(r.Offset)
		}
		if mayCopy && d.addLookalike(t, r) && t.kind == ledger.EarlierRestore {
			continue // attribute determines its age
		}
		if key, saved := d.keyOf(r.Key); saved {
			t.values[key] = max(t.values[key], a)
		}
	}
	return nil
}

// addLookalike reports whether a record equals a saved one that it can be a copy of.
func (d *destination) addLookalike(t *openTransaction, r logread.Record) bool {
	d.equal.index(d.records)
	content := hashContent(r, d.config)
	equal := d.equal.with(content)
	if len(equal) == 0 || d.local && r.Offset <= equal[0].offset {
		return false
	}
	t.lookalikes[content]++
	return true
}

func (d *destination) keyOf(key []byte) (int32, bool) {
	if !d.config.Compacted {
		return 0, false
	}
	index, saved := d.keys[keyFingerprint(key)]
	return index, saved
}

// between returns the records in a range of offsets, including both ends.
func (d *destination) between(first, last int64) []*record {
	byOffset := func(r *record, offset int64) int { return cmp.Compare(r.offset, offset) }
	from, _ := slices.BinarySearchFunc(d.records, first, byOffset)
	to, _ := slices.BinarySearchFunc(d.records, last+1, byOffset)
	return d.records[from:to]
}

// within yields the records in some spans.
func (d *destination) within(spans ledger.Spans) iter.Seq[*record] {
	return func(yield func(*record) bool) {
		for _, span := range spans {
			for _, r := range d.between(span.First, span.Last) {
				if !yield(r) {
					return
				}
			}
		}
	}
}

func (d *destination) superseded(r *record) bool {
	return d.config.Compacted && d.newest[r.key] > r.offset
}

// addCopy records the copy of an original. A transaction writes its copies in ascending order.
func (t *openTransaction) addCopy(original int64) {
	t.copied++
	if n := len(t.copies); n > 0 && t.copies[n-1].Last+1 == original {
		t.copies[n-1].Last = original
		return
	}
	t.copies = append(t.copies, ledger.Span{First: original, Last: original})
}

// mayCopy reports whether a transaction has a record that is or may be a copy of r.
func (t *openTransaction) mayCopy(r *record) bool {
	return t.copies.Contains(r.offset) || t.lookalikes[r.content] > 0
}

// contests reports whether a transaction has a newer value for the key of r.
func (t *openTransaction) contests(r *record) bool {
	a, written := t.values[r.key]
	return written && a > r.offset
}
