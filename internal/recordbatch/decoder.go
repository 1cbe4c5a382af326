package recordbatch

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A decoder reads the decompressed bytes of one batch. The next batch reuses its buffers.
type decoder struct {
	bufio.Reader
	left int // how many more bytes the batch may have

	compressed bytes.Reader
	gzip       gzip.Reader
	snappy     snappyReader
	lz4        *lz4.Reader
	zstd       *zstd.Decoder
	zstdWindow int // the limit with which zstd was created
}

var decoders = sync.Pool{New: func() any { return &decoder{lz4: lz4.NewReader(nil)} }}

func (d *decoder) open(b *Batch, buffer int) error {
	if b.NumRecords < 0 {
		return errMalformed
	}
	d.left = max(MaxDecompressedBytes, len(b.Records))
	d.compressed.Reset(b.Records)
	switch b.Codec() {
	case kgo.CodecNone:
		d.Reset(&d.compressed)
	case kgo.CodecGzip:
		d.Reset(&d.gzip)
		return d.gzip.Reset(&d.compressed)
	case kgo.CodecSnappy:
		d.Reset(&d.snappy)
		d.snappy.reset(b.Records, buffer)
	case kgo.CodecLz4: // its format limits a block to 4 MiB
		d.Reset(d.lz4)
		d.lz4.Reset(&d.compressed)
	case kgo.CodecZstd:
		return d.openZstd(buffer)
	default:
		return fmt.Errorf("unknown compression codec %d", b.Codec())
	}
	return nil
}

func (d *decoder) openZstd(window int) error {
	if d.zstdWindow != window {
		// Without concurrency it starts no goroutine, so it needs no Close.
		created, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxMemory(uint64(window)))
		if err != nil {
			return err
		}
		d.zstd, d.zstdWindow = created, window
	}
	d.Reset(d.zstd)
	return d.zstd.Reset(&d.compressed)
}

// nextSize returns the size of the next record, including the length that it starts with.
func (d *decoder) nextSize() (int, error) {
	head, err := d.Peek(binary.MaxVarintLen32) // no record is shorter
	length, prefix := binary.Varint(head)
	switch {
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return 0, ErrTooLarge
	case err == io.EOF:
		return 0, errors.New("it has fewer records than its header says")
	case err != nil, prefix <= 0, length < 0:
		return 0, cmp.Or(err, errMalformed)
	case length > int64(d.left-prefix):
		return 0, ErrTooLarge
	}
	size := prefix + int(length)
	d.left -= size
	return size, nil
}

// snappyReader decompresses one block at a time. The Java client writes blocks of 32 KiB in the
// framing of the xerial library, whereas librdkafka writes the whole batch as one block.
type snappyReader struct {
	rest          []byte // the compressed blocks
	framed        bool
	limit         int
	block, unread []byte
}

func (r *snappyReader) reset(data []byte, limit int) {
	const xerialMagic, xerialHeaderBytes = "\x82SNAPPY\x00", 16
	*r = snappyReader{rest: data, limit: limit, block: r.block}
	if len(data) >= xerialHeaderBytes && bytes.HasPrefix(data, []byte(xerialMagic)) {
		r.rest, r.framed = data[xerialHeaderBytes:], true
	}
}

func (r *snappyReader) Read(p []byte) (int, error) {
	for len(r.unread) == 0 {
		if err := r.nextBlock(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *snappyReader) nextBlock() (err error) {
	const lengthBytes = 4
	start, end := 0, len(r.rest)
	switch {
	case end == 0:
		return io.EOF
	case !r.framed:
	case end < lengthBytes || int64(binary.BigEndian.Uint32(r.rest)) > int64(end-lengthBytes):
		return errMalformed
	default:
		start, end = lengthBytes, lengthBytes+int(binary.BigEndian.Uint32(r.rest))
	}
	if size, err := s2.DecodedLen(r.rest[start:end]); err != nil || size > r.limit {
		return cmp.Or(err, ErrTooLarge)
	}
	r.block, err = s2.Decode(r.block, r.rest[start:end])
	r.rest, r.unread = r.rest[end:], r.block
	return err
}
