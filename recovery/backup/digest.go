package backup

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// blockBytes is the length of the lines that share a digest. A block is held in memory until it is
	// verified, and a backup of 1 GB has about a thousand.
	blockBytes = 1 << 20
	// maxStreamedLine limits a line that cannot be measured before it is loaded. Decoding it takes about
	// four times its length, which a default sidecar still has.
	maxStreamedLine = 16 << 20
)

// A block stands for consecutive saved records that have one outcome.
type block struct {
	first, last  int64 // offsets
	count, bytes int64 // of the lines
	outcome      lag.Outcome
	digest       [sha256.Size]byte
}

// digester turns the records of one transaction into blocks.
type digester struct {
	blocks []block
	hash   hash.Hash // of the last block
}

func (d *digester) add(r *Record) {
	if n := len(d.blocks); n == 0 || d.blocks[n-1].bytes >= blockBytes || d.blocks[n-1].outcome != r.Outcome {
		d.blocks = append(d.blocks, block{first: r.Offset, outcome: r.Outcome})
		d.hash = sha256.New()
	}
	b := &d.blocks[len(d.blocks)-1]
	b.last = r.Offset
	b.count++
	b.bytes += r.Line.Length
	r.addTo(d.hash)
	d.hash.Sum(b.digest[:0])
}

// addTo hashes everything that both Kafka and each version of a backup have of a record.
func (r *Record) addTo(h hash.Hash) {
	var buffer [binary.MaxVarintLen64]byte
	number := func(n int64) { h.Write(binary.AppendVarint(buffer[:0], n)) }
	number(r.Offset)
	number(r.TimestampMs)
	number(int64(r.ProducerEpoch))
	number(int64(len(r.Headers)))
	r.eachField(func(data []byte) {
		number(lengthOf(data))
		h.Write(data)
	})
}

// digest validates a whole backup from a stream, and keeps only digests of its records.
func digest(stream io.Reader) (*File, error) {
	p := &parser{digests: make(map[*Transaction]*digester)}
	transactions, err := p.read(streamedLines(stream, p.limit))
	if err != nil {
		return nil, err
	}
	return &File{Transactions: transactions, digests: p.digests}, nil
}

// streamedLines is like lines, for an input that can be read only once.
func streamedLines(stream io.Reader, limit func() int64) iter.Seq2[textLine, error] {
	return func(yield func(textLine, error) bool) {
		reader := bufio.NewReaderSize(stream, bufferBytes)
		var l textLine
		for {
			part, err := reader.ReadSlice('\n')
			l.text = append(l.text, part...)
			l.Length = int64(len(l.text))
			switch {
			case l.Length > limit():
				err = longLineError{limit()}
			case l.Length > maxStreamedLine:
				err = fmt.Errorf("it exceeds %d MiB, so %w", maxStreamedLine>>20, ErrNeedsFile)
			case errors.Is(err, bufio.ErrBufferFull):
				continue
			case err == io.EOF && l.Length == 0:
				return
			case err == io.EOF:
				err = nil
			}
			if !yield(l, err) || err != nil {
				return
			}
			l.text = l.text[:0]
		}
	}
}

// matches reports whether some records are exactly those of the block.
func (b *block) matches(records []Record) bool {
	h := sha256.New()
	for i := range records {
		records[i].addTo(h)
	}
	return [sha256.Size]byte(h.Sum(nil)) == b.digest
}
