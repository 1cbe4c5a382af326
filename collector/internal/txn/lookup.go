// Package txn finds the transactions that block stalled partitions, counts
// transactional IDs, and finds the partitions of a scope of transactional IDs.
package txn

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Options configures a Reader.
type Options struct {
	// LookUpAfter is how long an LSO must stay unchanged before it is looked up.
	LookUpAfter time.Duration
	// ExternalAuthorization reports that the ACLs do not show which IDs are hidden.
	ExternalAuthorization bool
}

// Wanted selects the partitions that need more than the usual lookup.
type Wanted struct {
	// Producers selects the partitions whose producers are described in every sweep.
	Producers func(topic string, partition int32) bool
	// AtOnce selects the partitions that are looked up before they have stalled.
	AtOnce func(topic string, partition int32) bool
}

// A Reader looks up blockers.
type Reader struct {
	options     Options
	stalls      stalls
	scanPeriods scanPeriods
	denied      bool // the last coverage proof was denied an ID
}

// NewReader returns a reader.
func NewReader(options Options) *Reader {
	none := stalls{leadersSeen: make(map[lag.BrokerID]bool)}
	return &Reader{options: options, stalls: none, scanPeriods: make(scanPeriods)}
}

// Lookup sets the Lookup of each stalled partition in topo and returns what the
// coordinators know, or nil if none was asked. Each step ends on all brokers before
// the next begins. In any other order, a transaction that ends meanwhile would seem
// to hang.
//
//	DescribeProducers     on the leaders, unless a partition's holder is known
//	ListTransactions      on all brokers, for the blocking producers; for all ongoing
//	                      transactions if a leader refuses to name its producers
//	DescribeTransactions  on the brokers that listed one
//	ListOffsets           on the leaders, for the LSO again
func (r *Reader) Lookup(ctx context.Context, round *broker.Round, topo *topology.Topology, wanted Wanted) *lag.Transactions {
	c := round.Caller(broker.Lookup, broker.Transactions)
	stalled := leaders{c, topo, r.stalls.update(topo, r.options.LookUpAfter, wanted.AtOnce, round.Pool.Slow)}
	stalled.describeProducers(ctx, wanted.Producers)
	producers, allOngoing := stalled.wantedProducers(), stalled.refused()
	if len(producers) == 0 && !allOngoing {
		stalled.readAgain(ctx, nil)
		return nil
	}
	coverage := newCoverage(c, topo)
	found := listTransactions(ctx, coverage, producers, allOngoing)
	result := &lag.Transactions{Found: found, Uncovered: coverage.unlistedReason()}
	ids := make(map[int32][]string)
	for _, t := range found {
		ids[int32(t.Coordinator)] = append(ids[int32(t.Coordinator)], t.ID)
		delete(producers, t.Producer)
	}
	// A blocker that no coordinator listed is ownerless only if the listing was complete. Proving
	// that takes more requests, so it is done only then.
	hasUnlistedBlocker := slices.Contains(slices.Collect(maps.Values(producers)), true)
	if hasUnlistedBlocker {
		r.addProbes(ctx, coverage, ids)
		for id := range ids {
			round.Expect(id, lag.APILastStableAgain) // it checks the coordinator's epochs
		}
		describeTransactions(ctx, coverage, ids, found)
		stalled.readAgain(ctx, coverage)
		coverage.conclude(result)
		r.denied = coverage.denied
		if r.denied {
			reportIDsDenied(c)
		}
	} else {
		describeTransactions(ctx, coverage, ids, found)
		stalled.readAgain(ctx, nil)
	}
	r.scanPeriods.fill(ctx, c, found)
	return result
}

// addProbes adds the IDs whose descriptions show whether the listing was complete.
func (r *Reader) addProbes(ctx context.Context, coverage *coverage, ids map[int32][]string) {
	var patterns []string
	switch {
	case len(coverage.partitions) == 0:
		return
	case r.options.ExternalAuthorization:
		coverage.aclsUnknown = lag.ReasonAPIMissing
	default:
		patterns, coverage.aclsUnknown = aclProbes(ctx, coverage.caller)
	}
	coverage.denied = r.denied && idsDenied(ctx, coverage.caller)
	if !coverage.denied {
		coverage.addProbes(ids, kafka.UnusedID, patterns)
	}
}

func compareTransactions(a, b lag.Transaction) int {
	return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Coordinator, b.Coordinator))
}

