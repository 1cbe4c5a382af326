package security

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"sync"

	"github.com/lso-exporter/lso-exporter/internal/connect/keystore"
)

// material holds the decoded TLS files and reloads them when they change. An
// invalid file leaves the previous version in use, because a certificate and its
// key cannot be replaced atomically.
type material struct {
	settings TLS
	warn     func(format string, args ...any)

	mu       sync.Mutex
	last     *keys
	revision revision // of last; decrypting a keystore is too slow for each connection
}

type keys struct {
	roots       *x509.CertPool   // nil for the system trust store
	certificate *tls.Certificate // nil without a client certificate
}

// read returns the latest valid keys. It fails only if there never were any.
func (m *material) read() (*keys, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	current := m.settings.revision()
	if current == m.revision {
		return m.last, nil
	}
	fresh, err := m.settings.load()
	switch {
	case err == nil:
		m.last, m.revision = fresh, current
	case m.last == nil:
		return nil, err
	default:
		m.warn("%v; the previous certificates stay in use", err)
	}
	return m.last, nil
}

func (t *TLS) load() (*keys, error) {
	var r secretReader
	password, keyPassword := r.read("kafka.tls.keystore_password", t.KeystorePassword), r.read("kafka.tls.key_password", t.KeyPassword)
	ca := keystore.Source{Path: t.CAFile, PEM: r.read("kafka.tls.ca_pem", t.CAPEM), Password: r.read("kafka.tls.ca_password", t.CAPassword)}
	cert := keystore.Source{Path: t.CertFile, PEM: r.read("kafka.tls.cert_pem", t.CertPEM), Password: password, KeyPassword: keyPassword}
	key := keystore.Source{Path: t.KeyFile, PEM: r.read("kafka.tls.key_pem", t.KeyPEM), Password: password, KeyPassword: keyPassword}
	if r.err != nil {
		return nil, r.err
	}
	roots, err := loadCAs(ca)
	if err != nil || cert.Path == "" && cert.PEM == "" {
		return &keys{roots: roots}, err
	}
	chain, err := keystore.Certificates(cert)
	if err != nil {
		return nil, fmt.Errorf("client certificate %s %w", t.certificateName(), err)
	}
	pair, err := keystore.KeyPair(key, chain)
	if err != nil {
		return nil, fmt.Errorf("client key %s %w", cmp.Or(t.KeyFile, "kafka.tls.key_pem"), err)
	}
	return &keys{roots, pair}, nil
}

func (t *TLS) certificateName() string { return cmp.Or(t.CertFile, "kafka.tls.cert_pem") }

func loadCAs(source keystore.Source) (*x509.CertPool, error) {
	roots, err := keystore.CAs(source)
	if err != nil {
		return nil, tlsError(err, "CA bundle %s %v", cmp.Or(source.Path, "kafka.tls.ca_pem"), err)
	}
	return roots, nil
}
