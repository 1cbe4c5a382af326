package logread

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math"
	"sync"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Layout of a record batch (message format v2).
const (
	lengthAt, lengthEnd, magicAt, checksumEnd      = 8, 12, 16, 21
	logAppendTimeBit, transactionalBit, controlBit = 0x08, 0x10, 0x20
	codecBits                                      = 0x07
)

const maxDecompressedBytes = 64 << 20

// Marker is the type of a transaction marker.
type Marker string

// The transaction markers.
const (
	Commit Marker = "COMMIT"
	Abort  Marker = "ABORT"
)

// Batch is a record batch with a valid checksum.
type Batch struct {
	kmsg.RecordBatch
	// Marker is empty unless the batch holds a transaction marker.
	Marker Marker
	// CoordinatorEpoch is set for a marker.
	CoordinatorEpoch int32

	raw []byte
}

// LastOffset returns the last offset that the batch covers.
func (b *Batch) LastOffset() int64 { return b.FirstOffset + int64(b.LastOffsetDelta) }

// LastSequence returns the sequence number of the last record, or -1 if the
// batch has none. Sequence numbers wrap around to 0.
func (b *Batch) LastSequence() int32 {
	if b.FirstSequence < 0 {
		return -1
	}
	return (b.FirstSequence + b.LastOffsetDelta) & math.MaxInt32
}

// Size returns the batch's size in the log, in bytes.
func (b *Batch) Size() int { return len(b.raw) }

// Transactional reports whether the batch is part of a transaction.
func (b *Batch) Transactional() bool { return b.Attributes&transactionalBit != 0 }

// LogAppendTime reports whether the broker has replaced the records' timestamps.
func (b *Batch) LogAppendTime() bool { return b.Attributes&logAppendTimeBit != 0 }

// Control reports whether it is a control batch. Compaction can leave a control
// batch without its marker.
func (b *Batch) Control() bool { return b.Attributes&controlBit != 0 }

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

// Codec returns the batch's compression.
func (b *Batch) Codec() kgo.CompressionCodecType {
	return kgo.CompressionCodecType(b.Attributes & codecBits)
}

// Decode decompresses the batch and returns its records. It does not use franz-go's
// records, whose timestamps overflow after the year 2262.
func (b *Batch) Decode() ([]Record, error) {
	codec, err := decompressor()
	if err != nil {
		return nil, err
	}
	data, err := codec.Decompress(b.Records, b.Codec())
	if err != nil {
		return nil, fmt.Errorf("decode the batch at offset %d: %w", b.FirstOffset, err)
	}
	var records []Record
	for len(data) > 0 && len(records) < int(b.NumRecords) {
		var r kmsg.Record
		length, prefix := binary.Varint(data)
		if prefix <= 0 || length < 0 || length > int64(len(data)-prefix) || r.ReadFrom(data[:prefix+int(length)]) != nil {
			break
		}
		data = data[prefix+int(length):]
		record := Record{Offset: b.FirstOffset + int64(r.OffsetDelta), TimestampMs: b.FirstTimestamp + r.TimestampDelta64, Key: r.Key, Value: r.Value}
		if b.LogAppendTime() {
			record.TimestampMs = b.MaxTimestamp
		}
		for _, h := range r.Headers {
			record.Headers = append(record.Headers, Header(h))
		}
		records = append(records, record)
	}
	if len(records) != int(b.NumRecords) {
		return nil, fmt.Errorf("the batch at offset %d holds %d of %d records", b.FirstOffset, len(records), b.NumRecords)
	}
	return records, nil
}

// decompressor has a size limit, which franz-go only offers as a client option.
// The client never connects.
var decompressor = sync.OnceValues(func() (kgo.Decompressor, error) {
	client, err := kgo.NewClient(kgo.MaxDecompressBatchBytes(maxDecompressedBytes), kgo.DisableClientMetrics())
	if err != nil {
		return nil, err
	}
	defer client.Close()
	return client.OptValue(kgo.WithDecompressor).(kgo.Decompressor), nil
})

// splitBatches parses a Fetch response's data, which may end in a partial batch.
func splitBatches(data []byte) ([]*Batch, error) {
	var batches []*Batch
	for len(data) > magicAt {
		size := lengthEnd + int64(binary.BigEndian.Uint32(data[lengthAt:]))
		if size > int64(len(data)) {
			break
		}
		offset := binary.BigEndian.Uint64(data)
		if data[magicAt] != 2 {
			return nil, fmt.Errorf("offset %d has message format v%d: only v2 is supported", offset, data[magicAt])
		}
		b := &Batch{raw: data[:size]}
		if b.ReadFrom(b.raw) != nil || uint32(b.CRC) != crc32.Checksum(b.raw[checksumEnd:], crc32.MakeTable(crc32.Castagnoli)) {
			return nil, fmt.Errorf("the batch at offset %d is corrupt", offset)
		}
		if b.Control() {
			b.readMarker()
		}
		batches, data = append(batches, b), data[size:]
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
