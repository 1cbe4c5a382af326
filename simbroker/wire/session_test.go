package wire

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
)

// lasting returns a broker at which sessions of alice and bob last a minute.
func lasting(t *testing.T) *guarded {
	t.Helper()
	return newGuardedBy(t, nil, Listener{
		Name: "SASL", Mechanisms: []sasl.Mechanism{sasl.Plain, sasl.ScramSHA256},
		Sessions: map[sasl.Mechanism]time.Duration{sasl.Plain: time.Minute},
		Users: func(sasl.Mechanism) sasl.Users {
			return sasl.Users{Passwords: map[string]string{"alice": "secret", "bob": "other"}}
		},
	})
}

// reauthenticate reauthenticates an authenticated connection.
func reauthenticate(c *client, mechanism, token string) (handshake int16, authenticated *kmsg.SASLAuthenticateResponse) {
	c.t.Helper()
	if code := roundTrip[*kmsg.SASLHandshakeResponse](c, handshakeRequest(1, mechanism)).ErrorCode; code != 0 {
		return code, nil
	}
	req := authenticateRequest(2, "")
	req.SASLAuthBytes = []byte(token)
	return 0, roundTrip[*kmsg.SASLAuthenticateResponse](c, req)
}

const (
	alice = "\x00alice\x00secret"
	bob   = "\x00bob\x00other"
)

// KIP-368: the client receives its session lifetime and continues if it
// reauthenticates in time. Otherwise its next request closes the connection.
func TestSessions(t *testing.T) {
	served := func(t *testing.T, c *client) {
		t.Helper()
		if got := roundTrip[*kmsg.ApiVersionsResponse](c, versionsRequest(4)); got.ErrorCode != 0 {
			t.Errorf("ApiVersions: %d", got.ErrorCode)
		}
	}
	open := func(t *testing.T, g *guarded) *client {
		t.Helper()
		c := g.dial()
		code, got := reauthenticate(c, "PLAIN", alice)
		if code != 0 || got.ErrorCode != 0 || got.SessionLifetimeMillis != 60_000 {
			t.Fatalf("handshake %d, authenticate %+v", code, got)
		}
		return c
	}
	t.Run("logged in again", func(t *testing.T) {
		g := lasting(t)
		c := open(t, g)
		for range 3 {
			g.advance(59 * time.Second)
			served(t, c)
			if code, got := reauthenticate(c, "PLAIN", alice); code != 0 || got.ErrorCode != 0 || got.SessionLifetimeMillis != 60_000 {
				t.Fatalf("handshake %d, authenticate %+v", code, got)
			}
		}
		g.advance(61 * time.Second)
		c.send(1, versionsRequest(4))
		c.closed(false)
	})
	t.Run("too late, and no request is left", func(t *testing.T) {
		g := lasting(t)
		c := open(t, g)
		g.advance(time.Hour)
		if code, got := reauthenticate(c, "PLAIN", alice); code != 0 || got.ErrorCode != 0 {
			t.Errorf("handshake %d, authenticate %+v", code, got)
		}
		served(t, c)
	})
	t.Run("too soon", func(t *testing.T) {
		g := lasting(t)
		c := open(t, g)
		reauthenticate(c, "PLAIN", alice)
		if code, _ := reauthenticate(c, "PLAIN", alice); code != 34 {
			t.Errorf("a second handshake within a second is answered %d, want ILLEGAL_SASL_STATE(34)", code)
		}
		served(t, c)
	})
	t.Run("by another mechanism", func(t *testing.T) {
		c := open(t, lasting(t))
		c.send(1, handshakeRequest(1, "SCRAM-SHA-256"))
		c.closed(false)
	})
	for name, test := range map[string]struct{ token, message string }{
		"as another":            {bob, "Cannot change principals during re-authentication from User.alice: User.bob"},
		"with a wrong password": {"\x00alice\x00wrong", "Authentication failed: Invalid username or password"},
	} {
		t.Run(name, func(t *testing.T) {
			c := open(t, lasting(t))
			code, got := reauthenticate(c, "PLAIN", test.token)
			if code != 0 || got.ErrorCode != 58 || *got.ErrorMessage != test.message {
				t.Errorf("handshake %d, authenticate %+v", code, got)
			}
			c.closed(false)
		})
	}
}
