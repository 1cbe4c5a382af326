package wire

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
)

// maxLoginSize is the default of sasl.server.max.receive.size.
const maxLoginSize = 524288

// login is a connection's SASL authentication, which precedes all other
// requests (KIP-43, KIP-152). It handles one token at a time:
//
//	ApiVersions?  SaslHandshake v1  SaslAuthenticate…   ordinary requests
//	ApiVersions?  SaslHandshake v0  token…              tokens are bare frames
//
// Anything else closes the connection. A failed authentication gets Kafka's
// error message after connection.failed.authentication.delay.ms, and then the
// connection closes. A client whose session expires reauthenticates on the same
// connection; see renewal.
type login struct {
	conn      *connection
	state     loginState
	mechanism sasl.Mechanism
	exchange  sasl.Exchange
	bare      bool // tokens come without a header
	// settled is called after each frame with whether authentication continues.
	settled func(more bool)
	// before is the principal that is reauthenticating, or empty for the first
	// authentication.
	before string
}

type loginState int8

// Authentication states. One ApiVersions request may precede SaslHandshake.
const (
	awaitVersionsOrHandshake loginState = iota
	awaitHandshake
	awaitToken
)

// logIn reads and handles the authentication frames. It reports whether the
// client authenticated.
func (c *connection) logIn(from *bufio.Reader) bool {
	settled := make(chan bool, 1)
	l := &login{conn: c, settled: func(more bool) { settled <- more }}
	for {
		select {
		case c.slots <- struct{}{}:
		case <-c.closed:
			return false
		}
		content, err := readFrame(from, cmp.Or(c.listener.LoginSize, maxLoginSize))
		if err != nil {
			c.post(c.hangUp)
			return false
		}
		c.post(func() { l.handle(content) })
		select {
		case more := <-settled:
			if !more {
				return true
			}
		case <-c.closed:
			return false
		}
	}
}

// handle processes one frame.
func (l *login) handle(content []byte) {
	if l.state == awaitToken && l.bare {
		l.handleToken(content)
		return
	}
	req, err := decodeRequest(content, l.conn.broker().offered())
	if err != nil {
		l.conn.hangUp()
		return
	}
	l.handleRequest(l.call(req, func(resp kmsg.Response) {
		l.conn.put(received{correlationID: req.correlationID, response: resp})
	}))
}

// call creates the call for a request during authentication.
func (l *login) call(req request, reply func(kmsg.Response)) *call {
	info := l.conn.info
	info.ClientID = req.clientID
	c := &call{conn: info, hangUp: l.conn.hangUp, reply: reply}
	l.conn.dispatcher.address(c, req.body)
	return c
}

// handleRequest serves the requests that the current state allows.
func (l *login) handleRequest(c *call) {
	switch req := c.request.(type) {
	case *kmsg.ApiVersionsRequest:
		if l.state == awaitVersionsOrHandshake {
			l.tellVersions(c, req)
			return
		}
	case *kmsg.SASLHandshakeRequest:
		if l.state != awaitToken {
			l.conn.dispatcher.intercept(l.ending(c), func() { l.handshake(c, req) })
			return
		}
	case *kmsg.SASLAuthenticateRequest:
		if l.state == awaitToken {
			l.conn.dispatcher.intercept(l.ending(c), func() { l.authenticate(c, req) })
			return
		}
	}
	if l.state == awaitToken {
		l.fail(func() { c.refuse(errIllegalSASLState) })
		return
	}
	l.conn.hangUp()
}

// ending wraps a call so that authentication ends if a fault rejects it.
func (l *login) ending(c *call) *call {
	refused := *c
	refused.reply = func(resp kmsg.Response) {
		c.reply(resp)
		l.conn.hangUp()
	}
	return &refused
}

