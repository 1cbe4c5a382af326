package wire

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
)

// Server serves one broker's clients. Without a listener, it serves only
// in-process calls to Handle.
type Server struct {
	// OpenListener, if set before Listen, replaces the system's TCP sockets.
	OpenListener func(network, address string) (net.Listener, error)

	dispatcher *dispatcher

	mu      sync.Mutex // guards the state that accept goroutines share with events
	bound   []*boundListener
	conns   map[*connection]string // and the addresses that they are from
	limits  Limits
	changed *sync.Cond     // when a connection ends, a listener closes or limits change
	running sync.WaitGroup // goroutines
}

// NewServer returns a server for a broker. Events may change the Broker's
// fields later.
func NewServer(broker *Broker) *Server {
	s := &Server{dispatcher: &dispatcher{broker: broker, handlers: handlers}, conns: make(map[*connection]string)}
	s.changed = sync.NewCond(&s.mu)
	return s
}

// Versions returns the API versions that the broker supports.
func (s *Server) Versions() Versions { return s.dispatcher.broker.offered() }

// Handle serves one request and must be called from an event. The request's
// version must be supported (see Versions.Check), except for ApiVersions. reply
// is called from this or a later event with the response, whose version is set.
// It receives nil if Kafka sends no response (acks=0). It is never called if
// Kafka would hang (rule A5) or the broker dies. Neither side may modify the
// request or response afterwards.
//
// If Broker.Shape truncates the response, reply receives nil. If it throttles
// the response, reply is called when the last byte would arrive.
func (s *Server) Handle(conn ConnInfo, req kmsg.Request, reply func(kmsg.Response)) {
	c := &call{conn: conn, hangUp: func() { reply(nil) }}
	c.reply = func(resp kmsg.Response) {
		var shape Shape
		if resp != nil && c.broker.Shape != nil {
			shape = c.broker.Shape(req)
		}
		if shape == (Shape{}) {
			reply(resp)
			return
		}
		switch size := len(appendResponse(nil, 0, resp)); {
		case size <= shape.Bytes:
			reply(resp)
		case shape.Cut:
			reply(nil)
		default:
			trickle(c.broker.Host, shape, size, func() { reply(resp) })
		}
	}
	s.dispatcher.handle(c, req)
}

// trickle calls arrived when the last byte would have arrived over a
// connection.
func trickle(clk clock.Clock, shape Shape, left int, arrived func()) {
	if left <= shape.Bytes {
		arrived()
		return
	}
	clk.After(shape.Every, func() { trickle(clk, shape, left-shape.Bytes, arrived) })
}

// Listen opens a listener on a TCP address (host:port; port 0 lets the system
// choose) and accepts connections. It returns the address to advertise. The
// server keeps the port until Close, even after Kill or Stop. A server may have
// several listeners.
func (s *Server) Listen(l Listener, address string) (*net.TCPAddr, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, err := s.bind(address)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", address, err)
	}
	e := &boundListener{Listener: l, port: p}
	if err := s.open(e); err != nil {
		p.release()
		return nil, fmt.Errorf("listen on %s: %w", address, err)
	}
	s.bound = append(s.bound, e)
	return p.addr, nil
}

// Start reopens the listeners after Kill or Stop. It does nothing if Listen was
// never called.
func (s *Server) Start() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.bound {
		if e.socket != nil {
			continue
		}
		if err := s.open(e); err != nil {
			return fmt.Errorf("listen on %s: %w", e.port.addr, err)
		}
	}
	return nil
}

// Kill resets all connections and refuses new ones, like a killed process. It
// must be called from an event. No earlier request is handled afterwards.
func (s *Server) Kill() {
	s.dispatcher.memory.fetches.clear()
	s.shut(true)
}

// Stop closes all connections and refuses new ones, as at the end of a
// controlled shutdown. It must be called from an event.
func (s *Server) Stop() {
	s.dispatcher.memory.fetches.clear()
	s.shut(false)
}

// Close stops the server permanently and waits for its goroutines. It must not
// be called from an event.
func (s *Server) Close() {
	s.shut(false)
	s.mu.Lock()
	for _, e := range s.bound {
		e.port.release()
	}
	s.bound = nil
	s.mu.Unlock()
	s.running.Wait()
}

// open starts to accept connections; s.mu is held.
func (s *Server) open(e *boundListener) error {
	socket, err := e.port.listen()
	if err != nil {
		return err
	}
	e.socket = socket
	s.running.Add(1)
	go s.accept(e, socket)
	return nil
}

// shut closes the listeners and every connection.
func (s *Server) shut(reset bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.bound {
		if e.socket != nil {
			e.socket.Close()
			e.socket = nil
		}
	}
	for c := range s.conns {
		c.close(reset)
	}
	clear(s.conns)
	s.changed.Broadcast()
}

// accept serves connections until the listener is closed.
func (s *Server) accept(e *boundListener, from net.Listener) {
	defer s.running.Done()
	for {
		socket, err := from.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return
			}
			continue // the client was gone before it was accepted
		}
		s.serve(e, from, socket)
	}
}

// serve starts a connection, unless the broker has died since it was accepted.
func (s *Server) serve(e *boundListener, from net.Listener, socket net.Conn) {
	c := newConnection(s.dispatcher, e.Listener, socket, &s.running)
	address := strings.TrimPrefix(c.info.ClientHost, "/")
	s.mu.Lock()
	defer s.mu.Unlock()
	if ok, reset := s.admit(e, from, address); !ok {
		c.close(reset)
		return
	}
	s.conns[c] = address
	s.running.Add(2)
	go func() {
		defer s.running.Done()
		c.read()
	}()
	go func() {
		defer s.running.Done()
		defer s.forget(c)
		c.serve()
	}()
}

// forget removes a closed connection.
func (s *Server) forget(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
	s.changed.Broadcast()
}
