package txn

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxIDs limits the producer IDs or transactional IDs in one request.
const maxIDs = 10_000

// coverage lists and describes transactions, and establishes whether the listing was
// complete. ListTransactions omits two things without an error:
//
//   - IDs on a partition of __transaction_state that the broker has not loaded. So the
//     leader of each partition describes an unused ID that maps to it. "Not found"
//     proves that it has loaded the partition, and ListOffsets then proves the leader
//     epoch. It may have loaded after the listing, so a verdict needs two lookups in
//     the same epochs (lag.Transactions.Terms).
//   - IDs that the principal may not describe. The unused IDs reveal that too, together
//     with one ID for each pattern in the cluster's ACLs.
type coverage struct {
	caller broker.Caller
	topo   *topology.Topology

	unlisted    map[int32]lag.Reason // brokers whose listing failed
	silent      map[int32]lag.Reason // brokers that failed a later request
	probes      map[string]int       // unused ID → partition
	partitions  []partitionProof
	denied      bool // an ID may not be described
	aclsUnknown lag.Reason
}

// partitionProof is the evidence for one partition of __transaction_state.
type partitionProof struct {
	loaded, inEpoch bool
	failure         lag.Reason
}

func newCoverage(c broker.Caller, topo *topology.Topology) *coverage {
	return &coverage{
		caller: c, topo: topo, unlisted: make(map[int32]lag.Reason), silent: make(map[int32]lag.Reason),
		probes: make(map[string]int), partitions: make([]partitionProof, len(topo.TransactionState)), aclsUnknown: lag.ReasonNone,
	}
}

// list sends the requests to every broker, because any may just have become a coordinator.
func (c *coverage) list(ctx context.Context, templates []kmsg.ListTransactionsRequest, apply func(coordinator int32, s kmsg.ListTransactionsResponseTransactionState)) {
	requests := make(broker.Requests)
	for _, id := range c.caller.Brokers() {
		for _, req := range templates {
			requests.Add(id, &req)
		}
	}
	failures := sendAll(ctx, c.caller, requests, func(resp *kmsg.ListTransactionsResponse, from broker.Origin) {
		if resp.ErrorCode != 0 {
			c.unlisted[from.Broker] = codeReason(resp.ErrorCode)
			c.caller.ReportCode(lag.BrokerResource(from.Broker), lag.APIListTransactions, resp.ErrorCode)
			return
		}
		for _, s := range resp.TransactionStates {
			apply(from.Broker, s)
		}
	})
	for id, kind := range failures {
		c.unlisted[id] = coordinatorReason(kind)
	}
}

// addProbes adds to each coordinator's IDs an unused one per partition, and extra.
func (c *coverage) addProbes(ids map[int32][]string, prefix string, extra []string) {
	probes := make(map[int32][]string)
	for partition, id := range unusedIDs(prefix, len(c.partitions)) {
		c.probes[id] = partition
		if leader := int32(c.topo.TransactionState[partition].Leader); leader >= 0 {
			probes[leader] = append(probes[leader], id)
		}
	}
	for leader := range probes {
		ids[leader] = slices.Concat(ids[leader], probes[leader], extra)
	}
}

// describe describes IDs, given by broker.
func (c *coverage) describe(ctx context.Context, ids map[int32][]string, apply func(coordinator int32, s kmsg.DescribeTransactionsResponseTransactionState)) {
	requests := make(broker.Requests)
	for id, names := range ids {
		requests[id] = describeRequests(names)
	}
	failures := sendAll(ctx, c.caller, requests, func(resp *kmsg.DescribeTransactionsResponse, from broker.Origin) {
		for _, s := range resp.TransactionStates {
			c.applyProbe(from.Broker, s.TransactionalID, s.ErrorCode)
			apply(from.Broker, s)
		}
	})
	for id, kind := range failures {
		c.silent[id] = coordinatorReason(kind)
	}
}

func describeRequests(ids []string) (requests []kmsg.Request) {
	slices.Sort(ids)
	for part := range slices.Chunk(slices.Compact(ids), maxIDs) {
		requests = append(requests, &kmsg.DescribeTransactionsRequest{TransactionalIDs: part})
	}
	return requests
}

func (c *coverage) applyProbe(from int32, id string, code int16) {
	switch partition, isProbe := c.probes[id]; {
	case kafka.Denied(code):
		c.denied = true
	case !isProbe || int32(c.topo.TransactionState[partition].Leader) != from:
	case code == 0 || code == kerr.TransactionalIDNotFound.Code:
		c.partitions[partition].loaded = true
	default:
		c.partitions[partition].failure = codeReason(code)
		if coordinator := lag.BrokerResource(from); !c.caller.Errors.Has(kafka.KindOfCode(code), coordinator) {
			c.caller.ReportCode(coordinator, lag.APIDescribeTransactions, code)
		}
		c.caller.Errors.Fail(broker.Transactions)
	}
}

