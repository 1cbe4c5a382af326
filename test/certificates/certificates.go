// Package certificates creates CAs and certificates for tests, as PEM files for the
// exporter and as PEM stores for Kafka (KIP-651).
package certificates

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// Authority is a certificate authority (CA).
type Authority struct {
	// PEM is the CA certificate.
	PEM []byte

	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// NewAuthority returns a CA with a new key.
func NewAuthority(t testing.TB, name string) *Authority {
	t.Helper()
	a := &Authority{key: newKey(t)}
	template := &x509.Certificate{
		SerialNumber: serial(t), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-24 * time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	a.certificate, a.PEM = sign(t, template, template, &a.key.PublicKey, a.key)
	return a
}

// Request describes a certificate to issue. The zero value is valid for no host name.
type Request struct {
	// Subject is the certificate's subject. Raw, if not nil, replaces it with DER, which allows
	// orders and attributes that pkix.Name cannot express.
	Subject pkix.Name
	Raw     []byte
	// Names are host names and addresses.
	Names []string
	// NotBefore and NotAfter default to a day before and after.
	NotBefore, NotAfter time.Time
	// KeyUsage defaults to digital signatures.
	KeyUsage x509.KeyUsage
	// Signature is the CA's signature algorithm; 0 for the default.
	Signature x509.SignatureAlgorithm
}

// Pair is a certificate and its key, as PEM.
type Pair struct {
	Certificate, Key []byte
	// Chain is the certificate followed by the CA certificate.
	Chain []byte
}

// Issue signs a certificate that is valid for servers and clients.
func (a *Authority) Issue(t testing.TB, r Request) Pair {
	t.Helper()
	key := newKey(t)
	template := &x509.Certificate{
		SerialNumber: serial(t), Subject: r.Subject, RawSubject: r.Raw,
		NotBefore: r.NotBefore, NotAfter: r.NotAfter, SignatureAlgorithm: r.Signature,
		KeyUsage:    cmp.Or(r.KeyUsage, x509.KeyUsageDigitalSignature),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if template.NotBefore.IsZero() {
		template.NotBefore = time.Now().Add(-24 * time.Hour)
	}
	if template.NotAfter.IsZero() {
		template.NotAfter = time.Now().Add(24 * time.Hour)
	}
	for _, name := range r.Names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	_, certificate := sign(t, template, a.certificate, &key.PublicKey, a.key)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return Pair{
		Certificate: certificate, Key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}),
		Chain: slices.Concat(certificate, a.PEM),
	}
}

// KeyStore returns the pair as a PEM key store for Kafka: the key, then the chain.
func (p Pair) KeyStore() []byte { return slices.Concat(p.Key, p.Chain) }

// Write writes the certificate and its key to NAME.crt and NAME.key in a directory, and returns
// their paths.
func (p Pair) Write(t testing.TB, dir, name string) (certificate, key string) {
	t.Helper()
	return WriteFile(t, dir, name+".crt", p.Certificate), WriteFile(t, dir, name+".key", p.Key)
}

// WriteFile creates or replaces a file in a directory, and returns its path.
func WriteFile(t testing.TB, dir, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
	return path
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func serial(t testing.TB) *big.Int {
	n, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 100))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func sign(t testing.TB, template, parent *x509.Certificate, public *ecdsa.PublicKey, key *ecdsa.PrivateKey) (*x509.Certificate, []byte) {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, public, key)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
