// Package listener parses and validates a simulated broker's listener properties:
// addresses, advertised addresses, TLS and SASL. Package wire opens the sockets.
package listener

import (
	"crypto/tls"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// Listener is one listener of a broker.
type Listener struct {
	Name, Host   string
	Port         int          // 0 lets the system choose
	Advertised   *HostPort    // nil advertises the bound address
	Address      *net.TCPAddr // bound address; nil without TCP
	protocol     string
	mechanisms   []sasl.Mechanism // empty without SASL
	sessions     map[sasl.Mechanism]time.Duration
	saslMaxBytes int32
	passwords    map[string]string
	tokens       sasl.TokenValidator // nil without OAUTHBEARER
	tls          *tls.Config         // nil without TLS
	principals   wire.PrincipalRules
}

// HostPort is a listener's advertised address.
type HostPort struct {
	Host string
	Port int // 0 advertises the bound port
}

// Kafka's security protocols.
const (
	plaintext     = "PLAINTEXT"
	ssl           = "SSL"
	saslPlaintext = "SASL_PLAINTEXT"
	saslSSL       = "SASL_SSL"
)

// parseListener parses one NAME://HOST:PORT entry of the named property.
func parseListener(property, entry string) (Listener, error) {
	fail := func(why string) (Listener, error) {
		return Listener{}, fmt.Errorf("%s: %q: %s; expected NAME://HOST:PORT", property, entry, why)
	}
	name, address, ok := strings.Cut(entry, "://")
	if !ok || name == "" {
		return fail("missing name")
	}
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return fail("missing port")
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return fail("port must be an integer from 0 to 65535")
	}
	return Listener{Name: strings.ToUpper(name), Host: host, Port: int(port)}, nil
}

// BindAddress returns the host:port to listen on.
func (l *Listener) BindAddress() string { return net.JoinHostPort(l.Host, strconv.Itoa(l.Port)) }
