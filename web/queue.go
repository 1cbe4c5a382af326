package web

import (
	"bytes"
	"compress/flate"
	"errors"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/lso-exporter/lso-exporter/web/api"
)

const (
	// maxWait is how long a request waits for its turn. It ends before the timeout of "diagnose --exporter".
	maxWait = 20 * time.Second
	// maxUnsent limits the memory of the responses that clients are still reading. It is an eighth of
	// a sidecar's 128 MiB, and counts compressed bytes.
	maxUnsent = 16 << 20
	// sendingCost is the memory of a decompressor and its copy buffer.
	sendingCost = 80 << 10
)

// All clusters share the queues, as they share the heap. The status page has its own, so that it
// stays usable while programs ask for reports.
var reportQueue, pageQueue = newQueue(), newQueue()

// A queue bounds the memory of the responses that grow with an incident.
//
// It renders one response at a time, and into compressed memory rather than to the client. A slow
// client therefore holds up nobody, and keeps neither a report nor its encoding alive.
type queue struct {
	turn   chan struct{}
	unsent atomic.Int64 // bytes
}

func newQueue() *queue { return &queue{turn: make(chan struct{}, 1)} }

// serve sends the response of a handler, or the status 503. The handler must not wait for Kafka.
func (q *queue) serve(w http.ResponseWriter, r *http.Request, handler http.HandlerFunc) {
	response, err := q.render(w.Header(), r, handler)
	if err != nil {
		w.Header().Set("Retry-After", "2")
		api.Fail(w, http.StatusServiceUnavailable, err)
		return
	}
	defer q.unsent.Add(-response.cost())
	w.Header().Set("Content-Length", strconv.Itoa(response.size))
	w.WriteHeader(response.status)
	_, _ = io.Copy(w, flate.NewReader(bytes.NewReader(response.body))) // fails only if the client has gone
}

// render runs a handler in its turn, and counts its response as unsent.
func (q *queue) render(header http.Header, r *http.Request, handler http.HandlerFunc) (compressed, error) {
	select {
	case q.turn <- struct{}{}:
		defer func() { <-q.turn }()
	case <-time.After(maxWait):
		return compressed{}, errors.New("the exporter is busy with other requests: try again")
	case <-r.Context().Done():
		return compressed{}, r.Context().Err()
	}
	response := record(header, r, handler)
	if unsent := q.unsent.Load(); unsent > 0 && unsent+response.cost() > maxUnsent {
		return compressed{}, errors.New("the exporter is busy with clients that read slowly: try again, or ask for one group or topic")
	}
	q.unsent.Add(response.cost())
	return response, nil
}

// compressed is a rendered response.
type compressed struct {
	status int
	body   []byte
	size   int // before compression
}

// cost returns the bytes that it takes to send the response.
func (c compressed) cost() int64 { return int64(cap(c.body) + sendingCost) }

// record returns the response of a handler, which sets its headers in header.
func record(header http.Header, r *http.Request, handler http.HandlerFunc) compressed {
	var body bytes.Buffer
	compressor, _ := flate.NewWriter(&body, flate.BestSpeed) // the level is valid
	w := recorder{header: header, status: http.StatusOK, body: compressor}
	handler(&w, r)
	_ = compressor.Close() // a buffer does not fail
	return compressed{w.status, bytes.Clone(body.Bytes()), w.size}
}

// recorder implements http.ResponseWriter.
type recorder struct {
	header http.Header
	status int
	body   io.Writer
	size   int
}

func (w *recorder) Header() http.Header    { return w.header }
func (w *recorder) WriteHeader(status int) { w.status = status }

func (w *recorder) Write(b []byte) (int, error) {
	w.size += len(b)
	return w.body.Write(b)
}
