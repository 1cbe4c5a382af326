package backup

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/lso-exporter/lso-exporter/lag"
)

// ErrIncomplete marks a file that ends early or lacks records.
var ErrIncomplete = errors.New("the backup is incomplete")

// Load reads a whole backup into memory.
func Load(path string) ([]*Transaction, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	all, err := Read(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return all, nil
}

// Read parses and validates a backup. Its errors quote no content.
func Read(r io.Reader) ([]*Transaction, error) {
	lines := bufio.NewReader(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
	var p parser
	for number := 1; ; number++ {
		line, err := lines.ReadBytes('\n')
		if err != nil && err != io.EOF {
			return nil, err
		}
		if len(bytes.TrimSpace(line)) > 0 {
			if problem := p.parse(line); problem != nil && (err == nil || len(p.all) == 0 || json.Valid(line)) {
				return nil, fmt.Errorf("line %d: %w", number, problem)
			} else if problem != nil {
				p.complete = false // the last line is cut off
			}
		}
		if err == io.EOF {
			break
		}
	}
	if !p.complete {
		return nil, fmt.Errorf("%w: its last line is missing; use a complete copy", ErrIncomplete)
	}
	return p.all, nil
}

type parser struct {
	all      []*Transaction
	open     *Transaction // it has no trailer yet
	complete bool
}

var errFormat = errors.New("not a valid line of a backup; pass a file that repair --backup wrote")

func (p *parser) parse(line []byte) error {
	var t trailerLine
	if json.Unmarshal(line, &t) != nil {
		return errFormat
	}
	switch {
	case t.Type == "header" && p.open != nil:
		return fmt.Errorf("%w: the previous transaction has no end line", ErrIncomplete)
	case t.Type == "header":
		return p.parseHeader(line)
	case p.open == nil:
	case t.Type == "record":
		return p.parseRecord(line)
	case t.Type == "end" && t.Records != len(p.open.Records):
		return fmt.Errorf("%w: the transaction has %d of %d records", ErrIncomplete, len(p.open.Records), t.Records)
	case t.Type == "end":
		p.open, p.complete = nil, !t.More
		return nil
	}
	return errFormat
}

func (p *parser) parseHeader(line []byte) error {
	h := Header{Partition: -1, ProducerID: -1, StartOffset: -1}
	err := json.Unmarshal(line, &h)
	switch {
	case h.Version > Version:
		return fmt.Errorf("the backup has version %d; use a newer lso-exporter", h.Version)
	case err != nil || h.Version < 1 || h.Topic == "" || h.Partition < 0 || h.ProducerID < 0 || h.StartOffset < 0 || !valid(h.Outcome):
		return errFormat
	case slices.ContainsFunc(p.all, func(t *Transaction) bool {
		return t.TopicPartition() == h.TopicPartition() && t.ProducerID == h.ProducerID && t.StartOffset == h.StartOffset
	}):
		return errors.New("the same transaction appears twice; pass each backup on its own")
	}
	p.open, p.complete = &Transaction{Header: h}, false
	p.all = append(p.all, p.open)
	return nil
}

func (p *parser) parseRecord(line []byte) error {
	var r Record
	r.Offset = -1
	if p.open.Version == 1 {
		r.Outcome = p.open.Outcome
	}
	least := p.open.StartOffset
	if n := len(p.open.Records); n > 0 {
		least = p.open.Records[n-1].Offset + 1
	}
	if json.Unmarshal(line, &r) != nil || !valid(r.Outcome) || r.Offset < least {
		return errFormat
	}
	p.open.Records = append(p.open.Records, r)
	return nil
}

func valid(o lag.Outcome) bool {
	return o == lag.OutcomeCommitted || o == lag.OutcomeAborted || o == lag.OutcomeUnknown
}
