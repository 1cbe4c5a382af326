package metrics

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"sync"

	"github.com/klauspost/compress/flate"
)

// A segment is a self-contained run of deflate blocks that ends on a byte. Segments
// can be concatenated into one gzip member, which every client understands:
//
//	gzip header │ family header │ cluster A │ cluster B │ … │ own metrics │ trailer
//
// The samples of each family and cluster are therefore compressed once per view.
type segment struct {
	deflated []byte
	crc      uint32 // of the uncompressed bytes
	size     int    // likewise
}

// A deflater is a compressor with its output buffer.
type deflater struct {
	*flate.Writer
	out bytes.Buffer
}

var deflaters = sync.Pool{New: func() any {
	w, err := flate.NewWriter(io.Discard, flate.BestSpeed)
	must(err)
	return &deflater{Writer: w}
}}

// compress returns the segment of the chunks that produce yields.
func compress(produce func(yield func([]byte))) (s segment) {
	d := deflaters.Get().(*deflater)
	defer deflaters.Put(d)
	d.out.Reset()
	d.Reset(&d.out)
	produce(func(chunk []byte) {
		s.crc, s.size = crc32.Update(s.crc, crc32.IEEETable, chunk), s.size+len(chunk)
		_, err := d.Write(chunk)
		must(err)
	})
	if s.size > 0 {
		must(d.Flush())
		s.deflated = bytes.Clone(d.out.Bytes())
	}
	return s
}

func compressBytes(b []byte) segment { return compress(func(yield func([]byte)) { yield(b) }) }

// writeGzip writes segments as one gzip member (RFC 1952).
func writeGzip(write func([]byte), segments []segment) {
	write([]byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255})
	var crc, size uint32
	for _, s := range segments {
		write(s.deflated)
		crc, size = shiftCRC(crc, s.size)^s.crc, size+uint32(s.size)
	}
	finalBlock := []byte{1, 0, 0, 0xff, 0xff}
	write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(finalBlock, crc), size))
}

// shiftCRC multiplies a checksum by x^(8n), so that
// crc(a+b) == shiftCRC(crc(a), len(b)) ^ crc(b).
func shiftCRC(crc uint32, n int) uint32 {
	const x8 = 1 << (31 - 8) // the coefficient of x^0 is the highest bit
	for power := uint32(x8); n > 0; n, power = n/2, multiplyCRC(power, power) {
		if n%2 == 1 {
			crc = multiplyCRC(crc, power)
		}
	}
	return crc
}

// multiplyCRC multiplies two polynomials modulo that of CRC-32.
func multiplyCRC(a, b uint32) (product uint32) {
	for ; a != 0; a, b = a<<1, b>>1^b&1*crc32.IEEE {
		product ^= a >> 31 * b
	}
	return product
}
