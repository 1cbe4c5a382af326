package scenario

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// Network is a Cluster of any brokers that speak the Kafka protocol over TCP.
// It opens one connection per broker and client ID on demand. It sends each
// request once, with the version set in the request.
type Network struct {
	Faults
	dialer    Dialer
	addresses map[int32]string
	conns     map[connKey]*conn
}

type connKey struct {
	broker       int32
	user, client string
}

// ErrNoFaults is returned by the Faults methods of a Network created without
// Faults.
var ErrNoFaults = errors.New("this cluster's processes cannot be controlled")

// Dial discovers a cluster's brokers through one of the bootstrap addresses
// (host:port). All brokers must already be registered. Faults may be nil.
func Dial(ctx context.Context, bootstrap []string, faults Faults) (*Network, error) {
	return Dialer{}.Dial(ctx, bootstrap, faults)
}

// A Dialer connects to a secured listener. The zero value uses plaintext.
type Dialer struct {
	// Connect opens a connection, with TLS if needed.
	Connect func(ctx context.Context, network, address string) (net.Conn, error)
	// SASL authenticates the connections that belong to no user of the scenario.
	SASL sasl.Mechanism
}

// Dial is like the function Dial but connects using d.
func (d Dialer) Dial(ctx context.Context, bootstrap []string, faults Faults) (*Network, error) {
	if faults == nil {
		faults = noFaults{}
	}
	n := &Network{Faults: faults, dialer: d, addresses: map[int32]string{}, conns: map[connKey]*conn{}}
	var errs []error
	for _, address := range bootstrap {
		err := n.discover(ctx, address)
		if err == nil {
			return n, nil
		}
		errs = append(errs, fmt.Errorf("dial %s: %w", address, err))
	}
	return nil, errors.Join(errs...)
}

func (n *Network) discover(ctx context.Context, address string) error {
	c, err := n.dialer.open(ctx, address, "")
	if err != nil {
		return err
	}
	defer c.Close()
	versions := kmsg.NewPtrApiVersionsRequest() // in version 0, which every broker reads
	resp, err := c.roundTrip(ctx, clientID, versions)
	if err != nil {
		return err
	}
	req := kmsg.NewPtrMetadataRequest()
	req.Version, req.Topics = preferred[req.Key()], []kmsg.MetadataRequestTopic{}
	for _, k := range resp.(*kmsg.ApiVersionsResponse).ApiKeys {
		if k.ApiKey == req.Key() {
			req.Version = min(req.Version, k.MaxVersion)
		}
	}
	if resp, err = c.roundTrip(ctx, clientID, req); err != nil {
		return err
	}
	for _, b := range resp.(*kmsg.MetadataResponse).Brokers {
		n.addresses[b.NodeID] = net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
	}
	return nil
}

// Close closes the connections.
func (n *Network) Close() {
	for _, c := range n.conns {
		c.Close()
	}
	clear(n.conns)
}

// Brokers implements Cluster.
func (n *Network) Brokers() []int32 { return slices.Sorted(maps.Keys(n.addresses)) }

// Now implements Cluster by the wall clock.
func (n *Network) Now() time.Time { return time.Now() }

