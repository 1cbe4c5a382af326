package node

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/share"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// shareEnvironment returns the share partitions' dependencies.
func shareEnvironment(n *Node, brokers *registry, store *share.Store) share.Environment {
	return share.Environment{
		Replicas:    n.Replicas,
		Store:       store,
		Topic:       n.topicName,
		Settings:    func(id string) share.Settings { return shareSettings(n.groupConfig(id)) },
		MaxSessions: int(n.agent.Config().Int("group.share.max.share.sessions")),
		EndOffset:   func(tp kafka.TopicPartition, done func(kafka.Offset, error)) { brokers.endOffset(n, tp, done) },
	}
}

// topicName returns the current name of a topic ID.
func (n *Node) topicName(id kafka.TopicID) (string, bool) {
	t, ok := n.agent.Image().TopicByID(id)
	if !ok {
		return "", false
	}
	return t.Name, true
}

// endOffset requests a partition's high watermark from its leader.
func (n *registry) endOffset(from *Node, tp kafka.TopicPartition, done func(kafka.Offset, error)) {
	p, ok := from.agent.Image().Partition(tp)
	if !ok || p.Leader == kafka.NoBroker {
		done(kafka.NoOffset, kafka.ErrLeaderNotAvailable)
		return
	}
	to := n.node(p.Leader)
	n.Call(from.Port, to.Port, from.agent.Config().Duration("request.timeout.ms"), func(reply func(func())) {
		at, err := to.Replicas.ListOffsets(replica.ListOffsetsRequest{
			ReplicaID: replica.ConsumerReplica, Partition: tp, CurrentLeaderEpoch: -1, Timestamp: replica.Latest,
		})
		reply(func() { done(at.Offset, err) })
	}, func(err error) { done(kafka.NoOffset, err) })
}
