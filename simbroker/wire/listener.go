package wire

import (
	"crypto/tls"
	"net"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
)

// Listener configures one of a broker's listeners: its name and how clients
// authenticate.
type Listener struct {
	// Name is the listener's name in the broker properties. Its clients receive
	// the addresses of the other brokers' listeners with the same name.
	Name string
	// TLS is nil for plaintext.
	TLS *tls.Config
	// Principals maps a client certificate to a principal if the client does not
	// use SASL (security protocol SSL).
	Principals PrincipalRules
	// Mechanisms lists the enabled SASL mechanisms. If it is empty, clients do
	// not use SASL and are AnonymousPrincipal unless a certificate identifies
	// them.
	Mechanisms []sasl.Mechanism
	// Sessions holds the maximum session lifetime per mechanism
	// (connections.max.reauth.ms, KIP-368). 0 means unlimited.
	Sessions map[sasl.Mechanism]time.Duration
	// LoginSize is the maximum size of a SASL frame in bytes
	// (sasl.server.max.receive.size). 0 means Kafka's default.
	LoginSize int32
	// Users returns the users for a mechanism. It is called from events.
	Users func(sasl.Mechanism) sasl.Users
}

// boundListener is a listener bound to an address.
type boundListener struct {
	Listener
	port   binding
	socket net.Listener // nil while it is closed
}

// needsLogin reports whether clients must authenticate with SASL.
func (l Listener) needsLogin() bool { return len(l.Mechanisms) > 0 }
