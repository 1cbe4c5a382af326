package node

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/network"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// replicaEnvironment returns the replica manager's dependencies.
func replicaEnvironment(n *Node, brokers *registry, f *fault.Set, roleChanged func(replica.RoleChange)) replica.Deps {
	return replica.Deps{
		Clock:       n.Host,
		Peers:       peers{n, brokers, f, map[kafka.BrokerID]*fetchCall{}},
		Metadata:    metadata{n},
		Verifier:    transactionVerifier{n, brokers},
		RoleChanged: roleChanged,
	}
}

// peers implements replica.Peers: follower fetches and AlterPartition requests.
type peers struct {
	*Node
	brokers *registry
	faults  *fault.Set
	fetches map[kafka.BrokerID]*fetchCall // by leader
}

func (b peers) Fetch(leader kafka.BrokerID, req replica.FetchRequest, done func(replica.FetchResult, error)) {
	if b.faults.Empty() {
		b.fetch(leader, req, done)
		return
	}
	b.faults.Fetches(b.ID, req, done, func(req replica.FetchRequest, done func(replica.FetchResult, error)) {
		b.fetch(leader, req, done)
	})
}

func (b peers) fetch(leader kafka.BrokerID, req replica.FetchRequest, done func(replica.FetchResult, error)) {
	c := b.fetches[leader]
	if c == nil || !c.Settled() {
		c = newFetchCall(b.brokers.node(leader))
		b.fetches[leader] = c
	}
	c.req, c.done = req, done
	c.Send(b.brokers.Network, b.Port)
}

// fetchCall is a follower's fetch and its response. Fetches are most of the
// inter-broker traffic, so a settled call is reused for the next fetch.
type fetchCall struct {
	network.Call
	req    replica.FetchRequest
	result replica.FetchResult
	done   func(replica.FetchResult, error)
}

func newFetchCall(leader *Node) *fetchCall {
	c := &fetchCall{Call: network.Call{To: leader.Port}}
	response := func() { c.done(c.result, nil) }
	fetched := func(r replica.FetchResult) {
		c.result = r
		c.Reply(response)
	}
	c.Serve = func() { leader.Replicas.Fetch(c.req, fetched) }
	c.Lost = func(err error) { c.done(replica.FetchResult{}, err) }
	return c
}

func (b peers) AlterPartition(change replica.ISRChange, done func(replica.PartitionState, error)) {
	b.agent.AlterPartition(controller.ISRChange{
		TopicPartition: change.Partition,
		LeaderEpoch:    change.LeaderEpoch,
		PartitionEpoch: change.PartitionEpoch,
		ISR:            change.ISR,
	}, func(p *controller.Partition, err error) {
		t, ok := b.agent.Image().Topic(change.Partition.Topic)
		switch {
		case err != nil:
			done(replica.PartitionState{}, err)
		case !ok:
			done(replica.PartitionState{}, kafka.ErrUnknownTopicOrPartition)
		default:
			done(partitionState(change.Partition, t.ID, p, topicConfig(b.agent.Config().Topic(t.Config))), nil)
		}
	})
}

// metadata implements replica.Metadata.
type metadata struct{ *Node }

func (b metadata) Exists(tp kafka.TopicPartition) bool {
	_, ok := b.agent.Image().Partition(tp)
	return ok
}

func (b metadata) Unfenced(id kafka.BrokerID) bool {
	other, ok := b.agent.Image().Broker(id)
	return ok && !other.Fenced
}

func (b metadata) Rack(id kafka.BrokerID) string {
	if other, ok := b.agent.Image().Broker(id); ok && !other.Fenced {
		return other.Rack
	}
	return ""
}
