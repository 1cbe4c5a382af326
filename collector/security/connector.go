package security

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/lso-exporter/lso-exporter/internal/connect/ciphers"
	"github.com/lso-exporter/lso-exporter/internal/connect/tunnel"
)

// Connector opens connections to brokers. The clients of one cluster should share
// it, so that they share tokens and backoff. It is safe for concurrent use.
type Connector struct {
	settings Settings
	tls      *tlsClient     // nil for plaintext
	auth     *authenticator // nil without SASL
	gate     gate
	warned   sync.Map // the warnings already passed on
	stages   sync.Map // the stage of the last connection, by address
}

// New returns a connector, or an error if a file is invalid. It opens no
// connection.
func New(settings Settings) (*Connector, error) {
	if settings.Now == nil {
		settings.Now = time.Now
	}
	settings.ConnectTimeout = cmp.Or(settings.ConnectTimeout, 5*time.Second)
	c := &Connector{settings: settings, gate: gate{now: settings.Now, closed: make(map[string]*closure)}}
	if settings.TLS != nil {
		c.tls = &tlsClient{material: material{settings: *settings.TLS, warn: c.warn}, now: settings.Now}
		if _, err := c.tls.read(); err != nil {
			return nil, err
		}
		if names := settings.TLS.CipherSuites; names != "" {
			suites, err := ciphers.Select(strings.Split(names, ","))
			if err != nil {
				return nil, fmt.Errorf("kafka.tls.cipher_suites %w", err)
			}
			c.tls.suites = &suites
		}
	}
	if settings.Login != nil && settings.Login.Mechanism != "" {
		var err error
		if c.auth, err = newAuthenticator(settings); err != nil {
			return nil, err
		}
	}
	c.warnIfInsecure()
	return c, nil
}

// InClear returns a connector for plaintext connections without authentication.
func InClear() *Connector {
	c, err := New(Settings{})
	if err != nil {
		panic("security: " + err.Error()) // no file is read
	}
	return c
}

func (c *Connector) warnIfInsecure() {
	if c.tls != nil && c.settings.TLS.Insecure {
		c.warn("INSECURE: kafka.tls.insecure_skip_verify accepts any certificate, so an attacker on the network can read and change all traffic, including credentials")
	}
	if c.auth == nil {
		return
	}
	login := c.settings.Login
	if c.tls == nil && slices.Contains([]Mechanism{Plain, OAuthBearer, AWSMSKIAM}, login.Mechanism) {
		c.warn("kafka.sasl.mechanism %s without kafka.tls.enabled sends credentials in plaintext", login.Mechanism)
	}
	if remotePlaintext(login.OAuth.TokenURL) {
		c.warn("kafka.sasl.oauth.token_url with http sends the client secret and the token in plaintext")
	}
}

func (c *Connector) warn(format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	if _, repeated := c.warned.LoadOrStore(message, true); !repeated && c.settings.Warn != nil {
		c.settings.Warn(message)
	}
}

// Close stops the renewal of tokens and tickets. It closes no connection.
func (c *Connector) Close() {
	if c.auth != nil {
		c.auth.close()
	}
}

// Options make a franz-go client connect through c.
func (c *Connector) Options() []kgo.Opt {
	options := []kgo.Opt{kgo.Dialer(c.dial), kgo.WithHooks(hook{c})}
	if c.auth != nil {
		options = append(options, kgo.SASL(c.auth))
	}
	return options
}

// Transport returns the dialer and the SASL mechanism, which may be nil, for a
// client other than franz-go.
func (c *Connector) Transport() (func(ctx context.Context, network, address string) (net.Conn, error), sasl.Mechanism) {
	if c.auth == nil {
		return c.dial, nil
	}
	return c.dial, c.auth
}

// Principal returns the exporter's Kafka principal under the brokers' default
// mapping rules.
func (c *Connector) Principal() string {
	if c.auth != nil {
		return "User:" + c.auth.principal()
	}
	if certificate := c.tls.clientCertificate(); certificate != nil {
		return "User:" + certificate.Subject.String()
	}
	return "User:ANONYMOUS"
}

// dial opens a connection unless the address is in backoff. It obtains the
// credentials first, so that a broker sees no connection that cannot succeed.
func (c *Connector) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if err := c.gate.check(address, c.revision); err != nil {
		return nil, err
	}
	if c.auth != nil {
		if err := c.auth.prepare(ctx); err != nil {
			return nil, held(err)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, c.settings.ConnectTimeout)
	defer cancel()
	var secrets secretReader
	t := c.settings.Tunnel
	route := tunnel.Route{Addresses: t.Addresses, Proxy: t.Proxy, User: t.User, Password: secrets.read("kafka.socks5_password", t.Password)}
	if secrets.err != nil {
		return nil, held(secrets.err)
	}
	conn, err := c.open(ctx, route, network, address)
	if errors.Is(err, errTryTLS12) {
		return c.open(ctx, route, network, address)
	}
	return conn, err
}

// open connects along a route, and performs the TLS handshake.
func (c *Connector) open(ctx context.Context, route tunnel.Route, network, address string) (net.Conn, error) {
	conn, err := route.Dial(ctx, network, address)
	if err != nil || c.tls == nil {
		return conn, err
	}
	host, _, _ := net.SplitHostPort(route.Advertised(address))
	secured, err := c.tls.handshake(ctx, conn, address, host)
	if err != nil {
		conn.Close()
	}
	return secured, err
}

// held marks an error as raised before any broker was contacted.
func held(err error) error {
	if known, ok := errors.AsType[*Error](err); ok {
		return &Error{Kind: known.Kind, Text: known.Text, Cause: ErrHeld}
	}
	return err
}

func (c *Connector) revision() revision {
	return sha256.Sum256(fmt.Append(nil, c.settings.TLS.revision(), c.settings.Login.revision()))
}

// hook receives the result of each connection attempt from franz-go.
type hook struct{ *Connector }

// OnBrokerConnect implements kgo.HookBrokerConnect. err includes SASL failures.
func (h hook) OnBrokerConnect(broker kgo.BrokerMetadata, _ time.Duration, conn net.Conn, err error) {
	address := net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port)))
	h.stages.Store(address, stageOf(conn, err))
	if err == nil {
		h.gate.succeeded(address)
		return
	}
	explained := h.connectError(err, address)
	if explained == nil || errors.Is(err, ErrHeld) || rateLimited(err) {
		return
	}
	if h.auth != nil && errors.Is(err, kerr.SaslAuthenticationFailed) {
		h.auth.invalidate()
	}
	// A plaintext connection cannot lock an account.
	h.gate.failed(address, err, explained, h.revision(), h.tls != nil || h.auth != nil)
}
