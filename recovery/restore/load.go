package restore

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// load adds the records of a saved transaction to the destination's index. It includes the records
// that are not selected, because an earlier run can have copied them. w is nil if the caller
// writes nothing.
func (d *destination) load(ctx context.Context, source logread.Source, w *produce.Writer, s *saved, req Request) error {
	const reportEvery = 1024 // records
	nowMs := time.Now().UnixMilli()
	for r, err := range s.backup.Records {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if len(s.records)%reportEvery == 0 {
			source.Report("reading the saved records of %s at offset %d", s.backup.TopicPartition(), r.Offset)
		}
		keys := len(d.keys)
		s.records = append(s.records, &record{
			of:         s,
			offset:     r.Offset,
			lineStart:  r.Line.Start,
			lineLength: uint32(r.Line.Length),
			content:    hashContent(r.Record, d.config),
			key:        d.addKey(r.Key),
			epoch:      r.ProducerEpoch,
			outcome:    outcomeOf(r.Outcome),
			selected:   req.selectsOffset(r.Offset),
			flaw:       d.flawOf(w, r, nowMs),
		})
		if err := d.memory.addRecord(len(d.keys) - keys); err != nil {
			return err
		}
		s.LastWrite = proof.LastWrite{ProducerID: s.ProducerID, ProducerEpoch: r.ProducerEpoch, TimestampMs: r.TimestampMs}
	}
	d.saved = append(d.saved, s)
	return nil
}

// addKey returns the index of a key in d.newest. Keys matter only in a compacted topic, so the
// index is 0 in any other.
func (d *destination) addKey(key []byte) int32 {
	index, known := d.keyOf(key)
	if known || !d.config.Compacted {
		return index
	}
	index = int32(len(d.newest))
	d.keys[keyFingerprint(key)] = index
	d.newest = append(d.newest, noValue)
	return index
}

// flawOf returns why the topic would reject a copy of a record, or delete it at once.
func (d *destination) flawOf(w *produce.Writer, r backup.Record, nowMs int64) flaw {
	const noTimestamp = -1
	switch {
	case d.Partition == nil, w == nil: // nothing is written
		return flawless
	case d.config.Compacted && r.Key == nil:
		return keyless
	case !w.Fits(r.Record, r.Codec, d.config.MaxBatchBytes):
		return tooLarge
	case d.config.LogAppendTime || r.TimestampMs == noTimestamp: // the limits on timestamps do not apply
		return flawless
	case nowMs-r.TimestampMs > d.config.MaxPastMs:
		return tooOld
	case r.TimestampMs-nowMs > d.config.MaxFutureMs:
		return tooNew
	case d.config.RetentionMs >= 0 && nowMs-r.TimestampMs > d.config.RetentionMs:
		return expired
	}
	return flawless
}

// start prepares the first read, once all transactions are loaded and their origin is checked.
func (d *destination) start() {
	d.records = d.saved[0].records // a single transaction is in order, and needs no second list
	if len(d.saved) > 1 {
		d.records = nil
		for _, s := range d.saved {
			d.records = append(d.records, s.records...)
		}
		slices.SortStableFunc(d.records, func(a, b *record) int { return cmp.Compare(a.offset, b.offset) })
	}
	d.source = d.saved[0].source
	d.local = !slices.ContainsFunc(d.saved, func(s *saved) bool { return s.lineage != sameLog })
	if d.local && len(d.records) > 0 {
		d.next = d.records[0].offset
	}
}
