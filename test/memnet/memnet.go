// Package memnet runs a test on an in-memory network and a simulated clock. The clock
// of testing/synctest stops while a goroutine waits for a real socket. Without sockets,
// timeouts take no real time and do not depend on the machine's load.
package memnet

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
)

// Test runs test with socket.Dial, socket.Listen and http.Get on a new network. These
// are global, so no test may run in parallel with it.
func Test(t *testing.T, test func(*testing.T)) {
	dial, listen, transport := socket.Dial, socket.Listen, http.DefaultClient.Transport
	defer func() { socket.Dial, socket.Listen, http.DefaultClient.Transport = dial, listen, transport }()
	n := &network{listeners: map[netip.AddrPort]*listener{}, lastPort: 30000}
	socket.Dial, socket.Listen = n.dial, n.listen
	http.DefaultClient.Transport = &http.Transport{DialContext: n.dial, DisableKeepAlives: true}
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Hour) }) // lets the timers of closed clients end
		test(t)
	})
}

// network connects IP addresses with pipes.
type network struct {
	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
	lastPort  uint16
}

func (n *network) listen(_, address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		n.lastPort++
		at = netip.AddrPortFrom(at.Addr(), n.lastPort)
	}
	if l := n.listeners[at]; l != nil && l.open.Err() == nil {
		return nil, failure("listen", syscall.EADDRINUSE)
	}
	l := &listener{at: at, backlog: make(chan net.Conn)}
	l.open, l.close = context.WithCancel(context.Background())
	n.listeners[at] = l
	return l, nil
}

func (n *network) dial(ctx context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	l := n.listeners[to]
	n.mu.Unlock()
	if l == nil {
		return nil, failure("dial", syscall.ECONNREFUSED)
	}
	client, server := net.Pipe()
	reset := new(atomic.Bool)
	select {
	case l.backlog <- conn{server, l.Addr(), reset}:
		return conn{client, l.Addr(), reset}, nil
	case <-l.open.Done():
		return nil, failure("dial", syscall.ECONNREFUSED)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// failure has the form of the system's network errors.
func failure(op string, errno syscall.Errno) error {
	return &net.OpError{Op: op, Net: "tcp", Err: os.NewSyscallError(op, errno)}
}

type listener struct {
	at      netip.AddrPort
	backlog chan net.Conn
	open    context.Context
	close   context.CancelFunc
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.backlog:
		return c, nil
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.close()
	return nil
}

// conn is a pipe with TCP addresses and errors. Both ends have the listener's address.
type conn struct {
	net.Conn
	at    net.Addr
	reset *atomic.Bool // shared by both ends
}

func (c conn) LocalAddr() net.Addr  { return c.at }
func (c conn) RemoteAddr() net.Addr { return c.at }

// SetLinger with 0 makes Close reset the connection, as on a TCP socket.
func (c conn) SetLinger(seconds int) error {
	c.reset.Store(seconds == 0)
	return nil
}

func (c conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.EOF) && c.reset.Load() {
		err = failure("read", syscall.ECONNRESET)
	}
	return n, err
}

func (c conn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if errors.Is(err, io.ErrClosedPipe) {
		err = failure("write", syscall.EPIPE)
	}
	return n, err
}
