// Package keystore reads CA certificates and client key pairs from PEM, DER,
// PKCS#12 and JKS. It detects the format from the content, because keytool
// writes PKCS#12 into files named *.jks.
//
// An error is a predicate that follows the name of the file or setting: the
// cause and, after a semicolon, the fix. It never quotes content.
package keystore

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// A Source is a file, or PEM text given in the configuration.
type Source struct {
	Path string
	PEM  string
	// Password opens a PKCS#12 or JKS store.
	Password string
	// KeyPassword decrypts private keys. Either password defaults to the other.
	KeyPassword string
}

// contents holds the entries of a source.
type contents struct {
	certificates []*x509.Certificate
	// keys are decrypted on demand: a truststore does not need them.
	keys []func() (crypto.PrivateKey, error)
}

var errNoCertificate = errors.New("contains no certificate; use a PEM, DER, PKCS#12 or JKS file")

// CAs returns the certificates of a file or directory. It returns nil, which
// selects the system trust store, for an empty source. Files in a directory that
// yield no certificate are skipped: a Secret may also hold passwords.
func CAs(s Source) (*x509.CertPool, error) {
	if s.Path == "" && s.PEM == "" {
		return nil, nil
	}
	files, err := input.Files(s.Path)
	if err != nil {
		return nil, input.Explained(err)
	}
	pool, found := x509.NewCertPool(), false
	for _, file := range files {
		c, err := Source{Path: file, PEM: s.PEM, Password: s.Password}.read()
		if err != nil && file == s.Path {
			return nil, err
		}
		for _, certificate := range c.certificates {
			pool.AddCert(certificate)
			found = true
		}
	}
	if !found {
		return nil, errNoCertificate
	}
	return pool, nil
}

// Certificates returns the certificates of a source; there is at least one.
func Certificates(s Source) ([]*x509.Certificate, error) {
	c, err := s.read()
	if err == nil && len(c.certificates) == 0 {
		err = errNoCertificate
	}
	return c.certificates, err
}

// KeyPair reads the single private key of a source and pairs it with the matching
// certificate and that certificate's issuers.
func KeyPair(s Source, certificates []*x509.Certificate) (*tls.Certificate, error) {
	c, err := s.read()
	switch {
	case err != nil:
		return nil, err
	case len(c.keys) == 0:
		return nil, errors.New("contains no private key; specify the key of the client certificate")
	case len(c.keys) > 1:
		return nil, errors.New("contains several private keys; extract one with keytool -importkeystore -srcalias ALIAS")
	}
	key, err := c.keys[0]()
	if err != nil {
		return nil, err
	}
	signer, canSign := key.(crypto.Signer)
	for _, leaf := range certificates {
		public, ok := leaf.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		if ok && canSign && public.Equal(signer.Public()) {
			return &tls.Certificate{Certificate: chain(leaf, certificates), PrivateKey: key, Leaf: leaf}, nil
		}
	}
	return nil, errors.New("does not match the client certificate; specify a certificate and its own key")
}

// chain returns leaf and its issuers in order. A store that doubles as a
// truststore also holds unrelated certificates, which Java rejects in a chain.
func chain(leaf *x509.Certificate, all []*x509.Certificate) [][]byte {
	var raw [][]byte
	rest := slices.Clone(all)
	for current := leaf; ; {
		raw = append(raw, current.Raw)
		rest = slices.DeleteFunc(rest, current.Equal)
		at := slices.IndexFunc(rest, func(c *x509.Certificate) bool {
			sameKey := len(current.AuthorityKeyId) == 0 || len(c.SubjectKeyId) == 0 || bytes.Equal(c.SubjectKeyId, current.AuthorityKeyId)
			return sameKey && c.Subject.String() == current.Issuer.String()
		})
		if at < 0 {
			return raw
		}
		current = rest[at]
	}
}

func (s Source) read() (contents, error) {
	content := []byte(s.PEM)
	if s.Path != "" {
		var err error
		if content, err = input.Read(s.Path); err != nil {
			return contents{}, input.Explained(err)
		}
	}
	return decode(content, s.Password, cmp.Or(s.KeyPassword, s.Password))
}
