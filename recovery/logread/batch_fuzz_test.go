package logread

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Layout of a record batch.
const (
	lengthAt, lengthEnd, magicAt, checksumEnd = 8, 12, 16, 21
	transactionalBit, controlBit              = 0x10, 0x20
)

// sealed wraps arbitrary records in a valid checksum, which a fuzzer cannot guess.
func sealed(attributes int16, count int32, records []byte) []byte {
	raw := (&kmsg.RecordBatch{Magic: 2, Attributes: attributes, NumRecords: count, LastOffsetDelta: count - 1, Records: records}).AppendTo(nil)
	binary.BigEndian.PutUint32(raw[lengthAt:], uint32(len(raw)-lengthEnd))
	binary.BigEndian.PutUint32(raw[magicAt+1:], crc32.Checksum(raw[checksumEnd:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}

// Whatever follows a valid batch, it is returned whole or the data is rejected.
func FuzzBatches(f *testing.F) {
	marker := (&kmsg.Record{Length: 16, Key: []byte{0, 0, 0, 1}, Value: make([]byte, 6)}).AppendTo(nil)
	f.Add(int16(controlBit|transactionalBit), int32(1), marker, sealed(0, 1, marker))
	for _, codec := range []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		compressor, err := kgo.DefaultCompressor(codec)
		if err != nil {
			f.Fatal(err)
		}
		compressed, attributes := compressor.Compress(new(bytes.Buffer), marker)
		f.Add(int16(attributes), int32(1), compressed, []byte{})
	}
	f.Fuzz(func(t *testing.T, attributes int16, count int32, records, rest []byte) {
		batches, err := Source{}.splitBatches(append(sealed(attributes, count, records), rest...))
		if err == nil && (len(batches) == 0 || !bytes.Equal(batches[0].Records, records)) {
			t.Fatalf("the first batch is missing from %v", batches)
		}
		for _, b := range batches {
			if decoded, err := b.Decode(); err == nil && len(decoded) != int(b.NumRecords) || b.Marker != "" && !b.Control() {
				t.Errorf("%d records from %+v", len(decoded), b)
			}
		}
	})
}
