// Package node assembles a simulated broker from its components: the replica
// manager, the coordinators, the share partitions and the controller agent.
//
// A Node holds the components and their network port. The *_environment files give
// each component access to the others and to other brokers. A Broker adds the
// process lifecycle and the server for clients. Mutable state is accessed only on
// the cluster's event loop.
package node

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/coordinator"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/network"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/share"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
)

// Node holds a broker's components and its network port. Each start recreates the
// agent, the coordinators and the share partitions. Replicas survives a restart
// because it holds the logs.
type Node struct {
	*network.Port
	ID kafka.BrokerID

	agent      *controller.Agent
	Replicas   *replica.Broker
	Txn        *txn.Coordinator
	Groups     *coordinator.Coordinator
	shares     *share.Broker
	authorizer *acl.Authorizer // nil if authorization is disabled
}

// groupConfig returns a group's effective configuration.
func (n *Node) groupConfig(id string) property.Inherited {
	return n.agent.Config().Group(n.agent.Image().GroupConfig(id))
}
