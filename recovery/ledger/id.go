package ledger

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Prefix starts every transactional ID of a restore.
const Prefix = "lso-exporter-restore-"

// After one of these prefixes, an ID is a list of unsigned varints in base64url. Later
// releases must keep reading them: another layout needs another prefix.
const (
	manifestPrefix = Prefix + "copy-"
	intentPrefix   = lag.IntentPrefix
	receiptPrefix  = Prefix + "done-"
)

// Digest stands for a name in an ID.
type Digest int64

// DigestOf returns the digest of some names.
func DigestOf(names ...string) Digest {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", names))
	return Digest(binary.BigEndian.Uint64(sum[:]) >> 1)
}

// Span is a range of offsets, including both ends.
type Span struct{ First, Last int64 }

// Spans are ascending and do not overlap.
type Spans []Span

// Contains reports whether an offset is in a span.
func (s Spans) Contains(offset int64) bool {
	at := sort.Search(len(s), func(n int) bool { return s[n].Last >= offset })
	return at < len(s) && s[at].First <= offset
}

// Overlaps reports whether two lists have an offset in common.
func (s Spans) Overlaps(other Spans) bool {
	return slices.ContainsFunc(s, func(span Span) bool {
		rest := other.After(span.First - 1)
		return len(rest) > 0 && rest[0].First <= span.Last
	})
}

// After returns the part that follows an offset.
func (s Spans) After(offset int64) Spans {
	rest := slices.Clone(s[sort.Search(len(s), func(n int) bool { return s[n].Last > offset }):])
	if len(rest) > 0 {
		rest[0].First = max(rest[0].First, offset+1)
	}
	return rest
}

// Copies lists the originals that a transaction copies to one partition, in order.
type Copies struct {
	// Source and Destination are the digests of the two partitions.
	Source, Destination Digest
	Originals           Spans
	sequences           []int64 // of the first copy of each span
}

// Original returns the offset of the original of the copy that has a sequence number.
func (c *Copies) Original(sequence int64) (int64, bool) {
	at := sort.Search(len(c.sequences), func(n int) bool { return c.sequences[n] > sequence }) - 1
	if at < 0 {
		return 0, false
	}
	offset := c.Originals[at].First + sequence - c.sequences[at]
	return offset, offset <= c.Originals[at].Last
}

// Manifest lists the copies of one transaction.
type Manifest []*Copies

// In returns the copies in a partition, or nil.
func (m Manifest) In(destination Digest) *Copies {
	return slicesx.Find(m, func(c *Copies) bool { return c.Destination == destination })
}

// Limits that keep an ID below 4,096 characters, in bytes before base64. Kafka allows
// 32,767, but the IDs also appear in logs and labels.
const (
	maxManifestBytes = 3000
	partitionBytes   = 2*9 + 2 // two digests and the number of spans
)

// Builder builds a manifest.
type Builder struct {
	manifest Manifest
	bytes    int // an upper bound
}

// Add appends a copy, unless the ID would get too long. The copies of a partition must be
// added together, in the order of their originals.
func (b *Builder) Add(source, destination Digest, offset int64) bool {
	copies := &Copies{Source: source, Destination: destination}
	if n := len(b.manifest); n > 0 && b.manifest[n-1].Destination == destination {
		copies = b.manifest[n-1]
	}
	last := Span{Last: -1}
	cost := partitionBytes
	if n := len(copies.Originals); n > 0 {
		last, cost = copies.Originals[n-1], 0
		if last.Last+1 == offset {
			b.bytes += varintBytes(offset-last.First) - varintBytes(last.Last-last.First)
			copies.Originals[n-1].Last = offset
			return true
		}
	}
	cost += varintBytes(offset-last.Last-1) + 1
	if b.bytes+cost > maxManifestBytes {
		return false
	}
	if len(copies.Originals) == 0 {
		b.manifest = append(b.manifest, copies)
	}
	b.bytes += cost
	copies.Originals = append(copies.Originals, Span{offset, offset})
	return true
}

func varintBytes(n int64) int {
	var buffer [binary.MaxVarintLen64]byte
	return binary.PutUvarint(buffer[:], uint64(n))
}

