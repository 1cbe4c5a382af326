package security

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/connect/ciphers"
)

// A tlsClient performs TLS handshakes with brokers.
type tlsClient struct {
	material
	now func() time.Time
	// requested holds the addresses that requested a client certificate in their
	// last handshake. TLS 1.3 reports a rejection only with the first response.
	requested sync.Map

	suites    *ciphers.List // nil for the defaults
	tls12Only sync.Map      // addresses; see unlistedSuite
}

func (c *tlsClient) handshake(ctx context.Context, conn net.Conn, address, host string) (net.Conn, error) {
	k, err := c.read()
	if err != nil {
		return nil, tlsError(err, "%v", err)
	}
	// A broker would close the connection without giving the reason.
	if own, now := k.certificate, c.now(); own != nil && (now.After(own.Leaf.NotAfter) || now.Before(own.Leaf.NotBefore)) {
		return nil, expiredError(nil, "the client certificate "+c.settings.certificateName(), own.Leaf)
	}
	config, requested := c.config(address, host, k.roots), false
	// The callback presents the certificate even if the broker does not list its
	// CA, so that the broker logs a rejected certificate and not a missing one.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		requested = true
		return cmp.Or(k.certificate, &tls.Certificate{}), nil
	}
	secured := tls.Client(conn, config)
	err = secured.HandshakeContext(ctx)
	c.requested.Store(address, requested)
	switch {
	case err == nil:
		return secured, nil
	case ctx.Err() != nil, errors.Is(err, errTryTLS12):
		return nil, err
	}
	c.tls12Only.Delete(address) // the broker may have been reconfigured
	if explained := c.clientCertificateError(err, address); explained != nil {
		return nil, explained
	}
	return nil, handshakeError(err, address, cmp.Or(c.settings.CASetting, "kafka.tls.ca_file"), true)
}

// config separates SNI from the name that is verified, which crypto/tls couples.
// Ingresses select the broker by SNI, so it stays the dialed host unless that is
// an IP address or a local tunnel.
func (c *tlsClient) config(address, host string, roots *x509.CertPool) *tls.Config {
	name := cmp.Or(c.settings.ServerName, host)
	config := &tls.Config{ServerName: host, MinVersion: c.settings.MinVersion, Time: c.now, InsecureSkipVerify: true} // see VerifyConnection
	if host == "localhost" || net.ParseIP(host) != nil {
		config.ServerName = name
	}
	if c.settings.SkipHostname {
		name = ""
	}
	if c.suites != nil {
		config.CipherSuites = c.suites.TLS12
		if _, fallback := c.tls12Only.Load(address); fallback || c.suites.TLS13 == nil {
			config.MaxVersion = tls.VersionTLS12
		} else if c.suites.TLS12 == nil {
			config.MinVersion = tls.VersionTLS13
		}
	}
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if c.suites != nil && state.Version == tls.VersionTLS13 && !slices.Contains(c.suites.TLS13, state.CipherSuite) {
			return c.unlistedSuite(address, state.CipherSuite)
		}
		if c.settings.Insecure {
			return nil
		}
		return verifyBroker(state, roots, name, c.now())
	}
	return config
}

// errTryTLS12 asks for one more connection, which will use TLS 1.2.
var errTryTLS12 = errors.New("the broker chose a TLS 1.3 cipher suite that is not listed")

// unlistedSuite ends a handshake before any credential is sent. crypto/tls always offers
// every TLS 1.3 suite, so only TLS 1.2 can make the broker choose a listed one.
func (c *tlsClient) unlistedSuite(address string, suite uint16) error {
	if c.suites.TLS12 == nil || c.settings.MinVersion == tls.VersionTLS13 {
		return tlsError(nil, "%s chose the cipher suite %s; add it to kafka.tls.cipher_suites or ssl.cipher.suites", address, tls.CipherSuiteName(suite))
	}
	c.tls12Only.Store(address, true)
	return errTryTLS12
}

// clientCertificate returns nil without TLS or without a client certificate.
func (c *tlsClient) clientCertificate() *x509.Certificate {
	if c != nil {
		if k, err := c.read(); err == nil && k.certificate != nil {
			return k.certificate.Leaf
		}
	}
	return nil
}

