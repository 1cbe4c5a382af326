package records

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestTailReadsACompressedBatchInBoundedParts(t *testing.T) {
	const lengthAt, lengthEnd, checksumAt, checksumEnd = 8, 12, 17, 21
	var plain []byte
	for n, key := range []string{"a", "b", "c"} {
		body := (&kmsg.Record{OffsetDelta: int32(n), Key: []byte(key), Value: make([]byte, tailFetchBytes/2)}).AppendTo(nil)[1:]
		plain = append(binary.AppendVarint(plain, int64(len(body))), body...)
	}
	compressor, err := kgo.DefaultCompressor(kgo.Lz4Compression())
	if err != nil {
		t.Fatal(err)
	}
	compressed, codec := compressor.Compress(new(bytes.Buffer), plain)
	raw := (&kmsg.RecordBatch{Magic: 2, Attributes: int16(codec), NumRecords: 3, LastOffsetDelta: 2, Records: compressed}).AppendTo(nil)
	binary.BigEndian.PutUint32(raw[lengthAt:], uint32(len(raw)-lengthEnd))
	binary.BigEndian.PutUint32(raw[checksumAt:], crc32.Checksum(raw[checksumEnd:], crc32.MakeTable(crc32.Castagnoli)))

	tail, passes := NewTail(TailOptions{}, Position{}), make([]string, 3)
	for pass := range passes {
		for r, err := range tail.advance(&kmsg.FetchResponseTopicPartition{RecordBatches: raw}, tail.next[0]) {
			if err != nil {
				t.Fatal(err)
			}
			passes[pass] += string(r.key)
		}
	}
	if want := []string{"ab", "c", ""}; !slices.Equal(passes, want) {
		t.Errorf("the passes read %q, want %q", passes, want)
	}
}
