package keystore

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/test/certificates"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func parsed(content []byte) *x509.Certificate {
	block, _ := pem.Decode(content)
	return must(x509.ParseCertificate(block.Bytes))
}

// encodeJKS uses the passwords "störe" and "key".
func encodeJKS(t *testing.T, ca *x509.Certificate, pairs ...tls.Certificate) []byte {
	store, out := jks.New(), &bytes.Buffer{}
	err := store.SetTrustedCertificateEntry("a", jks.TrustedCertificateEntry{Certificate: jks.Certificate{Type: "X509", Content: ca.Raw}})
	for i, pair := range pairs {
		err = errors.Join(err, store.SetPrivateKeyEntry(fmt.Sprint("key", i), jks.PrivateKeyEntry{
			PrivateKey: must(x509.MarshalPKCS8PrivateKey(pair.PrivateKey)), CertificateChain: []jks.Certificate{{Type: "X509", Content: pair.Leaf.Raw}},
		}, []byte("key")))
	}
	if err = errors.Join(err, store.Store(out, []byte("st\xf6re"))); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestKeyPairs(t *testing.T) {
	authority, unrelated := certificates.NewAuthority(t, "ca"), certificates.NewAuthority(t, "unrelated")
	issued, ca := authority.Issue(t, certificates.Request{}), parsed(authority.PEM)
	pair := must(tls.X509KeyPair(issued.Chain, issued.Key))
	encrypted := must(pkcs8.MarshalPrivateKey(pair.PrivateKey, []byte("key"), nil))
	//lint:ignore SA1019 users still have such keys.
	legacy := must(x509.EncryptPEMBlock(rand.Reader, "EC PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(pair.PrivateKey)), []byte("key"), x509.PEMCipher3DES))
	load := func(content []byte, password, keyPassword string) (*tls.Certificate, error) {
		s := Source{Path: certificates.WriteFile(t, t.TempDir(), "store.jks", content), Password: password, KeyPassword: keyPassword}
		all, err := Certificates(s)
		if err != nil {
			return nil, err
		}
		return KeyPair(s, all)
	}
	for name, content := range map[string][]byte{
		"plain PEM, unordered": slices.Concat(unrelated.PEM, authority.PEM, issued.Certificate, issued.Key),
		"plain PEM, one line":  bytes.ReplaceAll(issued.KeyStore(), []byte("\n"), []byte(" ")),
		"PKCS#8":               append(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: encrypted}), issued.Chain...),
		"DEK-Info":             append(pem.EncodeToMemory(legacy), issued.Chain...),
		"PKCS#12":              must(pkcs12.Modern2023.Encode(pair.PrivateKey, pair.Leaf, []*x509.Certificate{ca}, "störe")),
		"PKCS#12 of Java 8":    must(pkcs12.LegacyRC2.Encode(pair.PrivateKey, ca, []*x509.Certificate{pair.Leaf}, "störe")),
		"JKS":                  encodeJKS(t, ca, pair),
	} {
		if got, err := load(content, "störe", "key"); err != nil || !reflect.DeepEqual(got.Certificate, pair.Certificate) {
			t.Errorf("%s: wrong chain, or %v", name, err)
		}
		if _, err := load(content, "wrong", "wrong"); !strings.HasPrefix(name, "plain") && !strings.Contains(fmt.Sprint(err), "password") {
			t.Errorf("%s with a wrong password: %v", name, err)
		}
		if _, err := load(content[:100], "störe", "key"); err == nil {
			t.Errorf("%s: a truncated file was accepted", name)
		}
	}
	if _, err := load(encodeJKS(t, ca, pair, pair), "störe", "key"); !strings.Contains(fmt.Sprint(err), "several private keys") {
		t.Errorf("two keys: %v", err)
	}
}

func TestCAs(t *testing.T) {
	authority, previous := certificates.NewAuthority(t, "ca"), certificates.NewAuthority(t, "previous")
	ca, dir, want := parsed(authority.PEM), t.TempDir(), x509.NewCertPool()
	want.AddCert(ca)
	check := func(s Source) {
		t.Helper()
		if got, err := CAs(s); err != nil || !got.Equal(want) {
			t.Errorf("%s: wrong certificates, or %v", s.Path, err)
		}
	}
	for name, content := range map[string][]byte{
		"bom":      append([]byte("\uFEFF"), bytes.ReplaceAll(authority.PEM, []byte("\n"), []byte("\r\n"))...),
		"indented": bytes.ReplaceAll(authority.PEM, []byte("\n"), []byte("\n    ")),
		"der":      ca.Raw,
		"p12":      must(pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{ca}, "störe")),
		"jks":      encodeJKS(t, ca),
	} {
		check(Source{Path: certificates.WriteFile(t, dir, name, content), Password: "störe"})
	}
	check(Source{Path: filepath.Join(dir, "jks")}) // Java needs no password here either

	// Strimzi's Secret during a CA key replacement.
	before := input.Digest(dir)
	certificates.WriteFile(t, dir, "ca.password", []byte("0secret"))
	certificates.WriteFile(t, dir, "ca-2026-01-01.crt", previous.PEM)
	want.AddCert(parsed(previous.PEM))
	check(Source{Path: dir})
	if input.Digest(dir) == before {
		t.Error("a new file in the directory would not be reloaded")
	}
}
