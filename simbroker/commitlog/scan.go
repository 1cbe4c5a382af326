package commitlog

import (
	"encoding/binary"
	"io"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// scan iterates over a batch's records and skips keys, values and headers, so
// that its memory use does not depend on the decompressed size. It is as strict
// as Kafka: a record's declared size is checked only in uncompressed batches.
type scan struct {
	batch   Batch
	left    int32         // remaining records
	window  []byte        // bytes that were read and not scanned
	scanned int64         // bytes, where nothing is compressed
	source  io.ReadCloser // of compressed bytes; nil at their end
	buffer  []byte        // behind window; nil where nothing is compressed
	err     error
}

// recordSummary is a scan's summary of a record. A size of -1 means null.
type recordSummary struct {
	timestampMs int64
	offsetDelta int64
	keySize     int64
	valueSize   int64
}

const scanBuffer = 16 << 10

func (b Batch) scan() *scan {
	s := &scan{batch: b, left: b.Count}
	body := b.Raw[headerBytes:]
	if b.Attributes.Codec() == Uncompressed {
		s.window = body
		return s
	}
	source, err := decompressor(b.Attributes.Codec(), body)
	if err != nil {
		s.err = kafka.ErrUnknownServerError
		return s
	}
	s.source, s.buffer = source, make([]byte, scanBuffer)
	return s
}

// next returns the next record. After the last one, ok is false and err holds
// the result: INVALID_RECORD if the records do not match the header, or
// UNKNOWN_SERVER_ERROR if decompression fails, as in Kafka.
func (s *scan) next() (g recordSummary, ok bool) {
	if s.left <= 0 || s.err != nil {
		s.end()
		return recordSummary{}, false
	}
	s.left--
	size := s.varint()
	start := s.scanned
	s.skip(1) // attributes, unused
	g.timestampMs = s.batch.BaseTimestampMs + s.varint()
	if s.batch.Attributes.TimestampType() == LogAppendTime {
		g.timestampMs = s.batch.MaxTimestampMs
	}
	g.offsetDelta = s.varint()
	g.keySize = s.nullable()
	g.valueSize = s.nullable()
	headers := s.varint()
	for ; headers > 0 && s.err == nil; headers-- {
		if s.nullable() < 0 {
			s.fail()
		}
		s.nullable()
	}
	if headers < 0 || s.buffer == nil && s.scanned-start != size {
		s.fail()
	}
	if s.err != nil {
		s.end()
		return recordSummary{}, false
	}
	return g, true
}

// end looks for bytes after the last record, and closes the source.
func (s *scan) end() {
	if s.err == nil && s.more() {
		s.fail()
	}
	s.close()
}

// close must be called if the scan is abandoned early.
func (s *scan) close() {
	if s.source != nil {
		s.source.Close()
		s.source = nil
	}
}

func (s *scan) fail() {
	if s.err == nil {
		s.err = kafka.ErrInvalidRecord
	}
}

// more reports whether there are bytes to scan.
func (s *scan) more() bool {
	for len(s.window) == 0 && s.source != nil {
		n, err := s.source.Read(s.buffer)
		s.window = s.buffer[:n]
		if err == nil {
			continue
		}
		s.close()
		if err != io.EOF {
			s.err, s.window = kafka.ErrUnknownServerError, nil
		}
	}
	return len(s.window) > 0
}

func (s *scan) varint() int64 {
	// Most varints are entirely inside the window.
	if v, n := binary.Varint(s.window); n > 0 {
		s.take(n)
		return v
	}
	v, err := binary.ReadVarint(s)
	if err != nil {
		s.fail()
	}
	return v
}

// ReadByte is for varints.
func (s *scan) ReadByte() (byte, error) {
	if !s.more() {
		return 0, io.ErrUnexpectedEOF
	}
	b := s.window[0]
	s.take(1)
	return b, nil
}

func (s *scan) take(n int) {
	s.window = s.window[n:]
	s.scanned += int64(n)
}

// nullable skips a length-prefixed byte array and returns its length, or -1 for
// null.
func (s *scan) nullable() int64 {
	n := max(s.varint(), -1)
	s.skip(n)
	return n
}

func (s *scan) skip(n int64) {
	for n > 0 && s.err == nil {
		if !s.more() {
			s.fail()
			return
		}
		m := min(n, int64(len(s.window)))
		s.take(int(m))
		n -= m
	}
}