// Wait implements Cluster.
func (n *Network) Wait(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// respondWithin is a Network's response timeout.
const respondWithin = 10 * time.Second

// Request implements Cluster. It replaces a connection that the broker has
// already closed, and discards a connection after an error.
func (n *Network) Request(ctx context.Context, broker int32, client string, req kmsg.Request) (kmsg.Response, error) {
	return n.request(ctx, n.addresses[broker], connKey{broker: broker, client: client}, req)
}

// request sends one request on the connection for key, which must lead to the
// given address.
func (n *Network) request(ctx context.Context, address string, key connKey, req kmsg.Request) (kmsg.Response, error) {
	if address == "" {
		return nil, fmt.Errorf("unknown broker %d", key.broker)
	}
	ctx, cancel := context.WithTimeout(ctx, respondWithin)
	defer cancel()
	c := n.conns[key]
	if c == nil || c.stale() {
		var err error
		if c, err = n.dialer.open(ctx, address, key.user); err != nil {
			delete(n.conns, key)
			return nil, err
		}
		n.conns[key] = c
	}
	resp, err := c.roundTrip(ctx, key.client, req)
	if err != nil {
		c.Close()
		delete(n.conns, key)
	}
	return resp, err
}

// processes returns the Faults that control the broker processes.
func (n *Network) processes() Faults { return n.Faults }

// conn is a connection that carries one request at a time.
type conn struct {
	net.Conn
	in          *bufio.Reader
	correlation int32
	used        time.Time
}

// open connects and authenticates, as a user of the scenario if one is given.
func (d Dialer) open(ctx context.Context, address, user string) (*conn, error) {
	if d.Connect == nil {
		d.Connect = new(net.Dialer).DialContext
	}
	if user != "" {
		d.SASL = scram.Auth{User: user, Pass: Password(user)}.AsSha256Mechanism()
	}
	raw, err := d.Connect(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: raw, in: bufio.NewReader(raw), used: time.Now()}
	if d.SASL != nil {
		if err := c.authenticate(ctx, d.SASL, address); err != nil {
			return nil, errors.Join(fmt.Errorf("authenticate as %s: %w", cmp.Or(user, "the configured user"), err), c.Close())
		}
	}
	return c, nil
}

func (c *conn) authenticate(ctx context.Context, mechanism sasl.Mechanism, address string) error {
	hello := kmsg.NewPtrSASLHandshakeRequest()
	hello.Version, hello.Mechanism = 1, mechanism.Name()
	resp, err := c.roundTrip(ctx, clientID, hello)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(resp.(*kmsg.SASLHandshakeResponse).ErrorCode); err != nil {
		return err
	}
	session, token, err := mechanism.Authenticate(ctx, address)
	if err != nil {
		return err
	}
	for done := false; !done || len(token) > 0; { // GSSAPI has a last message after it is done
		req := kmsg.NewPtrSASLAuthenticateRequest()
		req.Version, req.SASLAuthBytes = 2, token
		resp, err := c.roundTrip(ctx, clientID, req)
		if err != nil {
			return err
		}
		got := resp.(*kmsg.SASLAuthenticateResponse)
		if err := kerr.ErrorForCode(got.ErrorCode); err != nil || done {
			return err
		}
		if done, token, err = session.Challenge(got.SASLAuthBytes); err != nil {
			return err
		}
	}
	return nil
}

// idle is how long a connection may rest before it is probed for having been
// closed by the other side.
const idle = 100 * time.Millisecond

// stale reports whether the other side has closed the connection.
func (c *conn) stale() bool {
	if time.Since(c.used) < idle {
		return false
	}
	if err := c.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
		return true
	}
	_, err := c.in.Peek(1)
	return !errors.Is(err, context.DeadlineExceeded) && !isTimeout(err)
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

func (c *conn) roundTrip(ctx context.Context, client string, req kmsg.Request) (kmsg.Response, error) {
	defer func() { c.used = time.Now() }()
	deadline, _ := ctx.Deadline()
	if err := c.SetDeadline(deadline); err != nil {
		return nil, err
	}
	c.correlation++
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID(client))
	frame := formatter.AppendRequest(nil, req, c.correlation)
	if frame == nil {
		return nil, errors.New("the request has a string of more than 32,767 bytes")
	}
	if _, err := c.Write(frame); err != nil {
		return nil, err
	}
	resp := req.ResponseKind()
	if p, ok := req.(*kmsg.ProduceRequest); ok && p.Acks == 0 {
		return resp, nil
	}
	body, err := c.readFrame()
	if err != nil {
		return nil, err
	}
	return resp, c.decode(body, req, resp)
}

const maxFrame = 1 << 28

func (c *conn) readFrame() ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(c.in, size[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(size[:])
	if n < 4 || n > maxFrame {
		return nil, fmt.Errorf("invalid response size %d", n)
	}
	body := make([]byte, n)
	_, err := io.ReadFull(c.in, body)
	return body, err
}

// apiVersions is the only API whose response header is never flexible (rule
// J3).
const apiVersions = 18

func (c *conn) decode(body []byte, req kmsg.Request, resp kmsg.Response) error {
	if got := int32(binary.BigEndian.Uint32(body)); got != c.correlation {
		return fmt.Errorf("response has correlation ID %d, expected %d", got, c.correlation)
	}
	body = body[4:]
	if resp.IsFlexible() && req.Key() != apiVersions {
		tags, n := binary.Uvarint(body)
		if n <= 0 || tags != 0 {
			return fmt.Errorf("response header has %d unexpected tagged fields", tags)
		}
		body = body[n:]
	}
	if err := resp.ReadFrom(body); err != nil {
		return fmt.Errorf("read %s v%d: %w", kmsg.NameForKey(req.Key()), req.GetVersion(), err)
	}
	return nil
}

// noFaults implements Faults for a cluster whose processes cannot be
// controlled.
type noFaults struct{}

func (noFaults) Pause(context.Context, int32) error  { return ErrNoFaults }
func (noFaults) Resume(context.Context, int32) error { return ErrNoFaults }
func (noFaults) Kill(context.Context, int32) error   { return ErrNoFaults }
func (noFaults) Stop(context.Context, int32) error   { return ErrNoFaults }
func (noFaults) Start(context.Context, int32) error  { return ErrNoFaults }