func (c *coverage) applyEpochCheck(from int32, result *kmsg.ListOffsetsResponseTopicPartition) {
	switch n := int(result.Partition); {
	case n < 0 || n >= len(c.partitions) || int32(c.topo.TransactionState[n].Leader) != from:
	case result.ErrorCode == 0:
		c.partitions[n].inEpoch = true
	default:
		c.partitions[n].failure = lag.ReasonCoordinatorUnavailable
	}
}

// unlistedReason returns why some coordinator has not listed its IDs.
func (c *coverage) unlistedReason() lag.Reason {
	if len(c.partitions) == 0 {
		return lag.ReasonNoTransactionState
	}
	for _, term := range c.topo.TransactionState {
		switch leader := int32(term.Leader); {
		case leader < 0:
			return lag.ReasonCoordinatorUnavailable
		case c.unlisted[leader] != "":
			return c.unlisted[leader]
		case !slices.Contains(c.caller.Brokers(), leader):
			return lag.ReasonCoordinatorUnreachable
		}
	}
	return lag.ReasonNone
}

// unseenReason returns why IDs may be hidden from the principal.
func (c *coverage) unseenReason() lag.Reason {
	switch {
	case len(c.partitions) == 0:
		return lag.ReasonNoTransactionState
	case c.denied:
		return lag.ReasonNoDescribeOnTransactionalID
	}
	return c.aclsUnknown
}

// complete reports whether everything but the leader epochs is proven.
func (c *coverage) complete() bool {
	return c.unlistedReason() == lag.ReasonNone && c.unseenReason() == lag.ReasonNone &&
		!slices.ContainsFunc(c.partitions, func(p partitionProof) bool { return !p.loaded })
}

// conclude records whether an unlisted producer could still have a coordinator.
func (c *coverage) conclude(result *lag.Transactions) {
	result.Unseen = c.unseenReason()
	// A failure comes first, because it leaves the epochs of the other coordinators unchecked too.
	if result.Uncovered == lag.ReasonNone {
		result.Uncovered = c.failedReason()
	}
	if result.Unseen != lag.ReasonNone || result.Uncovered != lag.ReasonNone {
		return
	}
	for n, term := range c.topo.TransactionState {
		if p := c.partitions[n]; !p.loaded || !p.inEpoch || !c.readInTerm(n, term) {
			result.Uncovered = lag.ReasonCoordinatorUnavailable
			return
		}
	}
	result.Terms = c.topo.TransactionState
}

// failedReason returns why a request after the listing has failed. A lack of time comes last, because it
// contradicts no earlier lookup.
func (c *coverage) failedReason() lag.Reason {
	reason := lag.ReasonNone
	for n, term := range c.topo.TransactionState {
		switch failure := cmp.Or(c.partitions[n].failure, c.silent[int32(term.Leader)]); failure {
		case "":
		case lag.ReasonBudget:
			reason = failure
		default:
			return failure
		}
	}
	return reason
}

// readInTerm reports whether the leader already had its epoch when the sweep read the
// partition's offsets. It is true if the topic filter excludes __transaction_state, or if the
// leader is slow and had no time for them. The epoch check and the second lookup suffice then.
func (c *coverage) readInTerm(partition int, term lag.Term) bool {
	i, ok := c.topo.Index(kafka.TransactionStateTopic, int32(partition))
	if !ok {
		return true
	}
	_, _, _, read := c.topo.Partitions[i].Pinned()
	return (read || c.caller.Pool.Slow(int32(term.Leader))) && topology.TermOf(&c.topo.Partitions[i]) == term
}

// unusedIDs returns an unused ID for each of n partitions. It varies the last two
// characters, because Kafka's hash modulo 31 depends on little more than the last.
func unusedIDs(prefix string, n int) []string {
	const first, kinds = '!', '~' - '!' + 1
	ids := make([]string, n)
	for i, missing := 0, n; missing > 0; i++ {
		id := prefix + " "
		for rest := i; len(id) < len(prefix)+3 || rest > 0; rest /= kinds {
			id += string(rune(first + rest%kinds))
		}
		if p := lag.CoordinatorPartition(id, n); ids[p] == "" {
			ids[p] = id
			missing--
		}
	}
	return ids
}
