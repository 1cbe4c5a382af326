package security

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/certificates"
)

func TestJavaRulesForCertificates(t *testing.T) {
	ca, roots := certificates.NewAuthority(t, "ca"), x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.PEM)
	issue := func(r certificates.Request) []*x509.Certificate {
		block, _ := pem.Decode(ca.Issue(t, r).Certificate)
		leaf, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		return []*x509.Certificate{leaf}
	}
	for _, test := range []struct {
		commonName, dnsName, host string
		accepted                  bool
	}{
		{"Kafka-1.test", "", "kafka-1.TEST.", true},
		{"*.test", "", "kafka-1.test", true},
		{"kafka-1.test", "other.test", "kafka-1.test", false},
		{"127.0.0.1", "", "127.0.0.1", false},
		{"", "kafka-*.test", "kafka-1.test", true},
		{"", "kafka-*.test", "kafka-1.a.test", false},
		{"", "kafka-*.test", "other-1.test", false},
		{"*", "", "kafka", false},
		{"kafka-?.test", "", "kafka-1.test", false},
	} {
		r := certificates.Request{Subject: pkix.Name{CommonName: test.commonName}}
		if test.dnsName != "" {
			r.Names = []string{test.dnsName}
		}
		if err := verifyBroker(tls.ConnectionState{PeerCertificates: issue(r)}, roots, test.host, time.Now()); (err == nil) != test.accepted {
			t.Errorf("%+v: %v", test, err)
		}
	}
	constrained := append(issue(certificates.Request{Subject: pkix.Name{CommonName: "kafka"}}), &x509.Certificate{Extensions: []pkix.Extension{{Id: nameConstraints}}})
	if javaAccepts(constrained, "kafka") {
		t.Error("a common name escapes the name constraints")
	}
	sha1 := verifyBroker(tls.ConnectionState{PeerCertificates: issue(certificates.Request{Signature: x509.ECDSAWithSHA1})}, roots, "", time.Now())
	if err := handshakeError(sha1, "a:1", "the file", true); err == nil || !strings.Contains(err.Error(), "signed with SHA-1") {
		t.Errorf("SHA-1: %v", err)
	}
	noSignatures := issue(certificates.Request{KeyUsage: x509.KeyUsageKeyAgreement})
	if err := verifyBroker(tls.ConnectionState{PeerCertificates: noSignatures}, roots, "", time.Now()); !errors.Is(err, errKeyUsage) {
		t.Errorf("key usage: %v", err)
	}
	pinned := issue(certificates.Request{Names: []string{"kafka"}, KeyUsage: x509.KeyUsageKeyEncipherment | x509.KeyUsageDataEncipherment})
	roots.AddCert(pinned[0])
	for host, accepted := range map[string]bool{"kafka": true, "": true, "other": false} {
		if err := verifyBroker(tls.ConnectionState{PeerCertificates: pinned}, roots, host, time.Now()); (err == nil) != accepted {
			t.Errorf("a certificate in the truststore, for host %q: %v", host, err)
		}
	}
}
