package security

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// Settings configure a Connector. The zero value selects plaintext without
// authentication.
type Settings struct {
	// TLS is nil for plaintext.
	TLS *TLS
	// Login is nil for connections without SASL.
	Login *Login
	// Tunnel reaches brokers that have no direct route. Token endpoints and KDCs do
	// not use it.
	Tunnel Tunnel

	// Warn receives each distinct warning once. It may be nil, and must be safe
	// for concurrent use.
	Warn func(message string)
	// Now is the clock for certificates, tokens and backoff. Default: time.Now.
	Now func() time.Time
	// ConnectTimeout limits a dial with its TLS handshake, and each request for
	// credentials. Default: 5s.
	ConnectTimeout time.Duration
}

// Tunnel redirects connections. TLS and Kerberos still use the advertised names. The
// zero value connects directly.
type Tunnel struct {
	// Addresses maps an advertised host:port to the one that is dialed instead.
	Addresses map[string]string
	// Proxy is the host:port of a SOCKS5 proxy; empty for none.
	Proxy string
	// User and Password authenticate to the proxy if User is not empty.
	User     string
	Password Secret
}

// TLS holds the trusted CAs and the client certificate. Files may be PEM, DER,
// PKCS#12 or JKS.
type TLS struct {
	// CAFile is a file or directory of CA certificates. Default: the system trust
	// store.
	CAFile string
	// CASetting is what errors call the source of the CA certificates. Default: kafka.tls.ca_file.
	CASetting string
	// CertFile and KeyFile hold the client certificate chain and its key. For a
	// keystore, both name the same file.
	CertFile, KeyFile string
	// ServerName is the name expected in broker certificates. Default: the host
	// that is dialed.
	ServerName string
	// Insecure accepts any certificate.
	Insecure bool

	// SkipHostname verifies the certificate chain but not the name.
	SkipHostname bool
	// MinVersion is as in tls.Config.
	MinVersion uint16
	// CipherSuites lists the allowed suites by IANA name, separated by commas.
	// Default: those of crypto/tls.
	CipherSuites string
	// CAPEM, CertPEM and KeyPEM are inline alternatives to the files.
	CAPEM, CertPEM, KeyPEM Secret
	// CAPassword opens CAFile, KeystorePassword opens CertFile and KeyFile, and
	// KeyPassword decrypts the key.
	CAPassword, KeystorePassword, KeyPassword Secret
}

// Mechanism is the name of a SASL mechanism.
type Mechanism string

// The supported mechanisms.
const (
	Plain       Mechanism = "PLAIN"
	ScramSHA256 Mechanism = "SCRAM-SHA-256"
	ScramSHA512 Mechanism = "SCRAM-SHA-512"
	OAuthBearer Mechanism = "OAUTHBEARER"
	AWSMSKIAM   Mechanism = "AWS_MSK_IAM"
	GSSAPI      Mechanism = "GSSAPI"
)

// Login holds the SASL credentials.
type Login struct {
	Mechanism Mechanism
	// User and Password are for PLAIN and SCRAM.
	User     string
	Password Secret
	// OAuth is for OAUTHBEARER.
	OAuth OAuth
	// AWS is for AWS_MSK_IAM.
	AWS AWS
	// Kerberos is for GSSAPI.
	Kerberos Kerberos
}

// Secret returns the current value of a secret. Its error does not reveal it.
type Secret interface{ Value() (string, error) }

// A secretReader reads optional secrets and keeps the first error.
type secretReader struct{ err error }

func (r *secretReader) read(setting string, s Secret) string {
	if s == nil {
		return ""
	}
	text, err := s.Value()
	if err != nil && r.err == nil {
		r.err = authError(err, "%s %v", setting, err)
	}
	return text
}

// secretValues returns the secrets that are set and readable.
func secretValues(secrets ...Secret) (values []string) {
	var r secretReader
	for _, s := range secrets {
		if text := r.read("", s); text != "" {
			values = append(values, text)
		}
	}
	return values
}

// A revision is a hash that changes when credentials are rotated.
type revision = [sha256.Size]byte

func revisionOf(secrets []string, files ...string) revision {
	return sha256.Sum256(fmt.Appendf(nil, "%q %x", secrets, input.Digest(files...)))
}

func (t *TLS) revision() revision {
	if t == nil {
		return revision{}
	}
	return revisionOf(secretValues(t.CAPEM, t.CertPEM, t.KeyPEM, t.CAPassword, t.KeystorePassword, t.KeyPassword), t.CAFile, t.CertFile, t.KeyFile)
}

func (l *Login) secrets() []string {
	values := secretValues(l.Password, l.OAuth.ClientSecret, l.AWS.AccessKeyID, l.AWS.SecretAccessKey, l.AWS.SessionToken)
	return append(values, slices.Sorted(maps.Values(l.OAuth.Extensions))...) // in a fixed order, for revision
}

func (l *Login) revision() revision {
	if l == nil {
		return revision{}
	}
	return revisionOf(l.secrets(), l.OAuth.TokenFile, l.OAuth.AssertionFile,
		l.AWS.TokenFile, l.AWS.CredentialsFile, l.AWS.ConfigFile, l.Kerberos.KeytabFile, l.Kerberos.ConfigFile)
}
