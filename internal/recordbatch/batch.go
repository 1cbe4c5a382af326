// Package recordbatch reads the record batches in a Fetch response.
//
// A response of 1 MiB can decompress to hundreds of megabytes, which would kill a sidecar. So [Split]
// reads only the headers, which answer most questions, and records are decompressed one at a time.
//
// A running exporter decompresses only compacted batches, those of internal topics, and those in which it checks
// whether aborted records were written again.
package recordbatch

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"iter"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Positions in a batch. All message formats agree on the length and the magic byte.
const lengthAt, lengthEnd, magicAt, checksumEnd = 8, 12, 16, 21

// The bits of a batch's attributes.
const codecBits, logAppendTimeBit, transactionalBit, controlBit = 0x07, 0x08, 0x10, 0x20

// currentMagic is message format v2, which Kafka 0.11 introduced together with transactions.
const currentMagic = 2

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Batch is a record batch with a valid checksum. Its records are still compressed.
type Batch struct{ kmsg.RecordBatch }

// Split yields the whole batches of a response's data, which may end in a partial batch. An error is
// the last element.
func Split(data []byte) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		for rest := data; len(rest) > magicAt; {
			size := lengthEnd + int64(binary.BigEndian.Uint32(rest[lengthAt:]))
			if size > int64(len(rest)) {
				return
			}
			b, valid := parse(rest[:size], rest[magicAt])
			if !valid {
				yield(Batch{}, fmt.Errorf("the batch at offset %d is corrupt", binary.BigEndian.Uint64(rest)))
				return
			}
			if !yield(b, nil) {
				return
			}
			rest = rest[size:]
		}
	}
}

func parse(raw []byte, magic byte) (b Batch, valid bool) {
	if magic >= currentMagic {
		valid = magic == currentMagic && b.ReadFrom(raw) == nil && uint32(b.CRC) == crc32.Checksum(raw[checksumEnd:], castagnoli)
		return b, valid
	}
	const attributesAt = magicAt + 1
	if len(raw) <= attributesAt {
		return b, false
	}
	b.RecordBatch = kmsg.RecordBatch{
		FirstOffset: int64(binary.BigEndian.Uint64(raw)), Length: int32(len(raw) - lengthEnd), Magic: int8(magic),
		Attributes: int16(raw[attributesAt] & codecBits), ProducerID: -1, NumRecords: 1,
	}
	return b, binary.BigEndian.Uint32(raw[lengthEnd:]) == crc32.ChecksumIEEE(raw[magicAt:])
}

// Legacy reports whether the batch stands for a message of format v0 or v1, which cannot be decoded.
// It counts as one record. If it is compressed, that is the last of an unknown number of records.
func (b *Batch) Legacy() bool { return b.Magic < currentMagic }

// LastOffset returns the last offset that the batch covers.
func (b *Batch) LastOffset() int64 { return b.FirstOffset + int64(b.LastOffsetDelta) }

// Size returns the batch's size in the log, in bytes.
func (b *Batch) Size() int { return lengthEnd + int(b.Length) }

// Transactional reports whether the batch is part of a transaction.
func (b *Batch) Transactional() bool { return b.Attributes&transactionalBit != 0 }

// LogAppendTime reports whether the broker has replaced the records' timestamps.
func (b *Batch) LogAppendTime() bool { return b.Attributes&logAppendTimeBit != 0 }

// Control reports whether it is a control batch. Compaction can leave a control
// batch without its marker.
func (b *Batch) Control() bool { return b.Attributes&controlBit != 0 }

// Codec returns the batch's compression.
func (b *Batch) Codec() kgo.CompressionCodecType {
	return kgo.CompressionCodecType(b.Attributes & codecBits)
}

// TimestampMs returns the timestamp that a consumer sees on one of the batch's records.
func (b *Batch) TimestampMs(r *kmsg.Record) int64 {
	if b.LogAppendTime() {
		return b.MaxTimestamp
	}
	return b.FirstTimestamp + r.TimestampDelta64
}
