// Package tunnel reaches brokers whose advertised addresses have no direct route:
// through port-forwards, a SOCKS5 proxy, or both.
package tunnel

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"syscall"

	"golang.org/x/net/proxy"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
)

// A Route says how to reach addresses. The zero value connects directly.
type Route struct {
	// Addresses maps an advertised host:port to the one that is dialed instead.
	Addresses map[string]string
	// Proxy is the host:port of a SOCKS5 proxy, which also resolves names.
	Proxy string
	// User and Password authenticate to the proxy if User is not empty.
	User, Password string
}

// An Error is a failure to connect through a tunnel.
type Error struct {
	via   string
	cause error
}

// Error names the tunnel and the innermost cause.
func (e *Error) Error() string {
	cause := e.cause
	for errors.Unwrap(cause) != nil {
		cause = errors.Unwrap(cause)
	}
	text := strings.TrimPrefix(cause.Error(), "unknown error ") // the prefix of every SOCKS5 reply
	if _, own := errors.AsType[*proxyError](e.cause); own {
		text = "the proxy itself cannot be reached (" + text + "); start it, or correct its address"
	} else if strings.Contains(text, "authentication") {
		text += "; check kafka.socks5_username and kafka.socks5_password"
	}
	return e.via + ": " + text
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.cause }

// Same reports whether two addresses are equal as DNS names are.
func Same(a, b string) bool {
	return strings.EqualFold(strings.Replace(a, ".:", ":", 1), strings.Replace(b, ".:", ":", 1))
}

func (r Route) mapped(address string) (target string, found bool) {
	for advertised, local := range r.Addresses {
		if Same(advertised, address) {
			return local, true
		}
	}
	return address, false
}

// Advertised returns the address whose name the broker's certificate must have. That
// is address itself, unless it is the local end of exactly one mapping, as a bootstrap
// address often is.
func (r Route) Advertised(address string) string {
	var found []string
	for advertised, local := range r.Addresses {
		if Same(local, address) {
			found = append(found, advertised)
		}
	}
	if _, isAdvertised := r.mapped(address); isAdvertised || len(found) != 1 {
		return address
	}
	return found[0]
}

// Dial connects to an address. It applies the mapping first, and then the proxy.
func (r Route) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	target, mapped := r.mapped(address)
	var via []string
	if mapped {
		via = append(via, "mapped to "+target+" (kafka.address_map)")
	}
	dial := socket.Dial
	if r.Proxy != "" {
		dial, via = r.dialProxy, append(via, "through the proxy "+r.Proxy+" (kafka.socks5_proxy)")
	}
	conn, err := dial(ctx, network, target)
	switch {
	case via == nil:
		return conn, err
	case err != nil:
		return nil, &Error{strings.Join(via, ", "), err}
	}
	return &tunneled{Conn: conn, via: strings.Join(via, ", ")}, nil
}

// errNoResponse hides the end of the connection, which callers would blame on TLS alone.
var errNoResponse = errors.New("the connection closed before the broker's first byte, so the tunnel probably cannot reach it; " +
	"check the address and the tunnel's log, and then whether kafka.tls.enabled suits the listener")

// A tunneled connection may lead nowhere. ssh and kubectl port-forward accept it before they
// connect to the broker, and report a failure only by closing it.
type tunneled struct {
	net.Conn
	via       string
	responded atomic.Bool
}

func (c *tunneled) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.responded.Store(true)
	}
	return n, c.explain(err)
}

func (c *tunneled) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	return n, c.explain(err)
}

func (c *tunneled) explain(err error) error {
	closed := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	if closed && !c.responded.Load() {
		return &Error{c.via, errNoResponse}
	}
	return err
}

func (r Route) dialProxy(ctx context.Context, network, address string) (net.Conn, error) {
	var auth *proxy.Auth
	if r.User != "" {
		auth = &proxy.Auth{User: r.User, Password: r.Password}
	}
	dialer, err := proxy.SOCKS5(network, r.Proxy, auth, direct{})
	if err != nil {
		return nil, err
	}
	return dialer.(proxy.ContextDialer).DialContext(ctx, network, address)
}

// A proxyError is a failure to reach the proxy itself.
type proxyError struct{ error }

// Unwrap returns the cause.
func (e *proxyError) Unwrap() error { return e.error }

// direct opens the connection to the proxy.
type direct struct{}

func (d direct) Dial(network, address string) (net.Conn, error) {
	return d.DialContext(context.Background(), network, address)
}

func (direct) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := socket.Dial(ctx, network, address)
	if err != nil {
		return nil, &proxyError{err}
	}
	return conn, nil
}
