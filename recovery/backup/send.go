package backup

import (
	"encoding/json"
	"io"
	"iter"
)

// Sender writes a backup to a stream, without a temporary file. The stream gets its last line only if
// everything before it is complete, so no reader accepts a backup that failed halfway.
type Sender struct {
	stream  io.Writer
	trailer *trailerLine // of the last transaction; written once it is known what follows
	broken  error        // why the stream ends within a transaction
}

// Send starts a backup on a stream.
func Send(stream io.Writer) *Sender { return &Sender{stream: stream} }

// Add writes one transaction and returns the number of its records. A stream cannot take anything back,
// so Add first reads the records without writing. A transaction that fails then does not spoil the others.
func (s *Sender) Add(h Header, records iter.Seq2[Record, error]) (n int, err error) {
	if s.broken != nil {
		return 0, s.broken
	}
	if _, err := encode(io.Discard, nil, h, records); err != nil {
		return 0, err
	}
	n, s.broken = encode(s.stream, s.trailer, h, records)
	s.trailer = &trailerLine{Type: "end", Records: n}
	return n, s.broken
}

// Discard leaves the stream incomplete.
func (s *Sender) Discard() error { return nil }

// Commit completes the backup. It writes nothing if no transaction was added.
func (s *Sender) Commit() error {
	if s.broken != nil || s.trailer == nil {
		return s.broken
	}
	return json.NewEncoder(s.stream).Encode(s.trailer)
}