// clientCertificateError explains a TLS alert that the broker sent after it had
// requested a client certificate. It returns nil for other errors.
func (c *tlsClient) clientCertificateError(err error, address string) *Error {
	switch {
	case !c.requestedCertificate(address), alert(err) == "":
		return nil
	case c.clientCertificate() == nil:
		return tlsError(err, "%s requires a client certificate; %s", address, setCertificate)
	}
	return tlsError(err, "%s rejected the client certificate %s; %s", address, c.settings.certificateName(), trustCertificate)
}

// The fixes for a missing and a rejected client certificate.
const (
	setCertificate   = "set kafka.tls.cert_file and kafka.tls.key_file, or kafka.tls.keystore_file"
	trustCertificate = "add its CA to the brokers' truststore"
)

// requestedCertificate reports whether an address requested a client certificate in its last handshake.
func (c *tlsClient) requestedCertificate(address string) bool {
	requested, _ := c.requested.Load(address)
	return requested == true
}

// handshakeError explains a failed handshake with a broker or an HTTPS endpoint.
// Errors that are unrelated to TLS are returned unchanged.
func handshakeError(err error, address, caSetting string, broker bool) error {
	var (
		unknown x509.UnknownAuthorityError
		host    x509.HostnameError
		invalid x509.CertificateInvalidError
		record  tls.RecordHeaderError
	)
	switch {
	case errors.As(err, &unknown) && unknown.Cert != nil && slices.Contains([]x509.SignatureAlgorithm{x509.SHA1WithRSA, x509.ECDSAWithSHA1}, unknown.Cert.SignatureAlgorithm):
		return tlsError(err, "the certificate of %s is signed with SHA-1, which can be forged; reissue it with SHA-256, or add the certificate itself to %s", address, caSetting)
	case errors.As(err, &unknown):
		return tlsError(err, "the certificate of %s is signed by an untrusted CA%s; add that CA to %s", address, issuer(unknown.Cert), caSetting)
	case errors.As(err, &host):
		return hostnameError(host, address, broker)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return expiredError(err, "the certificate of "+address, invalid.Cert)
	case errors.As(err, &invalid):
		return tlsError(err, "the certificate of %s is not valid: %v", address, invalid)
	case errors.Is(err, errKeyUsage):
		return tlsError(err, "the certificate of %s is not valid: %v; reissue it with digitalSignature", address, err)
	case errors.As(err, &record):
		return tlsError(err, "the listener at %s does not use TLS; connect to a TLS listener, or disable TLS", address)
	case alert(err) != "":
		return tlsError(err, "%s rejected the TLS handshake (%s); enable TLS 1.3 there, or TLS 1.2 with an ECDHE cipher suite, and check kafka.tls.cipher_suites if it is set", address, alert(err))
	}
	return err
}

func hostnameError(err x509.HostnameError, address string, broker bool) *Error {
	names := slices.Clone(err.Certificate.DNSNames)
	for _, ip := range err.Certificate.IPAddresses {
		names = append(names, ip.String())
	}
	text, setting := fmt.Sprintf("is valid for %s, not %s; connect with one of those names", strings.Join(names, ", "), err.Host), "server_name"
	if len(names) == 0 {
		text, setting = "has no subject alternative name; reissue it with one", "skip_hostname_verification"
	}
	if broker {
		text += ", or set kafka.tls." + setting
	}
	return tlsError(err, "the certificate of %s %s", address, text)
}

func expiredError(cause error, subject string, c *x509.Certificate) *Error {
	const layout = "2006-01-02 15:04 MST"
	return tlsError(cause, "%s is only valid from %s to %s; renew it, or check the clock", subject, c.NotBefore.UTC().Format(layout), c.NotAfter.UTC().Format(layout))
}

func issuer(c *x509.Certificate) string {
	if c == nil || c.Issuer.String() == "" {
		return ""
	}
	return " (" + c.Issuer.String() + ")"
}

// alert returns the TLS alert that the peer sent, if any. crypto/tls exports no
// type for received alerts.
func alert(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return strings.TrimPrefix(op.Err.Error(), "tls: ")
	}
	return ""
}
