package produce

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"hash/crc32"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Layout of a record batch (message format v2).
const (
	headerBytes            = 61
	lengthEnd              = 12
	checksumAt, checksumTo = 17, 21
	transactionalBit       = 0x10
)

// targetBytes keeps a request short, also under a quota.
const targetBytes = 512 << 10

// Batch collects records for one Produce request.
type Batch struct {
	compressors    *compressors
	limit          int64
	codec          kgo.CompressionCodecType
	count          int32
	firstMs, maxMs int64
	records        []byte
}

// NewBatch returns an empty batch for a topic that accepts batches of some size.
func (c *compressors) NewBatch(limit int64) *Batch { return &Batch{compressors: c, limit: limit} }

// Len returns the number of records.
func (b *Batch) Len() int { return int(b.count) }

// Reset removes the records.
func (b *Batch) Reset() { b.count, b.records = 0, b.records[:0] }

// Add appends a record, unless the batch is full or has another codec. An empty batch
// takes any record.
func (b *Batch) Add(r logread.Record, codec kgo.CompressionCodecType) bool {
	if b.count == 0 {
		b.codec, b.firstMs, b.maxMs = codec, r.TimestampMs, r.TimestampMs
	}
	record := kmsg.Record{TimestampDelta64: r.TimestampMs - b.firstMs, OffsetDelta: b.count, Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, kmsg.Header(h))
	}
	body := record.AppendTo(nil)[1:] // without the length, which is 0 and takes one byte
	// Half the limit leaves room for a broker that compresses the batch in its own way.
	full := int64(headerBytes+len(b.records)+len(body)) > min(targetBytes, b.limit/2)
	if b.count > 0 && (full || codec != b.codec) {
		return false
	}
	b.records = append(binary.AppendVarint(b.records, int64(len(body))), body...)
	b.maxMs = max(b.maxMs, r.TimestampMs)
	b.count++
	return true
}

// Fits reports whether a topic that accepts batches of some size can take a record.
func (c *compressors) Fits(r logread.Record, codec kgo.CompressionCodecType, limit int64) bool {
	const recordBytes, perHeaderBytes = 32, 10 // upper bounds of the varints
	size := headerBytes + recordBytes + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += perHeaderBytes + len(h.Key) + len(h.Value)
	}
	if int64(size) <= limit {
		return true
	}
	b := c.NewBatch(limit)
	b.Add(r, codec)
	data, _ := b.compress()
	return b.fits(data)
}

func (b *Batch) fits(data []byte) bool { return int64(headerBytes+len(data)) <= b.limit }

// compress uses the codec of the originals. If the batch is then too large, it tries the
// strongest ones, because another library may have compressed the original better.
func (b *Batch) compress() ([]byte, kgo.CompressionCodecType) {
	data, codec := b.records, kgo.CodecNone
	try := func(c kgo.Compressor) {
		packed, used := c.Compress(new(bytes.Buffer), b.records)
		if used > kgo.CodecNone && len(packed) < len(data) {
			data, codec = packed, used
		}
	}
	if original := b.compressors.byCodec[b.codec]; original != nil {
		try(original)
	}
	for _, strong := range b.compressors.strong {
		if !b.fits(data) {
			try(strong)
		}
	}
	return data, codec
}

// compressors are shared by the batches of a Writer.
type compressors struct {
	byCodec map[kgo.CompressionCodecType]kgo.Compressor
	strong  []kgo.Compressor
}

func newCompressors() *compressors {
	return &compressors{
		byCodec: map[kgo.CompressionCodecType]kgo.Compressor{
			kgo.CodecGzip: compressor(kgo.GzipCompression()), kgo.CodecSnappy: compressor(kgo.SnappyCompression()),
			kgo.CodecLz4: compressor(kgo.Lz4Compression()), kgo.CodecZstd: compressor(kgo.ZstdCompression()),
		},
		strong: []kgo.Compressor{
			compressor(kgo.GzipCompression().WithLevel(gzip.BestCompression)),
			compressor(kgo.ZstdCompression().WithLevel(int(zstd.SpeedBestCompression))),
		},
	}
}

func compressor(codec kgo.CompressionCodec) kgo.Compressor {
	c, _ := kgo.DefaultCompressor(codec) // it only rejects unknown codecs
	return c
}

func (b *Batch) encode(producer int64, epoch int16, sequence int32) []byte {
	data, codec := b.compress()
	batch := kmsg.RecordBatch{
		Length: int32(headerBytes - lengthEnd + len(data)), PartitionLeaderEpoch: -1, Magic: 2, Attributes: transactionalBit | int16(codec),
		LastOffsetDelta: b.count - 1, FirstTimestamp: b.firstMs, MaxTimestamp: b.maxMs,
		ProducerID: producer, ProducerEpoch: epoch, FirstSequence: sequence, NumRecords: b.count, Records: data,
	}
	raw := batch.AppendTo(make([]byte, 0, headerBytes+len(data)))
	binary.BigEndian.PutUint32(raw[checksumAt:], crc32.Checksum(raw[checksumTo:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}
