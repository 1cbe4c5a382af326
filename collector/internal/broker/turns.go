package broker

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file decides which requests a slow broker gets, if a round has no time for all.
//
// A broker that takes 5 s gets four requests in a round, and an alert often needs several responses of one
// sweep. So the rounds take turns, and each turn puts the requests of one subject first. A request is sent
// only if the time that is left also suffices for those that outrank it and are still to come.

// A tier holds requests of equal rank. The one that has waited longest comes first.
type tier []lag.API

// The requests for each subject, in the order of their rank. The LSO outranks the HWM, which is sent before it
// and is of little use alone.
var (
	forPartitions = []tier{{lag.APILastStable}, {lag.APIHighWatermark}}
	forCommits    = []tier{{lag.APIOffsetFetch}}
	forMembers    = []tier{{
		lag.APIDescribeGroups, lag.APIConsumerGroupDescribe, lag.APIStreamsGroupDescribe, lag.APIShareGroupDescribe, lag.APIDescribeShareGroupOffsets,
	}}
	// forRecords shows that a stopped group has a record to read, and needs the committed offset of its sweep.
	forRecords = []tier{{lag.APIFetch}}
	// forStalls finds the producers that block the slow broker's own partitions, and needs the offsets of its sweep.
	// forCoordinators finds the transactions of all blocking producers, and does not.
	forStalls       = []tier{{lag.APIDescribeProducers}}
	forCoordinators = []tier{{lag.APIListTransactions}, {lag.APIDescribeTransactions}, {lag.APILastStableAgain}}
	forLog          = []tier{{lag.APITransactionLogEnds}, {lag.APITransactionLog}}
	// forDeletions is needed only once in a cycle, because package offsets recalls the log start offsets.
	forDeletions = []tier{{lag.APILogStart}}
	forNewGroups = []tier{{lag.APIListGroups}}
	forAges      = []tier{{lag.APITimestamps}}
)

// A turn ranks the requests of a round. Those that it does not list form its last tier.
type turn struct {
	// own are the requests for which the turn exists. If one of them is dropped, no other turn has more time for it.
	own []tier
	// next get the time that is left.
	next []tier
}

var (
	calmTurn       = &turn{own: forPartitions}
	conclusiveTurn = &turn{own: slices.Concat(forPartitions, forDeletions, []tier{{lag.APILogEnd}}, forCommits, forMembers, forRecords)}
)

// A cycle of turns takes four minutes at the default interval. Its last turn is for the details.
type cycle [lag.SlowCycle]*turn

// newCycle returns the turns of a pool. Package lag counts the time between two readings of an offset only up to
// three intervals, so every second turn has the partitions and the committed offsets.
func newCycle(options Options) cycle {
	var forScope []tier
	if options.GroupsSelect {
		forScope = forCommits
	}
	members := &turn{
		own:  slices.Concat(forPartitions, forCommits, forMembers),
		next: slices.Concat(forCoordinators, forRecords, forLog, forDeletions),
	}
	records := &turn{
		own:  slices.Concat(forPartitions, forCommits, forRecords),
		next: slices.Concat(forMembers, forCoordinators, forLog, forDeletions),
	}
	coordinators := &turn{own: slices.Concat(forScope, forLog, forCoordinators), next: slices.Concat(forPartitions, forCommits, forMembers)}
	stalls := &turn{own: slices.Concat(forPartitions, forScope, forStalls), next: slices.Concat(forAges, forCoordinators, forDeletions)}
	details := &turn{own: slices.Concat(forPartitions, forScope, forDeletions), next: slices.Concat(forNewGroups, forCoordinators)}
	return cycle{members, coordinators, records, stalls, members, coordinators, records, details}
}

// wantedFor is for how many rounds a request is expected again. Some follow only from a response that only
// the coordinators' turn gets.
const wantedFor = 4

// A need is one sort of request. An incidental one belongs to no subject, whatever its API.
type need struct {
	api        lag.API
	incidental bool
}

// A want is the last round in which a broker had a need, and what became of it.
type want struct {
	round   int
	outcome outcome
}

// An outcome is what became of a need on one broker in one round.
type outcome int

const (
	unasked outcome = iota
	asked
	dropped // at least once
)

func (n need) in(t tier) bool { return !n.incidental && slices.Contains(t, n.api) }

func (t *turn) lists(n need) bool { return t.tierOf(n) < len(t.own)+len(t.next) }

