package wire

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// connection is one client's connection. One goroutine reads and decodes
// requests, loop events handle them one at a time, and another goroutine
// encodes and writes responses; see writer.
type connection struct {
	dispatcher *dispatcher
	listener   Listener
	running    *sync.WaitGroup // goroutines that the server waits for
	raw        net.Conn
	once       sync.Once
	writer     // on raw, or on TLS on it

	// The remaining fields are used only from events.
	info     ConnInfo
	waiting  []request
	busy     bool // a request is being handled
	starting bool // next is on the stack
	session  session
	renewal  renewal
	idle     idleness
}

func newConnection(d *dispatcher, listener Listener, socket net.Conn, running *sync.WaitGroup) *connection {
	c := &connection{
		dispatcher: d,
		running:    running,
		listener:   listener,
		raw:        socket,
		info:       ConnInfo{Principal: AnonymousPrincipal, Listener: listener.Name},
		writer: writer{
			socket:    socket,
			slots:     make(chan struct{}, maxUnanswered),
			responses: make(chan received, maxUnanswered+1),
			closed:    make(chan struct{}),
			loop:      d.broker.Loop,
		},
	}
	c.relieved = func() { c.post(c.next) }
	if addr, ok := socket.RemoteAddr().(*net.TCPAddr); ok {
		c.info.ClientHost = "/" + addr.IP.String()
	}
	if addr, ok := socket.LocalAddr().(*net.TCPAddr); ok {
		c.info.ServerHost = addr.IP.String()
	}
	if listener.TLS != nil {
		c.socket = tls.Server(socket, listener.TLS)
	}
	return c
}

// close ends the connection; with reset, the client sees it reset rather than
// closed.
func (c *connection) close(reset bool) {
	c.once.Do(func() {
		if tcp, ok := c.raw.(interface{ SetLinger(int) error }); ok && reset {
			tcp.SetLinger(0) // its failure leaves an ordinary close
		}
		if reset || c.listener.TLS == nil {
			close(c.closed)
			c.raw.Close()
			return
		}
		// Closing TLS writes an alert to a client that may not be reading.
		c.running.Go(func() { c.socket.Close() })
		close(c.closed)
	})
}

// reset resets the connection, as when a process dies.
func (c *connection) reset() { c.close(true) }

func (c *connection) isClosed() bool {
	select {
	case <-c.closed:
		return true
	default:
		return false
	}
}

// read posts the connection's requests in order, until it closes or sends an
// invalid request. The close is queued like a request, so earlier requests get
// their responses first. Kafka behaves the same because it does not read ahead.
func (c *connection) read() {
	offered, limit := c.broker().offered(), c.broker().maxRequestBytes()
	if c.listener.TLS != nil && !c.secure() {
		return
	}
	from := bufio.NewReaderSize(c.socket, flushSize)
	if c.listener.needsLogin() && !c.logIn(from) {
		return
	}
	for {
		select {
		case c.slots <- struct{}{}:
		case <-c.closed:
			return
		}
		req, err := readRequest(from, limit, offered)
		if err != nil {
			c.post(c.end)
			return
		}
		c.post(func() { c.arrive(req) })
	}
}

// notTLS is the internal_error alert that Java's TLS sends to a plaintext
// client.
var notTLS = []byte{21, 3, 3, 0, 2, 2, 80}

// secure performs the TLS handshake once the broker is not paused, and derives
// the principal from the client certificate. It reports whether the connection
// is usable.
func (c *connection) secure() bool {
	begin := make(chan struct{})
	c.post(func() { close(begin) })
	select {
	case <-begin:
	case <-c.closed:
		return false
	}
	secured := c.socket.(*tls.Conn)
	if err := secured.HandshakeContext(context.Background()); err != nil {
		if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
			c.raw.Write(notTLS) // a client that has gone does not matter
		}
		c.close(false)
		return false
	}
	shown := secured.ConnectionState().PeerCertificates
	if len(shown) == 0 || c.listener.needsLogin() {
		return true
	}
	principal, err := c.listener.Principals.of(shown[0])
	if err != nil {
		c.close(false)
		return false
	}
	c.post(func() { c.info.Principal = principal })
	return true
}

func readRequest(from *bufio.Reader, limit int32, offered Versions) (request, error) {
	content, err := readFrame(from, limit)
	if err != nil {
		return request{}, err
	}
	return decodeRequest(content, offered)
}

// post runs an event at the broker, when it is not paused.
func (c *connection) post(event func()) {
	broker := c.broker()
	broker.Loop.Post(func() { broker.Host.Run(event) })
}

// arrive handles a request, after those before it.
func (c *connection) arrive(req request) {
	c.waiting = append(c.waiting, req)
	c.next()
}

// end closes the connection after all earlier requests have their responses.
func (c *connection) end() { c.arrive(request{}) }

// next handles queued requests until one does not complete immediately. Kafka
// processes one request per connection at a time.
func (c *connection) next() {
	if c.starting {
		return
	}
	c.starting = true
	for !c.busy && len(c.waiting) > 0 && !c.crowded() && !c.isClosed() {
		req := c.waiting[0]
		c.waiting = c.waiting[1:]
		c.handle(req)
	}
	c.starting = false
}

func (c *connection) handle(req request) {
	c.touch()
	if req.body == nil {
		c.hangUp()
		return
	}
	if c.renews(req) {
		return
	}
	if c.session.over(c.now()) {
		c.hangUp()
		return
	}
	c.busy = true
	info := c.info
	info.ClientID = req.clientID
	c.dispatcher.handle(&call{
		conn:        info,
		socket:      c,
		reply:       func(resp kmsg.Response) { c.reply(req, resp) },
		hangUp:      c.hangUp,
		ownsRequest: true,
	}, req.body)
}

func (c *connection) broker() *Broker { return c.dispatcher.broker }

// now returns the cluster's time.
func (c *connection) now() time.Time { return c.broker().Host.Now() }

// reply sends a response, or none if it is nil, and goes on to the next request.
func (c *connection) reply(req request, resp kmsg.Response) {
	host := c.broker().Host
	if host.Paused() {
		host.Run(func() { c.reply(req, resp) })
		return
	}
	if c.isClosed() {
		return
	}
	if !c.busy {
		panic("wire: " + kmsg.NameForKey(req.body.Key()) + " was answered twice")
	}
	c.busy = false
	c.touch()
	a := received{correlationID: req.correlationID, response: resp}
	if resp != nil {
		a.size = int64(roomFor(resp))
		if shape := c.broker().Shape; shape != nil {
			a.shape = shape(req.body)
		}
	}
	c.put(a)
	c.next()
}

// hangUp closes the connection after writing the responses so far. Queued
// requests are dropped.
func (c *connection) hangUp() {
	c.waiting = nil
	c.busy = true // permanently
	c.put(received{last: true})
}

// serve writes responses until the connection closes, and then cleans up.
func (c *connection) serve() {
	defer c.post(c.gone)
	defer c.close(false)
	c.post(c.watchIdle)
	c.write()
}

// gone releases the state that is tied to the connection.
func (c *connection) gone() {
	c.endIdle()
	if shares := c.broker().Shares; shares != nil {
		shares.Disconnected(c)
	}
}
