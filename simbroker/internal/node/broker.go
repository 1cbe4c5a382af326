package node

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/coordinator"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/listener"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/network"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/share"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// Broker is a Node with a process lifecycle and a server for clients.
type Broker struct {
	*Node
	shared *Shared
	Static property.Values
	State  State

	Server    *wire.Server
	served    *wire.Broker // the components behind Server
	Listeners listener.List
	elections *elections
	exited    func() // called each time the process ends

	cleanEpoch int64  // broker epoch at the last clean shutdown, or -1
	started    func() // called once when the broker is unfenced after Boot
	StartErr   error
}

// NewBroker adds a broker to the cluster without starting it. Brokers must be added in
// ID order, and their properties must be valid. exited is called each time the
// broker's process ends.
func NewBroker(c *Shared, id kafka.BrokerID, static property.Values, listeners listener.List, vendor string, exited func()) *Broker {
	b := &Broker{Node: &Node{Port: network.NewPort(c.Loop), ID: id}, shared: c, Static: static, Listeners: listeners, exited: exited, cleanEpoch: -1}
	config := property.NewConfig(static)
	b.served = &wire.Broker{
		ID: id, Loop: c.Loop, Host: b.Host,
		MaxRequestBytes: int32(config.Int("socket.request.max.bytes")), MaxIdle: config.Duration("connections.max.idle.ms"),
		Intercept: func(_ wire.ConnInfo, req kmsg.Request, handle func(), refuse func(error)) {
			c.Faults.Intercept(id, b.Host, req, handle, refuse)
		},
		Shape: func(req kmsg.Request) wire.Shape { return c.Faults.Shape(id, req) },
	}
	b.setAuthorizer()
	if v, ok := wire.VendorNamed(vendor); ok {
		b.served.Vendor = &v
	}
	b.Server = wire.NewServer(b.served)
	c.nodes.all = append(c.nodes.all, b.Node)
	return b
}

// setAuthorizer installs the configured authorizer, if any.
func (b *Broker) setAuthorizer() {
	var err error
	if b.authorizer, err = NewAuthorizer(b.Static); err != nil {
		panic(fmt.Sprintf("broker %d: invalid authorizer after validation: %v", b.ID, err))
	}
	if b.authorizer != nil {
		b.served.Authorizer = b.authorizer
	}
}

// Listen binds a listener to its host and port, and sets its Address.
func (b *Broker) Listen(l *listener.Listener) (err error) {
	credential := func(m sasl.Mechanism, user string) (sasl.Credential, bool) {
		return b.agent.Image().Credential(m, user)
	}
	l.Address, err = b.Server.Listen(l.Wire(credential, b.shared.Random.Nonce, b.Host.Now), l.BindAddress())
	return err
}

// Boot starts the broker's process and keeps the logs of the previous run. It calls
// started when the broker is registered, unfenced and listening.
func (b *Broker) Boot(started func()) {
	b.Alive, b.State, b.started = true, Running, started
	b.elections = newElections(b.Node, b.shared.Faults)
	brokers := b.shared.nodes
	b.agent = controller.NewAgent(b.registration(), b.Static, b.Host, brokers.Link(b.Port, b.shared.Controller), b.changed)
	config := b.agent.Config()
	if b.Replicas == nil {
		roleChanged := func(r replica.RoleChange) { b.elections.changed(r) }
		b.Replicas = replica.New(b.ID, replicaConfig(config), replicaEnvironment(b.Node, brokers, b.shared.Faults, roleChanged))
	} else {
		b.Replicas.Restart(b.cleanEpoch >= 0)
		b.Replicas.Configure(replicaConfig(config))
	}
	b.cleanEpoch = -1
	b.Txn = txn.New(b.ID, b.Host, txnConfig(config), txnEnvironment(b.Node, brokers, b.shared.Faults))
	b.Groups = coordinator.New(b.ID, b.Host, groupConfig(config), groupEnvironment(b.Node, brokers.Network, b.shared.shareStates, b.shared.Random.uuid))
	b.shares = share.New(b.Host, shareEnvironment(b.Node, brokers, b.shared.shareStates))
	b.served.Replicas, b.served.Txn, b.served.Groups, b.served.Shares = b.Replicas, b.Txn, b.Groups, b.shares
	b.served.Cluster = b.agent
	b.agent.Start()
}

func (b *Broker) registration() controller.Registration {
	return controller.Registration{ID: b.ID, Endpoints: b.Listeners.Endpoints(b.ID), PreviousEpoch: b.cleanEpoch, Rack: b.Static["broker.rack"]}
}

// End terminates the process. The state is Killed or Stopped.
func (b *Broker) End(state State) {
	b.State = state
	b.Die()
	if state == Killed {
		b.Server.Kill()
	} else {
		b.Server.Stop()
	}
	b.exited()
}

// Stop begins a controlled shutdown and calls done when it completes. If
// controlled.shutdown.enable is false, the broker exits without notifying the
// controller. The controller then fences it when its session expires.
func (b *Broker) Stop(done func()) {
	if !b.agent.Config().Bool("controlled.shutdown.enable") {
		b.cleanEpoch = b.agent.Epoch()
		b.End(Stopped)
		done()
		return
	}
	b.agent.Stop(func(epoch int64) {
		b.cleanEpoch = epoch
		b.End(Stopped)
		done()
	})
}

// changed applies a metadata update and opens the listeners once the broker is
// unfenced.
func (b *Broker) changed(u *controller.Update) {
	b.applyUpdate(u, b.shared.shareStates)
	if reconfigures(u) {
		b.Server.Limit(connectionLimits(b.agent.Config()))
	}
	if me, ok := b.agent.Image().Broker(b.ID); ok && !me.Fenced && me.Epoch == b.agent.Epoch() {
		b.ready()
	}
}

// ready opens the listeners and completes a pending Boot.
func (b *Broker) ready() {
	if b.started == nil {
		return
	}
	started := b.started
	b.started = nil
	b.StartErr = b.Server.Start()
	b.shared.Logf("broker %d started", b.ID)
	started()
}
