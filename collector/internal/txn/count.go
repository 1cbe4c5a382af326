package txn

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// countedStates are the states for which every application has a count, even 0.
var countedStates = []lag.TransactionState{lag.Empty, lag.Ongoing, lag.PrepareCommit, lag.PrepareAbort, lag.CompleteCommit, lag.CompleteAbort}

// hurriedEvery is how many sweeps apart IDs are counted at most while sweeps are slow.
const hurriedEvery = 3

// A Counter periodically counts transactional IDs by state and application.
type Counter struct {
	// Interval is the least time between counts. With 0, nothing is counted.
	Interval time.Duration
	// Application returns the application of an ID.
	Application func(id string) string
	// Scope, unless nil, limits the count to its IDs.
	Scope *Scope
	// ProbePrefix begins unused IDs that need the same ACL as the counted ones.
	ProbePrefix string

	last        *lag.Census
	authorized  bool // the last count was denied no ID
	scopeDenied bool
	intents     []string  // of the last count
	listed      lag.IDSet // by the last count
}

// Listed returns the IDs of the last listing. A scope lists its IDs in every sweep, so it is newer than the count.
func (n *Counter) Listed() lag.IDSet {
	if n.Scope != nil {
		return n.Scope.listed
	}
	return n.listed
}

// Intents returns the unfinished intents that the count and the scope have last listed, sorted.
func (n *Counter) Intents() []string {
	all := slices.Clone(n.intents)
	if n.Scope != nil {
		all = append(all, n.Scope.intents...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// unfinishedIntent reports whether an ID announces committed records that still need a copy.
func unfinishedIntent(s kmsg.ListTransactionsResponseTransactionState) bool {
	state := lag.TransactionState(s.TransactionState)
	return strings.HasPrefix(s.TransactionalID, lag.IntentPrefix) && state != lag.PrepareCommit && state != lag.CompleteCommit
}

// Read returns the last count, after taking a new one if it is due.
func (n *Counter) Read(ctx context.Context, round *broker.Round, topo *topology.Topology) *lag.Census {
	if n.Interval <= 0 {
		return nil
	}
	c := round.Caller(broker.Lookup, broker.Transactions).Incidental()
	now, affordable := round.Now(), round.Unhurried() || round.Number%hurriedEvery == 0
	if affordable && (n.last == nil || now.Sub(n.last.Taken) >= n.Interval) {
		n.last = &lag.Census{Taken: now}
		if n.Scope != nil || n.authorized || !idsDenied(ctx, c) {
			n.count(ctx, newCoverage(c, topo), n.last)
		}
	}
	if n.scopeDenied {
		reportIDsDenied(c)
	}
	return n.last
}

func (n *Counter) count(ctx context.Context, coverage *coverage, census *lag.Census) {
	coordinators := coverage.topo.TransactionState
	states, listedBy := make(map[string]lag.TransactionState), make(map[string]int32)
	n.intents = nil
	coverage.list(ctx, []kmsg.ListTransactionsRequest{*n.Scope.listRequest()}, func(from int32, s kmsg.ListTransactionsResponseTransactionState) {
		if unfinishedIntent(s) {
			n.intents = append(n.intents, s.TransactionalID)
		}
		// A former coordinator may still list the ID.
		if id := s.TransactionalID; n.Scope.Contains(id) && (states[id] == "" || !coordinators.Excludes(from, id)) {
			states[id], listedBy[id] = lag.TransactionState(s.TransactionState), from
		}
	})
	n.listed = lag.NewIDSet(maps.Keys(states))
	describe := make(map[int32][]string)
	for id, from := range listedBy {
		if states[id].Preparing() && len(describe[from]) < maxIDs {
			describe[from] = append(describe[from], id)
		}
	}
	coverage.addProbes(describe, n.ProbePrefix, nil)
	coverage.describe(ctx, describe, func(from int32, s kmsg.DescribeTransactionsResponseTransactionState) {
		if lag.TransactionState(s.State).Preparing() && s.ErrorCode == 0 && s.StartTimestamp >= 0 {
			census.Deciding = append(census.Deciding, lag.DecidingTransaction{ID: s.TransactionalID, Start: time.UnixMilli(s.StartTimestamp), Coordinator: lag.BrokerID(from)})
		}
	})
	slices.SortFunc(census.Deciding, func(a, b lag.DecidingTransaction) int { return strings.Compare(a.ID, b.ID) })
	n.authorized = !coverage.denied && len(coordinators) > 0
	n.scopeDenied = n.Scope != nil && coverage.denied && len(states) == 0
	// If __transaction_state is hidden, a listing from every broker is the best evidence.
	if coverage.complete() || len(coordinators) == 0 && len(coverage.unlisted) == 0 && len(states) > 0 {
		census.IDs = lag.Known(n.sum(states))
	}
}

func (n *Counter) sum(states map[string]lag.TransactionState) []lag.IDCount {
	counts := make(map[string]map[lag.TransactionState]lag.Count)
	for id := range states {
		application := n.Application(id)
		if counts[application] == nil {
			counts[application] = make(map[lag.TransactionState]lag.Count)
			for _, state := range countedStates {
				counts[application][state] = 0
			}
		}
		counts[application][states[id]]++
	}
	list := []lag.IDCount{}
	for application, byState := range counts {
		for state, count := range byState {
			list = append(list, lag.IDCount{State: state, Application: application, Count: count})
		}
	}
	slices.SortFunc(list, func(a, b lag.IDCount) int {
		return cmp.Or(cmp.Compare(a.State, b.State), strings.Compare(a.Application, b.Application))
	})
	return list
}
