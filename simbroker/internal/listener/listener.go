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

// listenerSetting is a listener as a broker's properties describe it.
type Listener struct {
	Name, Host   string
	Port         int          // 0 lets the system choose
	Advertised   *HostPort    // nil for where it listens
	Address      *net.TCPAddr // nil without TCP
	protocol     string
	mechanisms   []sasl.Mechanism // none without SASL
	sessions     map[sasl.Mechanism]time.Duration
	saslMaxBytes int32
	passwords    map[string]string
	tokens       sasl.TokenValidator // nil without OAUTHBEARER
	tls          *tls.Config         // nil in clear
	principals   wire.PrincipalRules
}

// advertisement is where clients are told to find a listener.
type HostPort struct {
	Host string
	Port int // 0 for the port on which it listens
}

// The security protocols that there are.
const (
	plaintext     = "PLAINTEXT"
	ssl           = "SSL"
	saslPlaintext = "SASL_PLAINTEXT"
	saslSSL       = "SASL_SSL"
)

// parseListener reads an entry of a property.
func parseListener(property, entry string) (Listener, error) {
	fail := func(why string) (Listener, error) {
		return Listener{}, fmt.Errorf("%s: %q: %s; expected NAME://HOST:PORT", property, entry, why)
	}
	name, address, ok := strings.Cut(entry, "://")
	if !ok || name == "" {
		return fail("it has no name")
	}
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return fail("it has no port")
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return fail("its port is no number from 0 to 65535")
	}
	return Listener{Name: strings.ToUpper(name), Host: host, Port: int(port)}, nil
}

// BindAddress returns the host:port to listen on.
func (l *Listener) BindAddress() string { return net.JoinHostPort(l.Host, strconv.Itoa(l.Port)) }
