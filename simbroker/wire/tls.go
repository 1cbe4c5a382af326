package wire

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
)

// Stores holds a TLS listener's keys and certificates in PEM format (KIP-651).
// An inline value takes precedence over a file.
type Stores struct {
	// KeyStore is a file with the broker's unencrypted PKCS#8 key and its
	// certificates. Key and Chain are the inline equivalents.
	KeyStore, Key, Chain string
	// TrustStore is a file with the CA certificates that verify client
	// certificates. Authorities is the inline equivalent.
	TrustStore, Authorities string
	// ClientAuth is none, requested or required, as in ssl.client.auth.
	ClientAuth string
	// Protocols lists the TLS versions, as in ssl.enabled.protocols. Empty
	// enables both supported versions, 1.2 and 1.3.
	Protocols string
}

// clientAuth are the values of ssl.client.auth.
var clientAuth = map[string]tls.ClientAuthType{
	"none": tls.NoClientCert, "requested": tls.VerifyClientCertIfGiven, "required": tls.RequireAndVerifyClientCert,
}

// ErrStores is wrapped by the errors of NewTLS.
var ErrStores = errors.New("expected a key in PKCS#8 and certificates, as PEM")

// NewTLS loads the stores. Certificates are validated against the system clock.
func NewTLS(s Stores) (*tls.Config, error) {
	if s.KeyStore == "" && s.Chain == "" {
		return nil, errors.New("no key store is configured: set ssl.keystore.location, or ssl.keystore.certificate.chain and ssl.keystore.key")
	}
	chain, key := []byte(s.Chain), []byte(s.Key)
	if s.Chain == "" {
		content, err := readFile(s.KeyStore)
		if err != nil {
			return nil, fmt.Errorf("key store: %w", err)
		}
		chain, key = content, content
	}
	certificate, err := tls.X509KeyPair(only("CERTIFICATE", chain), only("PRIVATE KEY", key))
	if err != nil {
		return nil, fmt.Errorf("key store %s: %w: %w", s.KeyStore, err, ErrStores)
	}
	mode, ok := clientAuth[s.ClientAuth]
	if !ok {
		return nil, fmt.Errorf("ssl.client.auth=%s; expected none, requested or required", s.ClientAuth)
	}
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, ClientAuth: mode, MinVersion: tls.VersionTLS12}
	switch older, newer := strings.Contains(s.Protocols, "TLSv1.2"), strings.Contains(s.Protocols, "TLSv1.3"); {
	case s.Protocols == "", older && newer:
	case older:
		config.MaxVersion = tls.VersionTLS12
	case newer:
		config.MinVersion = tls.VersionTLS13
	default:
		return nil, fmt.Errorf("ssl.enabled.protocols=%s; expected TLSv1.2, TLSv1.3 or both", s.Protocols)
	}
	if mode == tls.NoClientCert || s.TrustStore == "" && s.Authorities == "" {
		return config, nil // without a trust store, use the system's CA certificates
	}
	authorities := []byte(s.Authorities)
	if s.Authorities == "" {
		if authorities, err = readFile(s.TrustStore); err != nil {
			return nil, fmt.Errorf("trust store: %w", err)
		}
	}
	config.ClientCAs = x509.NewCertPool()
	if !config.ClientCAs.AppendCertsFromPEM(authorities) {
		return nil, fmt.Errorf("trust store %s: no certificate found: %w", s.TrustStore, ErrStores)
	}
	return config, nil
}

// only returns the PEM blocks of one type.
func only(kind string, content []byte) []byte {
	var blocks []byte
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == kind {
			blocks = append(blocks, pem.EncodeToMemory(block)...)
		}
	}
	return blocks
}

// keysTimeout is the timeout for fetching a key set.
const keysTimeout = 10 * time.Second

// ReadKeys reads the key set at a URL, whose scheme is file, http or https
// (sasl.oauthbearer.jwks.endpoint.url).
func ReadKeys(address string) (*sasl.Keys, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	if u.Scheme == "file" {
		document, err := readFile(u.Path)
		if err != nil {
			return nil, err
		}
		return sasl.ParseKeys(document)
	}
	response, err := (&http.Client{Timeout: keysTimeout}).Get(address)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	document, err := readLimited(address, response.Body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answers %s", address, response.Status)
	}
	return sasl.ParseKeys(document)
}
