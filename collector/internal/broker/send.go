package broker

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// maxParts limits the parts into which an oversized request is split.
	maxParts = 64
	// splitRounds is how many rounds a reduced request size stays in effect.
	splitRounds = 64
	// largeRequest is the number of items above which a closed connection may mean
	// that the request exceeded socket.request.max.bytes.
	largeRequest = 16

	// PipelineDepth is how many pipelined requests are in flight at once.
	PipelineDepth = 32
)

// pipelines numbers the pipelines of all pools, which may share a client.
var pipelines atomic.Uint64

// Origin describes where a response came from.
type Origin struct {
	Broker  int32
	Request kmsg.Request
	Window  *lag.Window
}

// Send sends a request to a broker and calls apply with the response. It splits an
// oversized request and calls apply for each part. It returns "" on success, and
// otherwise the kind of the failure, which it has already counted.
func Send[R kmsg.Response](ctx context.Context, c Caller, id int32, req kmsg.Request, apply func(R, Origin)) lag.MissKind {
	api := c.apiOf(req)
	if kind := c.admit(ctx, id, api); kind != "" {
		return kind
	}
	items, slice := kafka.Splittable(req)
	smallest := (items + maxParts - 1) / maxParts
	batch, reduced := max(c.batchSize(id, api, items), smallest), false
	for from := 0; from < items; {
		n := min(batch, items-from)
		if n < items {
			req = slice(from, from+n)
		}
		x := c.newExchange(id, req)
		resp, err := x.run(ctx)
		switch {
		case err == nil:
			apply(resp.(R), Origin{id, req, x.window})
			from += n
		case n > smallest && (errors.Is(err, kafka.ErrTooLarge) || errors.Is(err, kafka.ErrClosed) && n > largeRequest):
			batch, reduced = (n+1)/2, true
		default:
			if api == lag.APIDescribeProducers && kafka.KindOfError(err) == lag.MissTimeout && n > largeRequest {
				c.setBatchSize(id, api, (n+1)/2) // the size of its response has no bound
			}
			return x.fail(ctx, err)
		}
	}
	if reduced {
		c.setBatchSize(id, api, batch)
	}
	return ""
}

// Get is Send for a request that cannot be split.
func Get[R kmsg.Response](ctx context.Context, c Caller, id int32, req kmsg.Request) (resp R, failure lag.MissKind) {
	failure = Send(ctx, c, id, req, func(r R, _ Origin) { resp = r })
	return resp, failure
}

// Requests holds requests by broker.
type Requests map[int32][]kmsg.Request

// Add appends a request for a broker.
func (r Requests) Add(id int32, req kmsg.Request) { r[id] = append(r[id], req) }

// ListOffsets returns one request for each broker's query.
func ListOffsets(queries map[int32]kafka.OffsetQuery, replica int32, isolation int8) Requests {
	requests := make(Requests)
	for id, query := range queries {
		requests.Add(id, query.Request(replica, isolation))
	}
	return requests
}

// SendAll sends each broker its requests in order, up to the first failure, and all
// brokers in parallel. Calls to apply do not overlap. It returns the failures.
// Optional requests after the first are dropped unless the round is Unhurried.
func SendAll[R kmsg.Response](ctx context.Context, c Caller, requests Requests, apply func(R, Origin)) map[int32]lag.MissKind {
	var mu sync.Mutex
	locked := func(resp R, from Origin) {
		mu.Lock()
		defer mu.Unlock()
		apply(resp, from)
	}
	ids := IDs(requests)
	kinds := Each(c.Round, ids, func(id int32) lag.MissKind {
		for i, req := range requests[id] {
			if i > 0 && c.priority == Optional && !c.Unhurried() {
				break
			}
			if kind := Send(ctx, c, id, req, locked); kind != "" {
				return kind
			}
		}
		return ""
	})
	failures := make(map[int32]lag.MissKind)
	for i, kind := range kinds {
		if kind != "" {
			failures[ids[i]] = kind
		}
	}
	return failures
}

// Pipeline sends many small requests of one API on one connection and applies the
// responses in order. It stops at the first failure, and without a failure when
// three quarters of the caller's time are used. It returns how many it applied.
func Pipeline[R kmsg.Response](ctx context.Context, c Caller, id int32, requests []kmsg.Request, apply func(R, Origin)) (applied int, failure lag.MissKind) {
	c.routing.Pipeline, c.budgeted = pipelines.Add(1), false
	depth, reserve := PipelineDepth, c.timeLeft()/4
	if c.Pool.options.Serial {
		depth = 1
	}
	for part := range slices.Chunk(requests, depth) {
		if applied > 0 && c.timeLeft() <= reserve {
			break
		}
		if kind := c.admit(ctx, id, c.apiOf(part[0])); kind != "" {
			return applied, kind
		}
		exchanges := make([]*exchange, len(part))
		for i, req := range part {
			exchanges[i] = c.newExchange(id, req)
			exchanges[i].timeout += time.Duration(len(part)-1) * c.lastLatency(id) // they queue at the broker
		}
		for i, r := range Each(c.Round, exchanges, func(x *exchange) (r result) { r.resp, r.err = x.run(ctx); return r }) {
			if r.err != nil {
				return applied, exchanges[i].fail(ctx, r.err)
			}
			apply(r.resp.(R), Origin{id, part[i], exchanges[i].window})
			applied++
		}
	}
	return applied, ""
}

func (c Caller) lastLatency(id int32) time.Duration {
	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	return c.Pool.health(id).latency
}

func (c Caller) batchSize(id int32, api lag.API, items int) int {
	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	if a := c.Pool.api(id, api); c.Number < a.batchUntil {
		return a.batch
	}
	return items
}

func (c Caller) setBatchSize(id int32, api lag.API, items int) {
	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	a := c.Pool.api(id, api)
	a.batch, a.batchUntil = items, c.Number+splitRounds
}