// tellVersions serves ApiVersions. An unsupported version also gets a response,
// and the client may then retry with a supported one (rule J3).
func (l *login) tellVersions(c *call, req *kmsg.ApiVersionsRequest) {
	reply := c.reply
	c.reply = func(resp kmsg.Response) {
		if resp.(*kmsg.ApiVersionsResponse).ErrorCode == 0 {
			l.state = awaitHandshake
		}
		reply(resp)
		l.settled(true)
	}
	l.conn.dispatcher.handle(c, req)
}

// handshake chooses the mechanism.
func (l *login) handshake(c *call, req *kmsg.SASLHandshakeRequest) {
	resp := kmsg.NewPtrSASLHandshakeResponse()
	listener := l.conn.listener
	offered := false
	for _, m := range listener.Mechanisms {
		resp.SupportedMechanisms = append(resp.SupportedMechanisms, string(m))
		offered = offered || string(m) == req.Mechanism
	}
	if !offered {
		resp.ErrorCode = codeOf(kafka.ErrUnsupportedSASLMechanism)
		l.fail(func() { c.send(resp) })
		return
	}
	if l.before != "" && req.Mechanism != string(l.conn.session.mechanism) {
		l.fail(func() {}) // Kafka sends no response
		return
	}
	l.mechanism = sasl.Mechanism(req.Mechanism)
	l.exchange = sasl.NewExchange(l.mechanism, listener.Users(l.mechanism))
	l.state, l.bare = awaitToken, req.Version == 0
	c.send(resp)
	l.settled(true)
}

// authenticate passes a token to the mechanism. The final response includes the
// session lifetime; 0 means unlimited.
func (l *login) authenticate(c *call, req *kmsg.SASLAuthenticateRequest) {
	token, done, err := l.exchange.Next(req.SASLAuthBytes)
	if err == nil && done {
		err = l.unchanged()
	}
	resp := refuseSASLAuthenticate(req, 0).(*kmsg.SASLAuthenticateResponse)
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = codeOf(errSASLAuthenticationFailed), l.failure(err)
		l.fail(func() { c.send(resp) })
		return
	}
	resp.SASLAuthBytes, resp.ErrorMessage = token, new(string) // not null
	l.passed(done)
	if done {
		resp.SessionLifetimeMillis = l.conn.session.lifetime.Milliseconds()
	}
	c.send(resp)
	l.settled(!done)
}

// unchanged rejects reauthentication as a different user.
func (l *login) unchanged() error {
	user := "User:" + l.exchange.User()
	if l.before == "" || user == l.before {
		return nil
	}
	dotted := func(principal string) string { return strings.Replace(principal, ":", ".", 1) }
	return &sasl.AuthenticationError{Message: fmt.Sprintf("Cannot change principals during re-authentication from %s: %s", dotted(l.before), dotted(user))}
}

// failure returns the message that the client receives for a failed
// authentication.
func (l *login) failure(err error) *string {
	failed := err.(*sasl.AuthenticationError)
	return &failed.Message
}

// handleToken passes a bare token to the mechanism. A failure gets no response.
func (l *login) handleToken(token []byte) {
	responded, done, err := l.exchange.Next(token)
	if err != nil {
		l.fail(func() {})
		return
	}
	l.passed(done)
	bare := binary.BigEndian.AppendUint32(nil, uint32(len(responded)))
	l.conn.put(received{bare: append(bare, responded...)})
	l.settled(!done)
}

// passed sets the client's principal if authentication is complete.
func (l *login) passed(done bool) {
	if done {
		l.conn.info.Principal = "User:" + l.exchange.User()
		l.conn.session.begin(l.conn.now(), l.mechanism, l.exchange, l.conn.listener.Sessions[l.mechanism])
	}
}

// fail responds and closes the connection, after a delay that slows password
// guessing.
func (l *login) fail(received func()) {
	broker := l.conn.broker()
	broker.Host.After(broker.Cluster.Config().Duration("connection.failed.authentication.delay.ms"), func() {
		l.conn.waiting = nil // it is not handled any more
		received()
		l.conn.hangUp()
	})
}