// tierOf returns the index of a need's tier.
func (t *turn) tierOf(n need) int {
	if i := slices.IndexFunc(t.own, n.in); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(t.next, n.in); i >= 0 {
		return len(t.own) + i
	}
	return len(t.own) + len(t.next)
}

// Expect makes the next rounds keep time for a request that follows from those of this round, even if a slow broker
// has no time for them now.
func (r *Round) Expect(id int32, api lag.API) {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	r.expect(id, need{api: api})
}

// SlowBrokers returns the brokers for which the round has dropped a request so far.
func (r *Round) SlowBrokers() (slow []lag.SlowBroker) {
	r.Pool.mu.Lock()
	defer r.Pool.mu.Unlock()
	for _, id := range r.brokers {
		outcomes := r.contact(id).outcomes
		if !slices.Contains(slices.Collect(maps.Values(outcomes)), dropped) {
			continue
		}
		b := lag.SlowBroker{ID: lag.BrokerID(id)}
		for _, n := range r.Pool.waiting {
			switch {
			case outcomes[n] == asked && !n.incidental:
				b.Sent = append(b.Sent, n.api)
			case outcomes[n] == dropped && slices.ContainsFunc(r.turn().own, n.in):
				b.Unfit = append(b.Unfit, n.api)
			}
		}
		slow = append(slow, b)
	}
	return slow
}

// The functions below require Pool.mu.

// turn returns the round's turn. While everything fits, time is kept only for the partitions.
func (r *Round) turn() *turn {
	switch {
	case r.Pool.options.Conclusive:
		return conclusiveTurn
	case !r.Pool.gaveUp:
		return calmTurn
	}
	return r.Pool.cycle[r.Number%lag.SlowCycle]
}

// expect makes this round and the next ones keep time for a need.
func (r *Round) expect(id int32, n need) {
	r.Pool.health(id).wanted[n] = want{r.Number, r.contact(id).outcomes[n]}
	r.Pool.waiting = slicesx.AppendNew(r.Pool.waiting, n)
}

// record notes the outcome of a need.
func (r *Round) record(id int32, n need, o outcome) {
	outcomes := r.contact(id).outcomes
	outcomes[n] = max(outcomes[n], o)
	r.expect(id, n)
}

// reserve returns the part of the patience that is kept for the needs that outrank one.
func (r *Round) reserve(n need) (total time.Duration) {
	t, waiting := r.turn(), r.Pool.waiting
	tier, position := t.tierOf(n), slices.Index(waiting, n)
	for i, other := range waiting {
		if cmp.Or(cmp.Compare(t.tierOf(other), tier), cmp.Compare(i, position)) < 0 {
			total += r.timeFor(other)
		}
	}
	return total
}

// timeFor returns how long the round will still wait for a need. Brokers get their requests in parallel. A need
// that the turn does not list counts only if it was dropped the last time, because many are occasional.
func (r *Round) timeFor(n need) (longest time.Duration) {
	listed := r.turn().lists(n)
	for id, h := range r.Pool.brokers {
		last, known := h.wanted[n]
		expected := known && r.Number-last.round <= wantedFor && (listed || last.outcome == dropped)
		if !expected || r.contact(id).outcomes[n] != unasked {
			continue
		}
		if delay := r.laterDelay(id, n.api); r.Pool.slow(id, delay) {
			longest = max(longest, delay)
		}
	}
	return longest
}

// laterDelay returns how late a broker will respond to a request that is still to come. Only one of its APIs may be
// slow, so a recent response to the same API counts. The offsets keep their time even in the first slow round.
func (r *Round) laterDelay(id int32, api lag.API) time.Duration {
	delay, a := r.Pool.health(id).delay, r.Pool.api(id, api)
	switch {
	case family(api) == lag.APIListOffsets:
		return max(delay, a.last)
	case a.lastRound > 0 && a.lastRound >= r.Number-1:
		return a.last
	}
	return delay
}

// requeue moves the needs that have had their chance behind the others. A need that nobody had in the turn of
// the details has had it too, or it would block that turn for as long as other turns have it.
func (r *Round) requeue() {
	var waits, served []need
	for _, n := range r.Pool.waiting {
		worst := unasked
		for _, c := range r.contacts {
			worst = max(worst, c.outcomes[n])
		}
		if worst == asked || worst == unasked && r.turn() == r.Pool.cycle[lag.SlowCycle-1] {
			served = append(served, n)
		} else {
			waits = append(waits, n)
		}
	}
	r.Pool.waiting = append(waits, served...)
}