// listTransactions returns the sorted transactions of the blockers, and the decided
// ones of the other producers. A producer maps to true if it is a blocker.
// allOngoing adds every ongoing transaction.
func listTransactions(ctx context.Context, coverage *coverage, producers map[lag.ProducerID]bool, allOngoing bool) (found []lag.Transaction) {
	coverage.list(ctx, listRequests(producers, allOngoing), func(coordinator int32, s kmsg.ListTransactionsResponseTransactionState) {
		blocker, wanted := producers[lag.ProducerID(s.ProducerID)]
		state := lag.TransactionState(s.TransactionState)
		if blocker || (wanted && state.Preparing()) || (allOngoing && state == lag.Ongoing) {
			found = append(found, lag.Transaction{ID: s.TransactionalID, Producer: lag.ProducerID(s.ProducerID), Coordinator: lag.BrokerID(coordinator)})
		}
	})
	slices.SortStableFunc(found, compareTransactions)
	found = slices.CompactFunc(found, func(a, b lag.Transaction) bool { return compareTransactions(a, b) == 0 })
	markDisplaced(found, coverage)
	return found
}

// listRequests returns the ListTransactions requests that each broker gets.
func listRequests(producers map[lag.ProducerID]bool, allOngoing bool) []kmsg.ListTransactionsRequest {
	var ids []int64
	for _, id := range slices.Sorted(maps.Keys(producers)) {
		ids = append(ids, int64(id))
	}
	var requests []kmsg.ListTransactionsRequest
	for part := range slices.Chunk(ids, maxIDs) {
		req := kmsg.NewListTransactionsRequest()
		req.ProducerIDFilters = part
		requests = append(requests, req)
	}
	if allOngoing {
		req := kmsg.NewListTransactionsRequest()
		req.StateFilters = []string{string(lag.Ongoing)}
		requests = append(requests, req)
	}
	return requests
}

// markDisplaced flags the transactions whose broker may no longer be their coordinator. A former
// coordinator returns stale state without an error. found must be sorted by ID.
func markDisplaced(found []lag.Transaction, coverage *coverage) {
	coordinators := coverage.topo.TransactionState
	for i, t := range found {
		if len(coordinators) > 0 {
			found[i].Displaced = coordinators.Excludes(int32(t.Coordinator), t.ID)
			continue
		}
		// The leaders of __transaction_state are unknown. The current coordinator may be any other
		// broker that listed this ID, or whose listing is missing.
		found[i].Displaced = listedTwice(found, i) || len(coverage.unlisted) > 0
	}
}

// listedTwice reports whether another broker also listed the ID of sorted[i].
func listedTwice(sorted []lag.Transaction, i int) bool {
	sameAsPrevious := i > 0 && sorted[i-1].ID == sorted[i].ID
	sameAsNext := i+1 < len(sorted) && sorted[i+1].ID == sorted[i].ID
	return sameAsPrevious || sameAsNext
}

// describeTransactions describes ids and completes the transactions in found.
func describeTransactions(ctx context.Context, coverage *coverage, ids map[int32][]string, found []lag.Transaction) {
	coverage.describe(ctx, ids, func(coordinator int32, s kmsg.DescribeTransactionsResponseTransactionState) {
		i, ok := slices.BinarySearchFunc(found, lag.Transaction{ID: s.TransactionalID, Coordinator: lag.BrokerID(coordinator)}, compareTransactions)
		switch {
		case !ok: // a probe
		case s.ErrorCode == kerr.TransactionalIDNotFound.Code: // it expired after the listing
			found[i].Undescribed = lag.ReasonNotYetConfirmed
		case s.ErrorCode != 0:
			found[i].Undescribed = codeReason(s.ErrorCode)
			coverage.caller.ReportCode(lag.BrokerResource(coordinator), lag.APIDescribeTransactions, s.ErrorCode)
		default:
			setDescription(&found[i], s)
		}
	})
	for i, t := range found {
		found[i].Undescribed = cmp.Or(t.Undescribed, coverage.silent[int32(t.Coordinator)], lag.ReasonBudget)
	}
}

func setDescription(t *lag.Transaction, s kmsg.DescribeTransactionsResponseTransactionState) {
	t.Undescribed, t.State, t.Described = lag.ReasonNone, lag.TransactionState(s.State), lag.ProducerID(s.ProducerID)
	t.Epoch, t.Timeout = lag.ProducerEpoch(s.ProducerEpoch), time.Duration(s.TimeoutMillis)*time.Millisecond
	if s.StartTimestamp >= 0 {
		t.Start = lag.Known(time.UnixMilli(s.StartTimestamp))
	}
	t.Topics = make([]lag.TopicPartitions, len(s.Topics))
	for i, topic := range s.Topics {
		t.Topics[i] = lag.TopicPartitions{Topic: topic.Topic, Partitions: topic.Partitions}
	}
}
