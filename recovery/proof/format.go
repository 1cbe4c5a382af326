package proof

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Version is the format that Encode writes. Decode also reads version 1, which lists no offset commits.
const Version = 2

// Size limits. A typical proof has 1 to 20 KiB.
const (
	// MaxBytes limits one encoded proof.
	MaxBytes = 1 << 20
	// MaxTotalBytes limits the proofs of one file, directory or response.
	MaxTotalBytes = 256 << 20
	// maxInvalid is the number of invalid proofs after which a source counts as something else, such as a log.
	maxInvalid = 1000
)

// ErrTooLarge rejects a proof that exceeds MaxBytes.
var ErrTooLarge = fmt.Errorf("the proof exceeds %d MiB", MaxBytes>>20)

// ErrTruncated rejects a source that ends early.
var ErrTruncated = errors.New("it is truncated: use a complete copy")

var errTooMany = fmt.Errorf("it exceeds %d MiB: select fewer proofs", MaxTotalBytes>>20)

var errNoProofs = fmt.Errorf("it was not read beyond its first %d invalid entries: check that it is the right source", maxInvalid)

// envelope is an encoded proof. The checksum detects damage; it is no signature.
type envelope struct {
	Version  int             `json:"proof_version"`
	Checksum string          `json:"sha256"`
	Proof    json.RawMessage `json:"proof"`
}

func checksum(compact []byte) string {
	sum := sha256.Sum256(compact)
	return hex.EncodeToString(sum[:])
}

// Encode returns a proof as one line of JSON, without the newline.
func (p *Proof) Encode() ([]byte, error) {
	valid := *p
	valid.TransactionalID = strings.ToValidUTF8(p.TransactionalID, "\uFFFD") // as Decode will see it
	body, err := json.Marshal(&valid)
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(envelope{Version, checksum(body), body})
	if len(line) > MaxBytes {
		return nil, ErrTooLarge
	}
	return line, err
}

// Decode is the inverse of Encode. Whitespace, escapes and the order of keys do not matter.
func Decode(encoded []byte) (*Proof, error) {
	var e envelope
	switch {
	case len(encoded) > MaxBytes:
		return nil, ErrTooLarge
	case json.Unmarshal(encoded, &e) != nil || e.Version < 1:
		return nil, errors.New("it is no proof of lso-exporter")
	case e.Version > Version:
		return nil, fmt.Errorf("it has version %d, and this release reads up to version %d: upgrade lso-exporter", e.Version, Version)
	}
	var p Proof
	if err := json.Unmarshal(e.Proof, &p); err != nil {
		return nil, fmt.Errorf("it is invalid: %w", err)
	}
	if body, err := json.Marshal(&p); err != nil || checksum(body) != e.Checksum {
		return nil, errors.New("its checksum does not match: use an unchanged copy")
	}
	if slices.ContainsFunc(p.Epochs, func(e Epoch) bool { return !e.valid() }) {
		return nil, errors.New("it is invalid: its records or markers are out of order, or of an unknown type")
	}
	return &p, nil
}

// valid reports whether the evidence has the shape that a decision relies on.
func (e *Epoch) valid() bool {
	markers := slices.Clone(e.Recent)
	if e.Previous != nil {
		markers = append(markers, *e.Previous)
	}
	untyped := func(m Marker) bool { return m.Type != logread.Commit && m.Type != logread.Abort }
	typed := !slices.ContainsFunc(markers, untyped) && (e.Elsewhere == nil || !untyped(e.Elsewhere.Marker))
	inLogOrder := slices.IsSortedFunc(markers, func(a, b Marker) int { return cmp.Compare(a.Offset, b.Offset) }) &&
		slices.IsSortedFunc(e.History, func(a, b State) int { return cmp.Compare(a.Offset, b.Offset) })
	return len(e.Runs) > 0 && typed && inLogOrder
}

// Set is the proofs that a command was given. A nil Set is empty.
type Set struct {
	byKey map[Key][]*Proof
	// unsettled has the keys of the proofs that no directory marks as settled.
	unsettled []Key
	// settled has the results that exporters serve in place of a proof.
	settled []Settled
	// Rejected has an error for each source or proof that could not be used. Reject limits their number.
	Rejected []error
	// unreadable has each rejected source once.
	unreadable []lag.UnreadableProof
}

// Add adds a proof.
func (s *Set) Add(p *Proof) {
	if s.byKey == nil {
		s.byKey = make(map[Key][]*Proof)
	}
	s.byKey[p.Key] = append(s.byKey[p.Key], p)
	s.unsettled = append(s.unsettled, p.Key)
}

// Unsettled returns the keys of the proofs whose records may still need delivering.
func (s *Set) Unsettled() []Key {
	if s == nil {
		return nil
	}
	return s.unsettled
}

// AddEncoded adds an encoded proof, or records why it is invalid.
func (s *Set) AddEncoded(source string, encoded []byte) (valid bool) {
	p, err := Decode(encoded)
	if err != nil {
		s.Reject(source, err)
		return false
	}
	s.Add(p)
	return true
}

// Reject records why a source could not be used.
func (s *Set) Reject(source string, reason error) {
	const most = 20 // any other JSON Lines file has a reason in every line
	err := fmt.Errorf("%s: %w", quote.Printable(source), reason)
	if !slices.ContainsFunc(s.unreadable, func(u lag.UnreadableProof) bool { return u.Source == source }) {
		s.unreadable = append(s.unreadable, unreadableAt(source, reason))
	}
	if len(s.Rejected) < most && !slices.ContainsFunc(s.Rejected, func(known error) bool { return known.Error() == err.Error() }) {
		s.Rejected = append(s.Rejected, err)
	}
}

// Unreadable returns the rejected sources whose proof may still be needed.
func (s *Set) Unreadable() []lag.UnreadableProof {
	if s == nil {
		return nil
	}
	return s.unreadable
}

func unreadableAt(source string, reason error) lag.UnreadableProof {
	key := keyOf(source)
	return lag.UnreadableProof{Source: source, Reason: reason.Error(), Hang: lag.EndedHang{
		Topic: key.Topic, Partition: key.Partition, ProducerID: key.ProducerID, Start: lag.Offset(key.StartOffset),
	}}
}

// Of returns the proofs on a transaction.
func (s *Set) Of(key Key) []*Proof {
	if s == nil {
		return nil
	}
	return s.byKey[key]
}

// Read adds a sequence of encoded proofs. Damage costs only the proofs that cannot be told
// apart after it.
func (s *Set) Read(source string, r io.Reader) {
	limited := &io.LimitedReader{R: r, N: MaxTotalBytes}
	// The decoder buffers a whole value, so each gets a limit of its own.
	value := &io.LimitedReader{R: transform.NewReader(limited, unicode.BOMOverride(transform.Nop))}
	decoder := json.NewDecoder(value)
	for invalid := 0; invalid < maxInvalid; {
		value.N = 2 * MaxBytes // a proof that is only a little too large costs no other
		var encoded json.RawMessage
		err := decoder.Decode(&encoded)
		switch {
		case err == nil:
			if !s.AddEncoded(source, encoded) {
				invalid++
			}
			continue
		case limited.N == 0:
			s.Reject(source, errTooMany)
		case value.N == 0:
			s.Reject(source, ErrTooLarge)
		case errors.Is(err, io.ErrUnexpectedEOF):
			s.Reject(source, ErrTruncated)
		case err != io.EOF:
			s.Reject(source, fmt.Errorf("it is damaged after byte %d, or no proof of lso-exporter", decoder.InputOffset()))
		}
		return
	}
	s.Reject(source, errNoProofs)
}
