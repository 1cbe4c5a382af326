package wire

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/share"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// leadership identifies a partition's current leader (KIP-951).
type leadership struct {
	id    kafka.BrokerID
	epoch kafka.LeaderEpoch
}

// presentLeader returns a partition's leader according to the replica manager,
// falling back to the broker's image.
func (c *call) presentLeader(tp kafka.TopicPartition, id kafka.BrokerID, epoch kafka.LeaderEpoch) leadership {
	if p, ok := c.image().Partition(tp); ok && id == kafka.NoBroker {
		return leadership{p.Leader, p.LeaderEpoch}
	}
	return leadership{id, epoch}
}

// leaderOf returns the leader of a partition as the broker's image has it.
func (c *call) leaderOf(tp share.TopicPartition) leadership {
	if t, ok := c.image().TopicByID(tp.TopicID); ok {
		return c.presentLeader(kafka.TopicPartition{Topic: t.Name, Partition: tp.Partition}, kafka.NoBroker, -1)
	}
	return leadership{kafka.NoBroker, -1}
}

// liveLeader returns the leader to report to clients, which is NoBroker if the
// leader is fenced.
func (c *call) liveLeader(p *controller.Partition) kafka.BrokerID {
	if c.isAlive(p.Leader) {
		return p.Leader
	}
	return kafka.NoBroker
}
