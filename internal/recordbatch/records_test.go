package recordbatch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// inEveryCodec returns batches that have a value at the offsets 100, 102, 104 and so on.
func inEveryCodec(t *testing.T, count int32, value []byte) map[string]*Batch {
	var plain []byte
	for n := range count {
		body := (&kmsg.Record{OffsetDelta: 2 * n, TimestampDelta64: 1 << 40, Value: value}).AppendTo(nil)[1:]
		plain = append(binary.AppendVarint(plain, int64(len(body))), body...)
	}
	batch := func(data []byte, codec kgo.CompressionCodecType) *Batch {
		return &Batch{kmsg.RecordBatch{FirstOffset: 100, NumRecords: count, Attributes: int16(codec), Records: data}}
	}
	framed := []byte("\x82SNAPPY\x00\x00\x00\x00\x01\x00\x00\x00\x01")
	for block := range slices.Chunk(plain, 32<<10) {
		block = s2.EncodeSnappy(nil, block)
		framed = append(binary.BigEndian.AppendUint32(framed, uint32(len(block))), block...)
	}
	all := map[string]*Batch{
		"none": batch(plain, kgo.CodecNone), "framed snappy": batch(framed, kgo.CodecSnappy), "snappy": batch(s2.EncodeSnappy(nil, plain), kgo.CodecSnappy),
	}
	for name, codec := range map[string]kgo.CompressionCodec{"gzip": kgo.GzipCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()} {
		compressor, err := kgo.DefaultCompressor(codec)
		if err != nil {
			t.Fatal(err)
		}
		all[name] = batch(compressor.Compress(new(bytes.Buffer), plain))
	}
	return all
}

func failureOf(b *Batch, buffer int) (last error) {
	for _, err := range b.Decoded(buffer) {
		last = err
	}
	return last
}

func TestRecordsOfEveryCodec(t *testing.T) {
	value := bytes.Repeat([]byte("value"), 10_000)
	for name, b := range inEveryCodec(t, 3, value) {
		var decoded, skipped []int64
		for r, err := range b.Decoded(SmallBuffer) {
			if err == nil && bytes.Equal(r.Value, value) {
				decoded = append(decoded, b.FirstOffset+int64(r.OffsetDelta))
			}
		}
		for offset := range b.Offsets() {
			skipped = append(skipped, offset)
		}
		if want := []int64{100, 102, 104}; !slices.Equal(decoded, want) || !slices.Equal(skipped, want) {
			t.Errorf("%s: offsets %v and %v, want %v", name, decoded, skipped, want)
		}
		overstated, cut := *b, *b
		overstated.NumRecords++
		cut.Records = b.Records[:len(b.Records)/2]
		if failureOf(&overstated, SmallBuffer) == nil || failureOf(&cut, SmallBuffer) == nil {
			t.Errorf("%s: a batch that lacks records was accepted", name)
		}
	}
}

func TestTheBufferLimitsOnlyWhatIsDecompressedAtOnce(t *testing.T) {
	const buffer = 256 << 10
	for name, b := range inEveryCodec(t, 1000, make([]byte, 1000)) {
		if err := failureOf(b, buffer); (err != nil) != (name == "snappy") {
			t.Errorf("%s, small records: %v", name, err)
		}
	}
	for name, b := range inEveryCodec(t, 1, make([]byte, buffer+1)) {
		if err := failureOf(b, buffer); errors.Is(err, ErrTooLarge) != (name != "none") {
			t.Errorf("%s, one large record: %v", name, err)
		}
	}
}
