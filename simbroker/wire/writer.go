package wire

import (
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
)

const (
	// maxUnanswered is how many requests of a connection are read ahead of the
	// responses that the client has consumed. It stands in for the socket buffer
	// in Kafka, which reads a request only after responding to the previous one.
	maxUnanswered = 32
	// flushSize is the number of response bytes to collect for one write.
	flushSize = 64 << 10
	// keptBuffer is the size of the largest write buffer that is reused.
	keptBuffer = 4 << 20
	// maxUnsent is the number of unread response bytes at which a client's
	// requests are no longer handled. One response may exceed it.
	maxUnsent = 1 << 20
)

// writer encodes and writes a connection's responses on its own goroutine, so
// that a client that does not read blocks only itself.
type writer struct {
	socket    net.Conn
	slots     chan struct{} // one per request that is read and has no response yet
	responses chan received // large enough that events never block
	unsent    atomic.Int64  // approximate size of the queued responses
	taken     atomic.Int64  // bytes that the client has read
	closed    chan struct{} // with the connection
	loop      *clock.Loop
	// relieved is called when blocked requests can proceed.
	relieved func()
}

// received is one item for the writer: a response, raw SASL bytes, the end of the
// connection, or an empty item that frees the slot of a request without a
// response.
type received struct {
	correlationID int32
	response      kmsg.Response
	bare          []byte // with its length in front
	size          int64  // about how many bytes the response takes
	shape         Shape
	last          bool
}

// put queues an item for writing.
func (w *writer) put(a received) {
	w.unsent.Add(a.size)
	w.responses <- a
}

// crowded reports whether the unsent responses are large enough to block the
// client's requests.
func (w *writer) crowded() bool { return w.unsent.Load() >= maxUnsent }

// write writes responses until the last one, or until the connection closes.
func (w *writer) write() {
	var buffer []byte
	for {
		select {
		case a := <-w.responses:
			if a.shape != (Shape{}) {
				if !w.sendShaped(a) {
					return
				}
				continue
			}
			var last bool
			var size int64
			buffer, size, last = w.collect(buffer[:0], a)
			if !w.send(buffer) || last {
				return
			}
			w.sent(size)
			if cap(buffer) > keptBuffer {
				buffer = nil
			}
		case <-w.closed:
			return
		}
	}
}

// collect encodes a response and any that are queued after it. It also returns
// the size that was counted for them.
func (w *writer) collect(buffer []byte, a received) (encoded []byte, size int64, last bool) {
	for {
		if a.last {
			return buffer, size, true
		}
		size += a.size
		buffer = append(buffer, a.bare...)
		if a.response != nil {
			extended := appendResponse(slices.Grow(buffer, int(a.size)), a.correlationID, a.response)
			if extended == nil {
				return buffer, size, true
			}
			buffer = extended
		}
		<-w.slots
		if len(buffer) >= flushSize {
			return buffer, size, false
		}
		select {
		case a = <-w.responses:
			if a.shape != (Shape{}) { // written separately
				if !w.send(buffer) || !w.sendShaped(a) {
					return nil, size, true
				}
				return buffer[:0], size, false
			}
		default:
			return buffer, size, false
		}
	}
}

// sendShaped writes a single response according to its Shape and reports
// whether the connection stays open.
func (w *writer) sendShaped(a received) bool {
	rest := appendResponse(nil, a.correlationID, a.response)
	<-w.slots
	defer w.sent(a.size)
	if a.shape.Cut || rest == nil {
		w.send(rest[:min(a.shape.Bytes, len(rest))])
		return false
	}
	for {
		n := min(a.shape.Bytes, len(rest))
		if !w.send(rest[:n]) {
			return false
		}
		rest = rest[n:]
		if len(rest) == 0 {
			return true
		}
		if !w.wait(a.shape.Every) {
			return false
		}
	}
}

// wait holds the writer up for a while on the cluster's clock, and reports whether
// the connection is still there.
func (w *writer) wait(d time.Duration) bool {
	over := make(chan struct{})
	w.loop.Post(func() { w.loop.After(d, func() { close(over) }) })
	select {
	case <-over:
		return true
	case <-w.closed:
		return false
	}
}

// sent accounts for written bytes and resumes blocked requests.
func (w *writer) sent(size int64) {
	if left := w.unsent.Add(-size); left < maxUnsent && left+size >= maxUnsent {
		w.relieved()
	}
}

// roomFor estimates the size of the responses that can be large.
func roomFor(resp kmsg.Response) int {
	size := 512
	switch resp := resp.(type) {
	case *kmsg.FetchResponse:
		for i := range resp.Topics {
			for j := range resp.Topics[i].Partitions {
				size += 128 + len(resp.Topics[i].Partitions[j].RecordBatches)
			}
		}
	case *kmsg.ShareFetchResponse:
		for i := range resp.Topics {
			for j := range resp.Topics[i].Partitions {
				size += 128 + len(resp.Topics[i].Partitions[j].Records)
			}
		}
	}
	return size
}

func (w *writer) send(buffer []byte) bool {
	if len(buffer) == 0 {
		return true
	}
	n, err := w.socket.Write(buffer)
	w.taken.Add(int64(n))
	return err == nil
}
