package commitlog

// Records is the sequence of batches that a read returns.
type Records struct {
	batches []Batch
	rest    []byte // the beginning of another batch
	size    int
}

// cut adds the first n bytes of a batch.
func (r *Records) cut(b Batch, n int) {
	if n > 0 {
		r.rest = b.Raw[:n:n]
		r.size += n
	}
}

// Size returns the number of bytes.
func (r Records) Size() int { return r.size }

// Batches returns the complete batches. The caller must not modify them.
func (r Records) Batches() []Batch { return r.batches }

// Bytes returns the concatenated batches, without copying if they are already
// contiguous. The caller must not modify the result.
func (r Records) Bytes() []byte {
	if len(r.batches) == 0 {
		return nil
	}
	if row := r.row(); row != nil {
		return row
	}
	out := make([]byte, 0, r.size)
	for _, b := range r.batches {
		out = append(out, b.Raw...)
	}
	return append(out, r.rest...)
}

// row returns the batches as one slice if they are contiguous in memory, as
// small batches in one chunk are. Otherwise it returns nil.
func (r Records) row() []byte {
	row := r.batches[0].Raw
	for _, b := range r.batches[1:] {
		row = joined(row, b.Raw)
		if row == nil {
			return nil
		}
	}
	if len(r.rest) > 0 {
		row = joined(row, r.rest)
	}
	return row[:len(row):len(row)]
}

// joined returns row extended by next if they are contiguous, or else nil.
func joined(row, next []byte) []byte {
	n := len(row)
	if cap(row) < n+len(next) || &row[:n+1][n] != &next[0] {
		return nil
	}
	return row[:n+len(next)]
}

// Sizes of the chunks that small batches are copied to.
const (
	leastChunk  = 4 << 10
	mostChunk   = 4 << 20
	ownedLength = 16 << 10 // batches of this size are not copied
)

// arena stores small batches contiguously, so that reading many needs no copy.
type arena struct{ chunk []byte }

// keep returns raw's bytes in permanent storage.
func (a *arena) keep(raw []byte) []byte {
	if len(raw) >= ownedLength {
		return raw
	}
	if cap(a.chunk)-len(a.chunk) < len(raw) {
		size := min(max(2*cap(a.chunk), leastChunk), mostChunk)
		a.chunk = make([]byte, 0, max(size, len(raw)))
	}
	n := len(a.chunk)
	a.chunk = append(a.chunk, raw...)
	return a.chunk[n:]
}
