// Package network delivers messages between the nodes of a simulated cluster.
// All messages have the same latency. The package is used only on the event loop.
package network

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Network delivers messages between nodes. Latency is constant, so messages between
// two nodes arrive in order. A paused node receives its messages when it resumes.
// Messages to a dead node are lost, and callers get an error, as after a connection
// reset.
type Network struct {
	loop    *clock.Loop
	latency time.Duration
}

// New returns a network on which every message takes latency.
func New(loop *clock.Loop, latency time.Duration) *Network {
	return &Network{loop: loop, latency: latency}
}

// Port attaches a node to the network.
type Port struct {
	Host  *clock.Host
	Alive bool
	// waiting holds the calls that this node has not answered, keyed by arrival number.
	waiting   map[uint64]*Call
	requested uint64
	// partitioned blocks traffic between this node and the controller. updates and
	// requests queue the blocked messages in order.
	partitioned       bool
	updates, requests []func()
}

// NewPort returns the port of a node that is not yet alive.
func NewPort(loop *clock.Loop) *Port {
	return &Port{Host: clock.NewHost(loop), waiting: make(map[uint64]*Call)}
}

// Pending returns the number of calls that the node has received and not answered.
func (p *Port) Pending() int { return len(p.waiting) }

// Send runs f on a node after the latency.
func (n *Network) Send(to *Port, f func()) { to.Host.After(n.latency, f) }

// Publish is like Send for a message from the controller. It queues the message while
// the node is partitioned.
func (n *Network) Publish(to *Port, f func()) {
	if !to.partitioned {
		n.Send(to, f)
		return
	}
	life := to.Host.Life()
	to.updates = append(to.updates, func() { life.After(n.latency, f) })
}

// SetPartitioned disconnects the node from the controller or reconnects it.
// Reconnecting releases the queued updates before the queued requests, because those
// requests cause newer updates.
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

// Call sends a request to another node. serve runs on that node and must call reply
// once, immediately or later. The function passed to reply runs on the caller.
//
// lost runs instead if the other node is dead, dies, or does not respond within
// timeout (0 means no timeout). Neither function runs if the caller dies first.
func (n *Network) Call(from, to *Port, timeout time.Duration, serve func(reply func(func())), lost func(error)) {
	c := &Call{To: to, Lost: lost}
	c.Serve = func() { serve(c.Reply) }
	if timeout > 0 {
		c.timer = from.Host.After(timeout, func() { c.lose(kafka.ErrRequestTimedOut) })
	}
	c.Send(n, from)
}

// Call is a request between two nodes and its response.
type Call struct {
	network  *Network
	from     clock.Life // only the process that sent the request gets the response
	To       *Port
	Serve    func()       // runs on the receiver and must lead to a Reply
	Lost     func(error)  // runs on the caller if the call fails
	response func()       // runs on the caller; nil before Reply
	settle   func()       // delivers the response unless the call has timed out
	message  *clock.Timer // delivers the request, then the response
	timer    *clock.Timer // response timeout
	number   uint64       // arrival number at the receiver
	settled  bool
}

// Send sends the request. A call can be sent again after its response has arrived.
func (c *Call) Send(n *Network, from *Port) {
	c.network, c.from, c.response, c.settled = n, from.Host.Life(), nil, false
	if c.message != nil {
		c.message.Reset(n.latency)
		return
	}
	c.message = n.loop.After(n.latency, c.arrive)
	c.settle = func() {
		if !c.settled {
			c.settled = true
			c.timer.Stop()
			c.response()
		}
	}
}

// Settled reports whether the caller has received a response or an error.
func (c *Call) Settled() bool { return c.settled }

// arrive delivers the call's current message: first the request, then the response.
func (c *Call) arrive() {
	switch {
	case c.response != nil:
		c.from.Run(c.settle)
	case !c.To.Alive:
		c.reset()
	default:
		c.To.requested++
		c.number = c.To.requested
		c.To.waiting[c.number] = c
		c.To.Host.Run(c.Serve)
	}
}

// Reply sends the response. Only the first reply counts.
func (c *Call) Reply(f func()) {
	if c.response != nil {
		return
	}
	delete(c.To.waiting, c.number)
	c.response = f
	c.message.Reset(c.network.latency)
}

// reset fails the call because the receiver is dead.
func (c *Call) reset() { c.Reply(func() { c.Lost(kafka.ErrBrokerNotAvailable) }) }

// lose fails the call unless it is settled.
func (c *Call) lose(err error) {
	if !c.settled {
		c.settled = true
		c.Lost(err)
	}
}

// Die marks the node as dead, cancels its events and fails the calls waiting on it.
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

// Link returns a broker's connection to the controller. The connection never fails,
// but it queues requests while the broker is partitioned.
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
