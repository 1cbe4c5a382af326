package node

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/network"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// registry holds a cluster's nodes and their network.
type registry struct {
	*network.Network
	all []*Node // ordered by ID, starting at 1
}

// node returns the node with the given ID, or nil.
func (n *registry) node(id kafka.BrokerID) *Node {
	if id < 1 || int(id) > len(n.all) {
		return nil
	}
	return n.all[id-1]
}

// update sends a metadata update from the controller to a live broker.
func (n *registry) update(to kafka.BrokerID, u *controller.Update) {
	if b := n.node(to); b.Alive {
		n.Publish(b.Port, func() { b.agent.Update(u) })
	}
}
