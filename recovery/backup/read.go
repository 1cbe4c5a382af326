package backup

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// ErrIncomplete marks a file that ends early or lacks records.
var ErrIncomplete = errors.New("the backup is incomplete")

// File is an open backup. Its records stay on disk, or in Kafka.
type File struct {
	Transactions []*Transaction

	file      *os.File
	temporary bool
	// digests replaces file if a stream had no room for a copy.
	digests map[*Transaction]*digester
}

// Open validates a whole backup.
func Open(path string) (*File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	var f *File
	if plain(file) {
		f, err = (&File{file: file}).validated()
	} else {
		defer file.Close()
		if f, err = Receive(file); err == nil && f.file == nil {
			err = fmt.Errorf("it is no regular file in UTF-8, so %w", ErrNeedsFile)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// validated reads the transactions, or closes the file.
func (f *File) validated() (_ *File, err error) {
	if f.Transactions, err = Read(f.file); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// plain reports whether a file has random access and no byte order mark.
func plain(file *os.File) bool {
	var first [1]byte
	_, err := file.ReadAt(first[:], 0)
	return err == io.EOF || err == nil && first[0] < 0x80
}

// Close ends the access to the records.
func (f *File) Close() error {
	if f.file == nil {
		return nil
	}
	if f.temporary {
		defer os.Remove(f.file.Name())
	}
	return f.file.Close()
}

// Read validates a backup. The transactions read their records from r on demand. Errors
// quote no content.
func Read(r io.ReaderAt) ([]*Transaction, error) {
	p := parser{source: r}
	return p.read(lines(r, 0, math.MaxInt64, p.limit))
}

func (p *parser) read(lines iter.Seq2[textLine, error]) ([]*Transaction, error) {
	number := 0
	for l, err := range lines {
		number++
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if l.blank() {
			continue
		}
		problem := p.parse(l)
		if problem == nil {
			continue
		}
		cutOff := !bytes.HasSuffix(l.text, []byte("\n")) && len(p.all) > 0 && !json.Valid(l.text)
		if !cutOff {
			return nil, fmt.Errorf("line %d: %w", number, problem)
		}
		p.complete = false
	}
	if !p.complete {
		return nil, fmt.Errorf("%w: its last line is missing; use a complete copy", ErrIncomplete)
	}
	return p.all, nil
}

type parser struct {
	source   io.ReaderAt
	digests  map[*Transaction]*digester // replaces source for a stream
	all      []*Transaction
	open     *section // it has no trailer yet
	complete bool
}

// section is the record lines of one transaction.
type section struct {
	source   io.ReaderAt
	header   Header
	from, to int64 // in bytes
	count    int
	least    int64 // the lowest offset that the next record may have
}

var (
	errFormat   = errors.New("not a valid line of a backup; pass a file that repair --backup wrote")
	errModified = errors.New("the backup changed while it was in use")
	errDamaged  = errors.New("it is damaged, because its checksum does not match; use an unchanged copy of the backup")
)

// limit returns the greatest length of the next line.
func (p *parser) limit() int64 {
	if p.open == nil {
		return maxHeaderLine
	}
	return maxRecordLine
}

func (p *parser) parse(l textLine) error {
	if bytes.Count(l.text, []byte(",")) > maxFields {
		return errTooManyFields
	}
	if p.open != nil {
		switch r, err := p.open.decode(l); {
		case err == nil && r.Offset >= p.open.least:
			p.open.count++
			p.open.least = r.Offset + 1
			if p.digests != nil {
				p.digests[p.all[len(p.all)-1]].add(&r)
			}
			return nil
		case err == errDamaged:
			return err
		}
	}
	var t trailerLine
	if json.Unmarshal(l.text, &t) != nil {
		return errFormat
	}
	switch {
	case t.Type == "header" && p.open != nil:
		return fmt.Errorf("%w: the previous transaction has no end line", ErrIncomplete)
	case t.Type == "header":
		return p.parseHeader(l)
	case p.open == nil || t.Type != "end":
		return errFormat
	case t.Records != p.open.count:
		return fmt.Errorf("%w: the transaction has %d of %d records", ErrIncomplete, p.open.count, t.Records)
	}
	p.open.to = l.Start
	p.open, p.complete = nil, !t.More
	return nil
}

// wellFormed reports whether a parsed header has a valid value in every required field.
func (h Header) wellFormed() bool {
	namesPartition := h.Topic != "" && h.Partition >= 0
	namesTransaction := namesPartition && h.ProducerID >= 0 && h.StartOffset >= 0
	return h.Version >= 1 && namesTransaction && valid(h.Outcome)
}

func (p *parser) parseHeader(l textLine) error {
	line := headerLine{Header: Header{Partition: -1, ProducerID: -1, StartOffset: -1}}
	err := json.Unmarshal(l.text, &line)
	h := line.Header
	switch {
	case h.Version > Version:
		return fmt.Errorf("the backup has version %d; use a newer lso-exporter", h.Version)
	case err != nil, !h.wellFormed():
		return errFormat
	case !intact(h.Version, line.Checksum, h.checksum):
		return errDamaged
	case slices.ContainsFunc(p.all, func(t *Transaction) bool { return t.Is(h.TopicPartition(), h.ProducerID, h.StartOffset) }):
		return errors.New("the same transaction appears twice; pass each backup on its own")
	}
	p.open, p.complete = &section{source: p.source, header: h, from: l.Start + l.Length, least: h.StartOffset}, false
	t := &Transaction{Header: h}
	if p.digests != nil {
		p.digests[t] = &digester{}
	} else {
		t.Records, t.Reread = p.open.records, p.open.reread
	}
	p.all = append(p.all, t)
	return nil
}

// decode returns the record in a line.
func (s *section) decode(l textLine) (Record, error) {
	var r recordLine
	r.Offset, r.Line = -1, l.Line
	if s.header.Version == 1 {
		r.Outcome = s.header.Outcome
	}
	switch {
	case json.Unmarshal(l.text, &r) != nil || r.Type != "record" || !valid(r.Outcome):
		return Record{}, errFormat
	case !intact(s.header.Version, r.Checksum, r.checksum):
		return Record{}, errDamaged
	}
	return r.Record, nil
}

func (s *section) records(yield func(Record, error) bool) {
	count := 0
	for l, err := range lines(s.source, s.from, s.to, func() int64 { return maxRecordLine }) {
		if err == nil && l.blank() {
			continue
		}
		r, invalid := s.decode(l)
		if invalid != nil {
			yield(Record{}, cmp.Or(err, errModified))
			return
		}
		count++
		if !yield(r, nil) {
			return
		}
	}
	if count != s.count {
		yield(Record{}, errModified)
	}
}

func (s *section) reread(at Line) (Record, error) {
	l := textLine{at, make([]byte, at.Length)}
	if _, err := s.source.ReadAt(l.text, at.Start); err != nil {
		return Record{}, fmt.Errorf("read the backup: %w", err)
	}
	r, err := s.decode(l)
	if err != nil {
		return Record{}, errModified
	}
	return r, nil
}

func valid(o lag.Outcome) bool {
	return o == lag.OutcomeCommitted || o == lag.OutcomeAborted || o == lag.OutcomeUnknown
}
