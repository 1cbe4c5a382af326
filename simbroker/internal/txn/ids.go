package txn

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// idRetryBackoff is the backoff after a failed block request.
const idRetryBackoff = 50 * time.Millisecond

// producerIDs allocates producer IDs from this broker's blocks. It requests the
// next block when 90% of the current one is used, or when a producer finds none
// left. That producer must retry.
type producerIDs struct {
	clk      clock.Clock
	ids      IDs
	current  block
	next     block
	inFlight bool
	notUntil time.Time
}

// block is the IDs from next up to end, of which those from prefetch on are the
// last tenth.
type block struct {
	next, end, prefetch kafka.ProducerID
}

// generate returns a producer ID that is unique in the cluster, or
// COORDINATOR_LOAD_IN_PROGRESS while the broker waits for a block (rule G0).
func (p *producerIDs) generate() (kafka.ProducerID, error) {
	if p.current.next == p.current.end {
		p.current, p.next = p.next, block{}
	}
	if p.current.next == p.current.end {
		p.request()
		return kafka.NoProducerID, kafka.ErrCoordinatorLoadInProgress
	}
	id := p.current.next
	p.current.next++
	if id >= p.current.prefetch {
		p.request()
	}
	return id, nil
}

func (p *producerIDs) request() {
	if p.inFlight || p.next.next != p.next.end || p.clk.Now().Before(p.notUntil) {
		return
	}
	p.inFlight = true
	p.ids.Block(func(first kafka.ProducerID, length int64, err error) {
		p.inFlight = false
		if err != nil {
			p.notUntil = p.clk.Now().Add(idRetryBackoff)
			return
		}
		p.next = block{
			next:     first,
			end:      first + kafka.ProducerID(length),
			prefetch: first + kafka.ProducerID(length*9/10),
		}
	})
}
