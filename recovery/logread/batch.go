package logread

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Marker is the type of a transaction marker.
type Marker string

// The transaction markers.
const (
	Commit Marker = "COMMIT"
	Abort  Marker = "ABORT"
)

// Outcome returns the outcome that a marker stands for.
func (m Marker) Outcome() lag.Outcome {
	if m == Commit {
		return lag.OutcomeCommitted
	}
	return lag.OutcomeAborted
}

// Batch is a record batch with a valid checksum.
type Batch struct {
	recordbatch.Batch
	// Marker is empty unless the batch holds a transaction marker.
	Marker Marker
	// CoordinatorEpoch is set for a marker.
	CoordinatorEpoch int32

	buffer int // see Source.DecodeBuffer
}

// LastSequence returns the sequence number of the last record, or -1 if the
// batch has none. Sequence numbers wrap around to 0.
func (b *Batch) LastSequence() int32 {
	if b.FirstSequence < 0 {
		return -1
	}
	return (b.FirstSequence + b.LastOffsetDelta) & math.MaxInt32
}

// Record is a decoded record. In JSON, bytes are base64 and null stays null.
type Record struct {
	Offset      int64    `json:"offset"`
	TimestampMs int64    `json:"timestamp_ms"`
	Key         []byte   `json:"key"`
	Value       []byte   `json:"value"`
	Headers     []Header `json:"headers,omitempty"`
}

// Header is a record header. Kafka does not enforce that its key is UTF-8.
type Header struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

// headerJSON adds the exact bytes of a key that a JSON string cannot hold.
type headerJSON struct {
	Key       string `json:"key"`
	BinaryKey []byte `json:"key_base64,omitempty"`
	Value     []byte `json:"value"`
}

// MarshalJSON implements json.Marshaler.
func (h Header) MarshalJSON() ([]byte, error) {
	encoded := headerJSON{Key: h.Key, Value: h.Value}
	if !utf8.ValidString(h.Key) {
		encoded.BinaryKey = []byte(h.Key)
	}
	return json.Marshal(encoded)
}

// UnmarshalJSON implements json.Unmarshaler.
func (h *Header) UnmarshalJSON(data []byte) error {
	var encoded headerJSON
	err := json.Unmarshal(data, &encoded)
	*h = Header{cmp.Or(string(encoded.BinaryKey), encoded.Key), encoded.Value}
	return err
}

// All yields the records, which it decompresses one at a time. An error is the last element. It does
// not use franz-go's records, whose timestamps overflow after the year 2262.
func (b *Batch) All() iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		for r, err := range b.Decoded(b.buffer) {
			record := Record{Offset: b.FirstOffset + int64(r.OffsetDelta), TimestampMs: b.TimestampMs(&r), Key: r.Key, Value: r.Value}
			for _, h := range r.Headers {
				record.Headers = append(record.Headers, Header(h))
			}
			if !yield(record, err) {
				return
			}
		}
	}
}

// Decode returns all records at once, so together they must fit into the source's buffer. Use All for
// an application's records.
func (b *Batch) Decode() (records []Record, err error) {
	left := max(b.buffer, b.Size())
	for r, err := range b.All() {
		if err != nil {
			return nil, err
		}
		if left -= len(r.Key) + len(r.Value); left < 0 {
			return nil, fmt.Errorf("decode the batch at offset %d: %w", b.FirstOffset, recordbatch.ErrTooLarge)
		}
		records = append(records, r)
	}
	return records, nil
}

// splitBatches parses a Fetch response's data, which may end in a partial batch.
func (s Source) splitBatches(data []byte) ([]*Batch, error) {
	var batches []*Batch
	for parsed, err := range recordbatch.Split(data) {
		if err != nil {
			return nil, err
		}
		if parsed.Legacy() {
			return nil, fmt.Errorf("offset %d has message format v%d: only v2 is supported", parsed.FirstOffset, parsed.Magic)
		}
		b := &Batch{Batch: parsed, buffer: cmp.Or(s.DecodeBuffer, recordbatch.MaxDecompressedBytes)}
		if b.Control() {
			b.readMarker()
		}
		batches = append(batches, b)
	}
	return batches, nil
}

// readMarker sets Marker if the control batch holds one. Markers are never
// compressed. The key is a version and a type, two bytes each.
func (b *Batch) readMarker() {
	var record kmsg.Record
	var value kmsg.EndTxnMarker
	if record.ReadFrom(b.Records) != nil || len(record.Key) < 4 || value.ReadFrom(record.Value) != nil {
		return
	}
	switch binary.BigEndian.Uint16(record.Key[2:]) {
	case 0:
		b.Marker = Abort
	case 1:
		b.Marker = Commit
	}
	b.CoordinatorEpoch = value.CoordinatorEpoch
}
