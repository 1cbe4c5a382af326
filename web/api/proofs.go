package api

import (
	"fmt"
	"iter"
	"net/http"
	"strconv"
)

// Proofs returns the encoded proofs on a topic and a partition. An empty topic and a negative
// partition select all.
type Proofs func(topic string, partition int32) iter.Seq[[]byte]

// ServeHTTP serves /api/v1/proofs: one proof per line, as the option --proof reads them. It
// needs no view, because an unreachable cluster makes no proof invalid.
func (p Proofs) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if err := checkParameters(r.URL.Query(), []string{"topic", "partition"}, nil); err != nil {
		Fail(w, http.StatusBadRequest, err)
		return
	}
	q, partition := r.URL.Query(), int32(-1)
	if q.Has("partition") {
		n, err := strconv.ParseUint(q.Get("partition"), 10, 31)
		if err != nil {
			Fail(w, http.StatusBadRequest, fmt.Errorf("invalid partition %q: must be a partition number", q.Get("partition")))
			return
		}
		partition = int32(n)
	}
	w.Header().Set("Content-Type", "application/jsonl")
	if p == nil {
		return
	}
	for line := range p(q.Get("topic"), partition) {
		_, _ = w.Write(append(line, '\n')) // fails only if the client has gone
	}
}