// ID returns a transactional ID that has never been used. It starts with a random number,
// so that no transaction can continue the records of an interrupted one.
func (b *Builder) ID() string {
	numbers := []int64{int64(DigestOf(rand.Text()))}
	for _, c := range b.manifest {
		numbers = appendSpans(append(numbers, int64(c.Source), int64(c.Destination)), c.Originals)
	}
	return encode(manifestPrefix, numbers)
}

func parseManifest(id string) (Manifest, bool) {
	d := newDecoder(manifestPrefix, id)
	d.number() // the random number
	var m Manifest
	for !d.failed && len(d.data) > 0 {
		c := &Copies{Source: Digest(d.number()), Destination: Digest(d.number()), Originals: d.spans()}
		sequence := int64(0)
		for _, s := range c.Originals {
			c.sequences = append(c.sequences, sequence)
			sequence += s.Last - s.First + 1
		}
		m = append(m, c)
	}
	return m, !d.failed
}

// Intent announces that committed records are aborted, so that any exporter can report them and
// any later run can deliver them. A rewrite initializes its ID before the ABORT marker. The ID
// commits an empty transaction once the records are delivered, or their loss is accepted.
type Intent struct {
	Partition, TransactionalID Digest
	ProducerID, StartOffset    int64
	// Committed covers the producer's records that need a copy, and Count is their number. If Count
	// is 0, a finished intent says that these records need no further copy, or without spans, that
	// none of the transaction's records does.
	Committed Spans
	Count     int64

	// ID is set in a parsed intent, and Finished in a Ledger.
	ID       string
	Finished bool
}

// Encode returns the intent's transactional ID.
func (i Intent) Encode() string {
	return encode(intentPrefix, appendSpans([]int64{int64(i.Partition), int64(i.TransactionalID), i.ProducerID, i.StartOffset, i.Count}, i.Committed))
}

// ParseIntent is the inverse of Encode.
func ParseIntent(id string) (Intent, bool) {
	d := newDecoder(intentPrefix, id)
	i := Intent{
		Partition: Digest(d.number()), TransactionalID: Digest(d.number()),
		ProducerID: d.number(), StartOffset: d.number(), Count: d.number(), Committed: d.spans(), ID: id,
	}
	return i, !d.failed && len(d.data) == 0
}

// appendSpans appends the number of spans, then the gap before each and its length less one.
func appendSpans(numbers []int64, spans Spans) []int64 {
	numbers = append(numbers, int64(len(spans)))
	next := int64(0)
	for _, s := range spans {
		numbers = append(numbers, s.First-next, s.Last-s.First)
		next = s.Last + 1
	}
	return numbers
}

func encode(prefix string, numbers []int64) string {
	var data []byte
	for _, n := range numbers {
		data = binary.AppendUvarint(data, uint64(n))
	}
	return prefix + base64.RawURLEncoding.EncodeToString(data)
}

type decoder struct {
	data   []byte
	failed bool
}

func newDecoder(prefix, id string) *decoder {
	text, found := strings.CutPrefix(id, prefix)
	if !found {
		return &decoder{failed: true}
	}
	data, err := base64.RawURLEncoding.DecodeString(text)
	return &decoder{data, err != nil}
}

func (d *decoder) number() int64 {
	n, size := binary.Uvarint(d.data)
	if size <= 0 || n > math.MaxInt64 {
		d.failed = true
		return 0
	}
	d.data = d.data[size:]
	return int64(n)
}

func (d *decoder) spans() (spans Spans) {
	next := int64(0)
	for left := d.number(); left > 0 && !d.failed; left-- {
		s := Span{First: next + d.number()}
		s.Last = s.First + d.number()
		overflow := s.First < next || s.Last < s.First || s.Last == math.MaxInt64
		d.failed = d.failed || overflow
		spans = append(spans, s)
		next = s.Last + 1
	}
	return spans
}

// Before returns the parts of the spans below an offset.
func (s Spans) Before(offset int64) (below Spans) {
	for _, span := range s {
		if span.First < offset {
			below = append(below, Span{First: span.First, Last: min(span.Last, offset-1)})
		}
	}
	return below
}
