package security

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"net"
	"path"
	"slices"
	"strings"
	"time"
)

// errKeyUsage is a check of Java's that crypto/x509 omits.
var errKeyUsage = errors.New("its key usage does not allow digital signatures")

// verifyBroker checks a broker's chain, and its name unless that is empty. Nil roots
// are the system's.
func verifyBroker(state tls.ConnectionState, roots *x509.CertPool, name string, now time.Time) error {
	leaf := state.PeerCertificates[0]
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), CurrentTime: now}
	for _, certificate := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(certificate)
	}
	chains, err := leaf.Verify(options)
	// Java does not check the key usage of a certificate that is itself in the truststore.
	pinned := slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool { return len(chain) == 1 })
	switch {
	case err != nil:
		return err
	case !pinned && leaf.KeyUsage != 0 && leaf.KeyUsage&x509.KeyUsageDigitalSignature == 0:
		return errKeyUsage
	case name == "":
		return nil
	}
	// Public CAs may issue neither of the forms that only Java accepts.
	if err = leaf.VerifyHostname(name); err != nil && roots != nil && slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool { return javaAccepts(chain, name) }) {
		return nil
	}
	return err
}

var nameConstraints = asn1.ObjectIdentifier{2, 5, 29, 30}

// javaAccepts applies the two rules by which Java accepts more host names than Go: a
// wildcard may be part of the first label, and the common name counts if there is no
// DNS name. crypto/x509 does not apply name constraints to either, so a chain that has
// any is not eligible.
func javaAccepts(chain []*x509.Certificate, host string) bool {
	for _, c := range chain {
		for _, extension := range c.Extensions {
			if extension.Id.Equal(nameConstraints) {
				return false
			}
		}
	}
	names := chain[0].DNSNames
	if len(names) == 0 {
		names = []string{chain[0].Subject.CommonName}
	}
	label, domain, _ := strings.Cut(strings.ToLower(strings.TrimSuffix(host, ".")), ".")
	return net.ParseIP(host) == nil && slices.ContainsFunc(names, func(name string) bool {
		pattern, parent, _ := strings.Cut(strings.ToLower(name), ".")
		if parent != domain || strings.ContainsAny(pattern, `?[\`) || parent == "" && strings.Contains(pattern, "*") {
			return false
		}
		matches, _ := path.Match(pattern, label) // only * is special, so the pattern is valid
		return matches
	})
}
