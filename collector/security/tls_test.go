package security

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/certificates"
)

// handshakeWith connects to a local server as if it had the given host name.
func handshakeWith(t *testing.T, server *tls.Config, client TLS, host string) error {
	t.Helper()
	ca := certificates.NewAuthority(t, "ca")
	issued := ca.Issue(t, certificates.Request{Names: []string{"kafka"}})
	pair, err := tls.X509KeyPair(issued.Certificate, issued.Key)
	if err != nil {
		t.Fatal(err)
	}
	server.Certificates, client.CAPEM = []tls.Certificate{pair}, &text{content: string(ca.PEM)}
	peer := httptest.NewUnstartedServer(nil)
	peer.TLS = server
	peer.StartTLS()
	defer peer.Close()
	conn, err := net.Dial("tcp", peer.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = newConnector(t, Settings{TLS: &client}).tls.handshake(t.Context(), conn, host+":9093", host)
	return err
}

func TestServerNameKeepsSNI(t *testing.T) {
	for host, want := range map[string]string{"broker-1.ingress": "broker-1.ingress", "127.0.0.1": "kafka", "localhost": "kafka"} {
		sni := make(chan string, 2)
		server := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			sni <- hello.ServerName
			return nil, nil
		}}
		if err, got := handshakeWith(t, server, TLS{ServerName: "kafka"}, host), <-sni; err != nil || got != want {
			t.Errorf("%s: SNI %q, %v", host, got, err)
		}
		if err := handshakeWith(t, server, TLS{ServerName: "other"}, host); !strings.Contains(fmt.Sprint(err), "is valid for kafka, not other") {
			t.Errorf("%s with another name: %v", host, err)
		}
	}
}

func TestAlertBlamesClientCertificateOnlyIfRequested(t *testing.T) {
	for want, server := range map[string]*tls.Config{
		"rejected the TLS handshake (handshake failure)": {MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_RSA_WITH_AES_128_GCM_SHA256}},
		"rejected the TLS handshake (protocol version":   {MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11},
		"requires a client certificate":                  {MaxVersion: tls.VersionTLS12, ClientAuth: tls.RequireAnyClientCert},
	} {
		if err := handshakeWith(t, server, TLS{}, "kafka"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
