package txn

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// leaderCheck compares a broker's leader and epoch with those that the sweep used.
// Higher values take precedence.
type leaderCheck int

const (
	agrees leaderCheck = iota
	differs
	knowsNewer
)

// Confirm asks all brokers for the leaders on which new hanging or ownerless verdicts
// rest, and sets Lookup.Confirmed. A broker partitioned from the controller keeps
// acting as leader, so a majority must agree and none may know a newer epoch. Confirm
// calls ahead with a broker that does. It must follow Lookup.
func Confirm(ctx context.Context, round *broker.Round, topo *topology.Topology, wants []lag.WantedConfirmation, ahead func(broker int32)) {
	if len(wants) == 0 {
		return
	}
	var names []string
	for _, want := range wants {
		names = append(names, want.Topic)
	}
	if len(topo.TransactionState) > 0 {
		names = append(names, kafka.TransactionStateTopic)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	requests := make(broker.Requests)
	for _, id := range round.Brokers() {
		requests.Add(id, kafka.Metadata(names...))
	}
	// A partitioned broker may list too few brokers, so the longest list counts.
	views, brokers := make(map[int32]*topology.Topology), len(round.Brokers())
	broker.SendAll(ctx, round.Caller(broker.Lookup, broker.Transactions), requests, func(resp *kmsg.MetadataResponse, from broker.Origin) {
		views[from.Broker], brokers = topology.New(resp, func(string) bool { return true }), max(brokers, len(resp.Brokers))
	})
	for _, want := range wants {
		if i, ok := topo.Index(want.Topic, want.Partition); ok {
			topo.Partitions[i].Lookup.Confirmed = vote(topo, i, want.TransactionalID, views, brokers, ahead)
		}
	}
}

func vote(topo *topology.Topology, index int, transactionalID string, views map[int32]*topology.Topology, brokers int, ahead func(int32)) lag.Reason {
	votes := 0
	for _, id := range broker.IDs(views) {
		leader := checkLeader(views[id], topo.KeyAt(index), topo.TopicAt(index).ID, topology.TermOf(&topo.Partitions[index]))
		coordinator := checkCoordinator(views[id], topo.TransactionState, transactionalID)
		switch {
		case leader == knowsNewer:
			ahead(id)
			return lag.ReasonLeaderChanged
		case coordinator == knowsNewer:
			ahead(id)
			return lag.ReasonCoordinatorUnavailable
		case leader == agrees && coordinator == agrees:
			votes++
		}
	}
	if 2*votes <= brokers {
		return lag.ReasonNotYetConfirmed
	}
	return lag.ReasonNone
}

// checkCoordinator checks the coordinator of an ID, or all of them if id is empty.
func checkCoordinator(view *topology.Topology, used topology.Coordinators, id string) leaderCheck {
	worst := agrees
	for n, term := range used {
		if id == "" || int(lag.CoordinatorPartition(id, len(used))) == n {
			worst = max(worst, checkLeader(view, lag.TopicPartition{Topic: kafka.TransactionStateTopic, Partition: int32(n)}, lag.TopicID{}, term))
		}
	}
	return worst
}

func checkLeader(view *topology.Topology, key lag.TopicPartition, topic lag.TopicID, used lag.Term) leaderCheck {
	i, ok := view.Index(key.Topic, key.Partition)
	if !ok {
		return differs
	}
	id, term := view.TopicAt(i).ID, topology.TermOf(&view.Partitions[i])
	epochs := term.Epoch >= 0 && used.Epoch >= 0
	switch {
	case lag.Recreated(topic, id):
		return differs
	case epochs && term.Epoch > used.Epoch, !epochs && term.Leader != used.Leader: // without epochs it may be newer
		return knowsNewer
	case term.Epoch >= 0 && term != used:
		return differs
	}
	return agrees
}
