package security

import "net"

// A stage is how far an attempt to connect got.
type stage int

const (
	dialing     stage = iota // TCP and the TLS handshake
	negotiating              // ApiVersions and SASL
	connected
)

// stageOf returns the stage of an attempt from the result that franz-go reports.
func stageOf(conn net.Conn, err error) stage {
	switch {
	case err == nil:
		return connected
	case conn == nil:
		return dialing
	}
	return negotiating
}

// Hint guesses which setting made an address close its last connection without a response, and says
// how to change it. The text continues "ADDRESS closed the connection". It is empty without a guess.
//
// A proxy closes connections in the same way while no broker runs behind it. A hint is therefore only
// text, and only suits an address that has never returned metadata.
func (c *Connector) Hint(address string) string {
	reached, _ := c.stages.Load(address)
	switch {
	case reached == connected && c.auth == nil: // a SASL listener responds to ApiVersions, and to nothing else
		return "at the first request and may require SASL; set kafka.sasl.mechanism, or connect to another listener"
	case reached == connected:
		return ""
	case c.tls == nil:
		return "immediately and may require TLS; set kafka.tls.enabled, or connect to another listener"
	case c.tls.requestedCertificate(address) && c.tls.clientCertificate() == nil:
		return "and may require a client certificate; " + setCertificate
	case c.tls.requestedCertificate(address):
		return "and may not trust the client certificate " + c.tls.settings.certificateName() + "; " + trustCertificate
	case reached == dialing:
		return "during the TLS handshake and may not use TLS; connect to a TLS listener, or disable TLS"
	}
	return ""
}
