package node

import (
	"github.com/lso-exporter/lso-exporter/simbroker/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/network"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// nodes are the brokers of a cluster on their network.
type registry struct {
	*network.Network
	all []*Node // by id, from 1
}

// node is the one with an id, nil if there is none.
func (n *registry) node(id kafka.BrokerID) *Node {
	if id < 1 || int(id) > len(n.all) {
		return nil
	}
	return n.all[id-1]
}

// update takes an update of the metadata from the controller to a broker.
func (n *registry) update(to kafka.BrokerID, u *controller.Update) {
	if b := n.node(to); b.Alive {
		n.Publish(b.Port, func() { b.agent.Update(u) })
	}
}
