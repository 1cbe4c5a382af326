package broker

import (
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Pool keeps what rounds learn about brokers. It runs one round at a time.
type Pool struct {
	client     kafka.Client
	options    Options
	cycle      cycle
	background sync.WaitGroup // requests that outlive their round

	// mu guards the fields below and the mutable state of the pool's rounds.
	mu       sync.Mutex
	rounds   int
	brokers  map[int32]*health
	baseline time.Duration // latency of the last Metadata response that won a race
	seeded   bool          // that response came from a seed
	setup    time.Duration // duration of the last connection setup, unless that broker was slow
	duration peak          // of rounds
	leaders  []int32       // see Round.SetLeaders
	gaveUp   bool          // the last round has dropped a request to a slow broker
	waiting  []need        // all that rounds have had, from the longest wait to the shortest

	seedChecks int     // see Round.CheckSeeds
	logins     Backoff // in seedChecks
}

// health is the state of one broker.
type health struct {
	suspended bool          // it failed and has not responded since
	cause     error         // of the suspension
	pinged    time.Time     // when it was last checked while suspended
	latency   time.Duration // of its last response
	setup     time.Duration // duration of its last connection setup

	delay      time.Duration // latency of its last response, except to an optional lookup
	lastRound  int           // in which its last response arrived; 0 for none
	unanswered time.Time     // when the first request since then was sent; zero for none

	throttledUntil time.Time
	throttledRound int // the last round with a throttled response; 0 for none

	apis   map[lag.API]*apiHealth
	wanted map[need]want
}

// apiHealth is the state of one API on one broker.
type apiHealth struct {
	latency   peak
	last      time.Duration // latency of the last response, timely or late
	lastRound int           // in which that response arrived
	optional  bool
	inFlight  int

	backoff Backoff
	failure lag.MissKind // the cause of the backoff
	failed  int          // the round of the last failure
	replied int          // the round of the last response

	batch, batchUntil int // requests have at most batch items before round batchUntil
}

// A peak follows an increase at once and a decrease by a quarter per observation.
type peak struct{ time.Duration }

func (p *peak) observe(d time.Duration) { p.Duration = max(d, p.Duration*3/4) }

// NewPool returns a pool that sends requests through client.
func NewPool(client kafka.Client, options Options) *Pool {
	return &Pool{client: client, options: options, cycle: newCycle(options), brokers: make(map[int32]*health)}
}

// Wait returns when no request is in flight. The contexts of all rounds must be done.
func (p *Pool) Wait() { p.background.Wait() }

// Seeds returns the IDs of the bootstrap brokers.
func (p *Pool) Seeds() []int32 { return p.client.Seeds() }

// Address returns a broker's host:port, or "" if the client does not provide it.
func (p *Pool) Address(id int32) string {
	if c, ok := p.client.(interface{ Address(int32) string }); ok {
		return c.Address(id)
	}
	return ""
}

// Suspended reports whether a broker failed and has not responded since.
func (p *Pool) Suspended(id int32) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.health(id).suspended
}

// health returns a broker's state. The caller holds mu.
func (p *Pool) health(id int32) *health {
	if p.brokers[id] == nil {
		p.brokers[id] = &health{apis: make(map[lag.API]*apiHealth), wanted: make(map[need]want)}
	}
	return p.brokers[id]
}

// api returns the state of an API on a broker. The caller holds mu.
func (p *Pool) api(id int32, api lag.API) *apiHealth {
	apis, name := p.health(id).apis, family(api)
	if apis[name] == nil {
		apis[name] = &apiHealth{}
	}
	return apis[name]
}

// family returns the name under which requests are counted and timed.
func family(api lag.API) lag.API {
	switch api {
	case lag.APILogStart, lag.APIHighWatermark, lag.APILastStable, lag.APILastStableAgain, lag.APILogEnd:
		return lag.APIListOffsets
	}
	return api
}
