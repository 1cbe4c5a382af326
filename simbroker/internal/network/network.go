// Package network delivers messages between the nodes of a simulated cluster.
// All messages have the same latency. The package is used only on the event loop.
package network

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// network takes messages between the nodes of a cluster. Each takes the same
// time, so those of one pair of nodes arrive in the order of their sending. A
// paused node gets its messages when it is resumed. Those for a node that has
// died since are lost, and whoever waits for its answer is told, as by a
// connection that is reset.
type Network struct {
	loop    *clock.Loop
	latency time.Duration
}

// New returns a network on which every message takes latency.
func New(loop *clock.Loop, latency time.Duration) *Network {
	return &Network{loop: loop, latency: latency}
}

// port is where a node is attached.
type Port struct {
	Host  *clock.Host
	Alive bool
	// waiting are the calls of those who have asked this node and not been
	// answered, in the order of asking.
	waiting map[uint64]*Call
	asked   uint64
	// cut says that nothing passes between this node and the controller. updates and
	// requests are what would have, in its order.
	partitioned       bool
	updates, requests []func()
}

func NewPort(loop *clock.Loop) *Port {
	return &Port{Host: clock.NewHost(loop), waiting: make(map[uint64]*Call)}
}

// Pending returns the number of calls that the node has received and not answered.
func (p *Port) Pending() int { return len(p.waiting) }

// send runs f at a node, a latency from now.
func (n *Network) Send(to *Port, f func()) { to.Host.After(n.latency, f) }

// publish runs f at a node, a latency from now, on behalf of the controller.
func (n *Network) Publish(to *Port, f func()) {
	if !to.partitioned {
		n.Send(to, f)
		return
	}
	life := to.Host.Life()
	to.updates = append(to.updates, func() { life.After(n.latency, f) })
}

// setCut cuts the node off from the controller, or connects it again: then what was
// held goes on its way, the updates first, as what follows from a request is newer.
func (p *Port) SetPartitioned(partitioned bool) {
	p.partitioned = partitioned
	if partitioned {
		return
	}
	held := slices.Concat(p.updates, p.requests)
	p.updates, p.requests = nil, nil
	for _, f := range held {
		f()
	}
}

// call takes a request to another node: serve runs there, and must give its
// answer to reply, once, now or later; what reply is given runs here. Instead,
// lost runs here when the other node is dead or dies, and after timeout (0 for
// none) with nothing heard. If this node dies meanwhile, nothing does.
func (n *Network) Call(from, to *Port, timeout time.Duration, serve func(reply func(func())), lost func(error)) {
	c := &Call{To: to, Lost: lost}
	c.Serve = func() { serve(c.Reply) }
	if timeout > 0 {
		c.timer = from.Host.After(timeout, func() { c.lose(kafka.ErrRequestTimedOut) })
	}
	c.Send(n, from)
}

// call is a request under way from one node to another, and then its answer.
type Call struct {
	network *Network
	from    clock.Life // an answer finds the life that asked for it, or nobody
	To      *Port
	Serve   func()       // runs at the other node, and ends in a reply
	Lost    func(error)  // runs here, in place of the reply's function
	answer  func()       // runs here; nil until there is a reply
	settle  func()       // takes the answer in, unless the wait is over
	message *clock.Timer // the request on its way, then the answer
	timer   *clock.Timer // of the wait for an answer
	number  uint64       // among those that have asked the other node
	settled bool
}

// send sends the request on its way. A call that is settled by its answer may be sent
// again.
func (c *Call) Send(n *Network, from *Port) {
	c.network, c.from, c.answer, c.settled = n, from.Host.Life(), nil, false
	if c.message != nil {
		c.message.Reset(n.latency)
		return
	}
	c.message = n.loop.After(n.latency, c.arrive)
	c.settle = func() {
		if !c.settled {
			c.settled = true
			c.timer.Stop()
			c.answer()
		}
	}
}

// Settled reports whether the caller has received a response or an error.
func (c *Call) Settled() bool { return c.settled }

// arrive is the moment of a message: of the request, and then of the answer.
func (c *Call) arrive() {
	switch {
	case c.answer != nil:
		c.from.Run(c.settle)
	case !c.To.Alive:
		c.reset()
	default:
		c.To.asked++
		c.number = c.To.asked
		c.To.waiting[c.number] = c
		c.To.Host.Run(c.Serve)
	}
}

// reply sends the answer back, the first that there is.
func (c *Call) Reply(f func()) {
	if c.answer != nil {
		return
	}
	delete(c.To.waiting, c.number)
	c.answer = f
	c.message.Reset(c.network.latency)
}

// reset tells the asking node that there is nobody to answer.
func (c *Call) reset() { c.Reply(func() { c.Lost(kafka.ErrBrokerNotAvailable) }) }

// lose gives up the wait for an answer.
func (c *Call) lose(err error) {
	if !c.settled {
		c.settled = true
		c.Lost(err)
	}
}

// die ends a node's life: its events vanish and its callers are told.
func (p *Port) Die() {
	p.Alive = false
	p.updates, p.requests = nil, nil
	p.Host.Kill()
	waiting := p.waiting
	p.waiting = make(map[uint64]*Call)
	for _, number := range slices.Sorted(maps.Keys(waiting)) {
		waiting[number].reset()
	}
}

// link is a broker's way to the controller, which never fails, though it may be cut.
func (n *Network) Link(from *Port, c *controller.Controller) controller.Link {
	return func(request func(*controller.Controller) func()) {
		life := from.Host.Life()
		var arrive func()
		arrive = func() {
			if from.partitioned {
				from.requests = append(from.requests, arrive)
			} else if reply := request(c); reply != nil {
				life.After(n.latency, reply)
			}
		}
		n.loop.After(n.latency, arrive)
	}
}
