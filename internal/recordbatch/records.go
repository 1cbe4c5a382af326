package recordbatch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// MaxDecompressedBytes limits the decompressed size of a batch, and so the time to decode it.
	MaxDecompressedBytes = 64 << 20
	// SmallBuffer is what a running exporter decompresses at once: one record, one snappy block or
	// one zstd window. It is the window of zstd's level 19, the highest of the regular levels.
	SmallBuffer = 8 << 20
)

// ErrTooLarge marks a batch that exceeds MaxDecompressedBytes, or that needs a larger buffer.
var ErrTooLarge = errors.New("it is too large to decompress")

var errMalformed = errors.New("its records are malformed")

// Decoded yields the records, each in its own memory. buffer limits the bytes that are decompressed at
// once. An error is the last element.
func (b *Batch) Decoded(buffer int) iter.Seq2[kmsg.Record, error] {
	return each(b, buffer, func(d *decoder, size int) (r kmsg.Record, err error) {
		if size > max(buffer, len(b.Records)) {
			return r, ErrTooLarge
		}
		encoded := make([]byte, size)
		if _, err := io.ReadFull(d, encoded); err != nil {
			return r, err
		}
		err = r.ReadFrom(encoded)
		return r, err
	})
}

// Offsets yields the records' offsets, and skips their content. An error is the last element.
func (b *Batch) Offsets() iter.Seq2[int64, error] {
	// A record starts with its length, one unused byte of attributes, its timestamp and its offset.
	const fields = 4
	return each(b, SmallBuffer, func(d *decoder, size int) (int64, error) {
		head, err := d.Peek(min(size, fields*binary.MaxVarintLen64))
		if err != nil {
			return 0, err
		}
		var delta int64
		for range fields {
			value, n := binary.Varint(head)
			if n <= 0 {
				return 0, errMalformed
			}
			delta, head = value, head[n:]
		}
		_, err = d.Discard(size)
		return b.FirstOffset + delta, err
	})
}

// each calls read at the start of each record. read must consume exactly the record's size.
func each[T any](b *Batch, buffer int, read func(d *decoder, size int) (T, error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		if b.NumRecords == 0 {
			return
		}
		d := decoders.Get().(*decoder)
		defer decoders.Put(d)
		var value T
		err := d.open(b, buffer)
		for n := int32(0); err == nil && n < b.NumRecords; n++ {
			var size int
			if size, err = d.nextSize(); err == nil {
				value, err = read(d, size)
			}
			if err == nil && !yield(value, nil) {
				return
			}
		}
		if err != nil {
			yield(*new(T), fmt.Errorf("decode the batch at offset %d: %w", b.FirstOffset, err))
		}
	}
}
