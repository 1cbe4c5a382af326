package restore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
)

// fingerprint identifies a record's key, value and headers.
type fingerprint [sha256.Size]byte

func fingerprintOf(r logread.Record) fingerprint {
	h := sha256.New()
	field := func(b []byte) {
		fmt.Fprintf(h, "%t %d ", b == nil, len(b))
		h.Write(b)
	}
	field(r.Key)
	field(r.Value)
	for _, header := range r.Headers {
		field([]byte(header.Key))
		field(header.Value)
	}
	return fingerprint(h.Sum(nil))
}

// comparison matches a partition's records with the candidates for it.
type comparison struct {
	local     bool // the candidates were saved from this very partition
	compacted bool
	byOffset  map[int64]*candidate
	byContent map[fingerprint][]*candidate
	byKey     map[string][]*candidate
	// awaiting has the matches of each producer's open transaction.
	awaiting map[int64][]match
}

// match is a record in the partition that concerns a candidate.
type match struct {
	original *candidate // the record is this candidate itself
	// Otherwise it is a copy of one of copies, or a newer value for older.
	copies, older []*candidate
	offset        int64
}

// compare marks the candidates that a partition already shows, or has a newer value for.
// They are sorted by offset. An open transaction counts as ended if it has a planned marker.
func compare(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, compacted bool, candidates []*candidate, planned map[int64]logread.Marker) error {
	if len(candidates) == 0 {
		return nil
	}
	p, err := cluster.Partition(ctx, tp)
	if err != nil {
		return err
	}
	first := candidates[0].item.saved
	c := comparison{
		local: first.ClusterID == cluster.ID && first.Topic == tp.Topic, compacted: compacted, awaiting: make(map[int64][]match),
		byOffset: make(map[int64]*candidate), byContent: make(map[fingerprint][]*candidate), byKey: make(map[string][]*candidate),
	}
	for _, each := range candidates {
		f := fingerprintOf(each.Record.Record)
		c.byContent[f], c.byKey[string(each.Key)] = append(c.byContent[f], each), append(c.byKey[string(each.Key)], each)
		if c.local {
			c.byOffset[each.Offset] = each
		}
	}
	from := p.LogStart
	if c.local && first.StartOffset <= p.HighWatermark { // otherwise the topic was re-created
		from = candidates[0].Offset
	}
	for b, err := range p.Batches(ctx, from, p.HighWatermark, logread.Unlimited()) {
		if err == nil {
			err = c.read(b)
		}
		if err != nil {
			return err
		}
	}
	for producer, marker := range planned {
		c.end(producer, marker)
	}
	for _, matches := range c.awaiting {
		for _, m := range matches {
			c.apply(m, true)
		}
	}
	return nil
}

// end applies a marker to a producer's open transaction.
func (c *comparison) end(producer int64, marker logread.Marker) {
	for _, m := range c.awaiting[producer] {
		if marker != logread.Abort {
			c.apply(m, false)
		}
	}
	delete(c.awaiting, producer)
}

func (c *comparison) read(b *logread.Batch) error {
	if b.Control() {
		c.end(b.ProducerID, b.Marker)
		return nil
	}
	if c.local && !b.Transactional() && !c.compacted {
		return nil // originals and restored copies are transactional; mirrored ones need not be
	}
	records, err := b.Decode()
	for _, r := range records {
		m := c.match(b, r)
		switch {
		case m.original == nil && len(m.copies)+len(m.older) == 0:
		case b.Transactional():
			c.awaiting[b.ProducerID] = append(c.awaiting[b.ProducerID], m)
		default:
			c.apply(m, false)
		}
	}
	return err
}

func (c *comparison) match(b *logread.Batch, r logread.Record) match {
	m := match{offset: r.Offset}
	if own := c.byOffset[r.Offset]; own != nil && own.item.ProducerID == b.ProducerID {
		m.original, own.visible = own, false // its marker decides
	} else if b.Transactional() || !c.local {
		for _, each := range c.byContent[fingerprintOf(r)] {
			resent := c.local && each.item.ProducerID == b.ProducerID // the producer may well repeat itself
			if !resent && (each.TimestampMs == r.TimestampMs || b.LogAppendTime() && b.Transactional()) {
				m.copies = append(m.copies, each)
			}
		}
	}
	if c.compacted {
		m.older = c.byKey[string(r.Key)]
	}
	return m
}

// apply records a match that is visible, or whose transaction is still open.
func (c *comparison) apply(m match, open bool) {
	if m.original != nil {
		if m.original.visible = !open; open {
			m.original.item.open = true // also if its marker is not replicated yet
			return
		}
	}
	// One copy accounts for one candidate, so that equal records are all restored.
	if i := slices.IndexFunc(m.copies, func(each *candidate) bool { return !each.visible && !each.pending }); i >= 0 {
		if m.copies[i].visible, m.copies[i].pending = !open, open; open {
			return // it can be from an interrupted run, which the next one aborts
		}
		m.offset = m.copies[i].Offset // a copy is as old as its original
	}
	for _, each := range m.older {
		switch {
		case c.local && each.Offset >= m.offset:
		case open:
			each.contested = true
		default:
			each.superseded = true
		}
	}
}
