package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// dispatcher routes one broker's TCP and in-process requests to their API
// handlers. It is used only from events.
type dispatcher struct {
	broker   *Broker
	handlers map[int16]handler
	memory   memory
}

// handle serves a request that has passed Intercept.
func (d *dispatcher) handle(c *call, req kmsg.Request) {
	h := d.address(c, req)
	d.intercept(c, func() { h.serve(c, req) })
}

// address binds a call to its request's API.
func (d *dispatcher) address(c *call, req kmsg.Request) handler {
	h, ok := d.handlers[req.Key()]
	if !ok {
		panic("wire: " + kmsg.NameForKey(req.Key()) + " is offered but has no handler")
	}
	c.broker, c.memory = d.broker, &d.memory
	c.request, c.refusal = req, h.refuse
	return h
}

// intercept passes a request to Intercept before serving it.
func (d *dispatcher) intercept(c *call, serve func()) {
	if d.broker.Intercept == nil {
		serve()
		return
	}
	d.broker.Intercept(c.conn, c.request, serve, c.refuse)
}
