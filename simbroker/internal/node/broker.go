package node

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/group/coordinator"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/listener"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/network"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
	"github.com/lso-exporter/lso-exporter/simbroker/share"
	"github.com/lso-exporter/lso-exporter/simbroker/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// broker is one broker: a node with its life and its clients. It belongs to events.
type Broker struct {
	*Node
	shared *Shared
	Static property.Values
	State  State

	Server    *wire.Server
	served    *wire.Broker // what server serves
	Listeners listener.List
	elections *elections
	exited    func() // called each time the process ends

	cleanEpoch int64  // the registration that ended by a controlled shutdown, else -1
	started    func() // called once it is unfenced after a start; then nil
	StartErr   error
}

// newBroker is a broker that was never started. Its properties have passed the
// check.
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

// secure sets up listeners and the authorizer.
func (b *Broker) setAuthorizer() {
	var err error
	if b.authorizer, err = NewAuthorizer(b.Static); err != nil {
		panic(fmt.Sprintf("broker %d: properties passed the check: %v", b.ID, err))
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

// boot starts the broker's process, on the disk of the one before. started is
// called when it is registered, unfenced and listening.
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

// end ends the process: at once, or after a controlled shutdown.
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

// stop begins a controlled shutdown, which calls done in the end. Where that is
// switched off (controlled.shutdown.enable), the broker ends without a word to
// the controller, which fences it when its session is over.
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

// changed takes an update of the metadata to the rooms, and opens the broker to
// clients once it is unfenced.
func (b *Broker) changed(u *controller.Update) {
	b.applyUpdate(u, b.shared.shareStates)
	if reconfigures(u) {
		b.Server.Limit(connectionLimits(b.agent.Config()))
	}
	if me, ok := b.agent.Image().Broker(b.ID); ok && !me.Fenced && me.Epoch == b.agent.Epoch() {
		b.ready()
	}
}

// ready opens the listener of a broker that was started and is unfenced.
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
