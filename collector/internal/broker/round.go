package broker

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Round is one sweep or audit: its deadline, request budget and errors.
type Round struct {
	Pool   *Pool
	Errors *Errors
	// Number counts the pool's rounds from 1.
	Number int

	lifetime context.Context // of requests, which may outlive the round
	opened   time.Time
	spent    atomic.Int64 // budgeted requests

	// Set between phases.
	clusterID string
	brokers   []int32

	// Guarded by Pool.mu.
	contacts  map[int32]*contact
	responded bool // any broker has returned Metadata

	// The round's clock and its patience with slow brokers. Guarded by Pool.mu.
	began        time.Time     // when both started
	excused      time.Duration // how long the round has waited for slow brokers
	excusedUntil time.Time     // the end of the last such wait
	gaveUp       bool          // a slow broker needed more patience
}

// contact is what happened with one broker in one round.
type contact struct {
	check     sync.Once    // the liveness check before its first request
	overtaken time.Time    // when it was sent a Metadata request that lost a race
	responded bool         // to anything but Metadata
	down      lag.MissKind // why it is sent nothing more
	newlyDown bool
	skipped   map[lag.API]lag.MissKind // APIs that are not sent again
	outOfTime []Collector              // see firstOutOfTime
	outcomes  map[need]outcome
}

// Begin starts a round. Its requests are canceled when ctx is done.
func (p *Pool) Begin(ctx context.Context) *Round {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range p.brokers {
		for _, a := range h.apis {
			if a.replied > a.failed {
				a.backoff = Backoff{}
			}
		}
	}
	p.rounds++
	return &Round{Pool: p, Errors: newErrors(), Number: p.rounds, lifetime: ctx, opened: time.Now(), began: time.Now(), contacts: make(map[int32]*contact)}
}

// End records the duration of the round for Pool.Interval. If a slow broker needed more
// patience, the round counts with all of it. The next round then gets all of it, and two turns stay
// within the three intervals that package lag counts as observed.
func (r *Round) End() {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	took := time.Since(r.opened)
	if r.gaveUp {
		took = max(took, r.Pool.fullPatience())
	}
	r.Pool.duration.observe(took)
	r.requeue()
	r.Pool.gaveUp = r.gaveUp
}

// Now returns the time on the clock of samples.
func (r *Round) Now() time.Time { return r.Pool.options.Now() }

// SetCluster sets the cluster ID that responses must match and the brokers that
// requests may go to. The pool forgets all other brokers.
func (r *Round) SetCluster(cluster lag.Cluster) {
	r.clusterID, r.brokers = cluster.ID, nil
	for _, b := range cluster.Brokers {
		r.brokers = append(r.brokers, int32(b.ID))
	}
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	maps.DeleteFunc(r.Pool.brokers, func(id int32, _ *health) bool { return id >= 0 && !slices.Contains(r.brokers, id) })
}

// ForgetCluster accepts any cluster and discards the failures of the round so far.
func (r *Round) ForgetCluster() {
	r.SetCluster(lag.Cluster{})
	r.Errors = newErrors()
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	clear(r.contacts)
}

// Brokers returns the IDs of the cluster's brokers in ascending order.
func (r *Round) Brokers() []int32 { return r.brokers }

// Usable reports whether a broker is part of the cluster and not down.
func (r *Round) Usable(id int32) bool { return slices.Contains(r.brokers, id) && r.Down(id) == "" }

// Any returns a broker for a request that every broker can serve: the preferred one
// if it is healthy, otherwise the first that is, and otherwise a slow one.
func (r *Round) Any(preferred ...int32) int32 {
	fallback := r.brokers[0]
	for _, id := range slices.Concat(preferred, r.brokers) {
		switch {
		case !r.Usable(id) || r.Pool.Suspended(id):
		case r.Pool.Slow(id):
			fallback = id
		default:
			return id
		}
	}
	return fallback
}

// Down returns why a broker is sent nothing more in this round, or "".
func (r *Round) Down(id int32) lag.MissKind {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	return r.contact(id).down
}

// NewlyDown reports whether a broker is down that was not suspended before.
func (r *Round) NewlyDown(id int32) bool {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	return r.contact(id).newlyDown
}

// Responded reports whether a broker has answered anything but Metadata in this round.
func (r *Round) Responded(id int32) bool {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	return r.contact(id).responded
}

// markDown suspends a broker and counts it as one error. Seeds are never suspended,
// because there may be no other broker to try.
func (r *Round) markDown(id int32, err error) {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	if c, h := r.contact(id), r.Pool.health(id); c.down == "" {
		c.down, c.newlyDown, h.suspended = kafka.KindOfError(err), !h.suspended, id >= 0
		if c.down != lag.MissSuspended {
			h.cause = err
		}
		r.Errors.Add(lag.Miss{Kind: c.down, Resource: lag.BrokerResource(id), Detail: err.Error(), Rejected: kafka.Rejected(err)})
	}
}

// Reject sends a broker nothing more in this round, because its address leads to
// another broker. What it has listed so far is incomplete.
func (r *Round) Reject(id, reached int32) {
	r.markDown(id, kafka.Errorf(lag.MissWrongBroker,
		"%s reaches broker %d; give each broker its own route in advertised.listeners, the proxy or kafka.address_map", cmp.Or(r.Pool.Address(id), "its address"), reached))
	r.Errors.Fail(Offsets, Groups, Transactions)
}

// contact returns a broker's state in this round. The caller holds Pool.mu.
func (r *Round) contact(id int32) *contact {
	if r.contacts[id] == nil {
		r.contacts[id] = &contact{skipped: make(map[lag.API]lag.MissKind), outcomes: make(map[need]outcome)}
	}
	return r.contacts[id]
}

// Budget returns how many of the round's 2 + 8 B base requests are left. It may postpone work
// but never refuses a request, because a cluster can use it up in every round.
func (r *Round) Budget() int { return 2 + 8*len(r.brokers) - int(r.spent.Load()) }

// Unhurried reports whether the round has used less than half of its configured
// time. Work that can continue in the next round stops when it has used more.
func (r *Round) Unhurried() bool {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	return r.used() < r.Pool.options.RoundTimeout.Base/2
}

// Each calls f for every element in parallel, or in order if the pool is serial, and
// returns the results. Every request has a time limit, so it waits for all calls.
func Each[E, T any](r *Round, elements []E, f func(E) T) []T {
	results := make([]T, len(elements))
	var calls sync.WaitGroup
	for i, e := range elements {
		if r.Pool.options.Serial {
			results[i] = f(e)
		} else {
			calls.Go(func() { results[i] = f(e) })
		}
	}
	calls.Wait()
	return results
}

// IDs returns the keys of a map by broker in ascending order.
func IDs[T any](byBroker map[int32]T) []int32 { return slices.Sorted(maps.Keys(byBroker)) }
