package security

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/certificates"
)

// peer is a TLS server with a replaceable certificate. It records client
// certificates.
type peer struct {
	address string
	mu      sync.Mutex
	pair    tls.Certificate
	shown   []string // common names of client certificates, "" for none
}

func newPeer(t *testing.T, pair certificates.Pair) *peer {
	t.Helper()
	p := &peer{}
	p.use(t, pair)
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		ClientAuth: tls.RequestClientCert,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			p.mu.Lock()
			defer p.mu.Unlock()
			return &p.pair, nil
		},
		VerifyConnection: func(s tls.ConnectionState) error {
			p.mu.Lock()
			defer p.mu.Unlock()
			name := ""
			if len(s.PeerCertificates) > 0 {
				name = s.PeerCertificates[0].Subject.CommonName
			}
			p.shown = append(p.shown, name)
			return nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	p.address = listener.Addr().String()
	var serving sync.WaitGroup
	t.Cleanup(func() { listener.Close(); serving.Wait() })
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			serving.Go(func() {
				defer conn.Close()
				if conn.(*tls.Conn).Handshake() == nil {
					conn.Write([]byte("x")) // the client's certificate is known
				}
			})
		}
	})
	return p
}

// use changes the certificate.
func (p *peer) use(t *testing.T, pair certificates.Pair) {
	t.Helper()
	certificate, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pair = certificate
}

// lastShown is the common name of the last client certificate.
func (p *peer) lastShown() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.shown) == 0 {
		return "nobody came"
	}
	return p.shown[len(p.shown)-1]
}

// connect opens a connection and returns the error.
func connect(c *Connector, address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	conn, err := c.dial(ctx, "tcp", address)
	if err == nil {
		defer conn.Close()
		_, err = conn.Read(make([]byte, 1))
	}
	return err
}

func newConnector(t *testing.T, settings Settings) *Connector {
	t.Helper()
	c, err := New(settings)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestBrokersCertificate(t *testing.T) {
	dir := t.TempDir()
	ca, other := certificates.NewAuthority(t, "good"), certificates.NewAuthority(t, "other")
	trusted := certificates.WriteFile(t, dir, "ca.crt", ca.PEM)
	local := []string{"127.0.0.1", "kafka-1"}
	expired := time.Now().Add(-time.Hour)
	for _, test := range []struct {
		name     string
		pair     certificates.Pair
		settings TLS
		want     string // a regular expression; empty for a connection
	}{
		{"good", ca.Issue(t, certificates.Request{Names: local}), TLS{CAFile: trusted}, ""},
		{"another authority", other.Issue(t, certificates.Request{Names: local}), TLS{CAFile: trusted},
			`^the certificate of ADDRESS is signed by an untrusted CA \(CN=other\); add that CA to kafka.tls.ca_file$`},
		{"unknown to the system", ca.Issue(t, certificates.Request{Names: local}), TLS{},
			`^the certificate of ADDRESS is signed by an untrusted CA \(CN=good\); add that CA`},
		{"expired", ca.Issue(t, certificates.Request{Names: local, NotAfter: expired}), TLS{CAFile: trusted},
			`^the certificate of ADDRESS is only valid from .* to .*; renew it, or check the clock$`},
		{"not yet valid", ca.Issue(t, certificates.Request{Names: local, NotBefore: time.Now().Add(time.Hour)}), TLS{CAFile: trusted},
			`^the certificate of ADDRESS is only valid from .* to .*`},
		{"another host", ca.Issue(t, certificates.Request{Names: []string{"kafka-2", "10.0.0.2"}}), TLS{CAFile: trusted},
			`^the certificate of ADDRESS is valid for kafka-2, 10.0.0.2, not 127.0.0.1; connect with one of those names, or set kafka.tls.server_name$`},
		{"the name that is expected", ca.Issue(t, certificates.Request{Names: []string{"kafka-2"}}), TLS{CAFile: trusted, ServerName: "kafka-2"}, ""},
		{"another than is expected", ca.Issue(t, certificates.Request{Names: local}), TLS{CAFile: trusted, ServerName: "kafka-2"},
			`^the certificate of ADDRESS is valid for kafka-1, 127.0.0.1, not kafka-2;`},
		{"common name only", ca.Issue(t, certificates.Request{}), TLS{CAFile: trusted}, `has no subject alternative name; .* kafka.tls.skip_hostname_verification$`},
		{"chain only", ca.Issue(t, certificates.Request{}), TLS{CAFile: trusted, SkipHostname: true}, ""},
		{"chain only, untrusted", other.Issue(t, certificates.Request{}), TLS{CAFile: trusted, SkipHostname: true}, `untrusted CA`},
		{"chain only, expired", ca.Issue(t, certificates.Request{NotAfter: expired}), TLS{CAFile: trusted, SkipHostname: true}, `is only valid from`},
		{"anything", other.Issue(t, certificates.Request{NotAfter: expired}), TLS{Insecure: true}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := newPeer(t, test.pair)
			err := connect(newConnector(t, Settings{TLS: &test.settings}), p.address)
			if test.want == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			var explained *Error
			want := regexp.MustCompile(strings.Replace(test.want, "ADDRESS", regexp.QuoteMeta(p.address), 1))
			if !errors.As(err, &explained) || explained.Kind != KindTLS || !want.MatchString(explained.Text) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}

// A non-TLS port sends other data or closes the connection. Only the data proves anything.
func TestPortWithoutTLS(t *testing.T) {
	for _, responses := range []string{"", "no TLS here"} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			if conn, err := listener.Accept(); err == nil {
				conn.Read(make([]byte, 1024))
				conn.Write([]byte(responses))
				conn.Close()
			}
		}()
		err = connect(newConnector(t, Settings{TLS: &TLS{}}), listener.Addr().String())
		var explained *Error
		rejected := errors.As(err, &explained) && explained.Kind == KindTLS && strings.HasSuffix(explained.Text, "connect to a TLS listener, or disable TLS")
		if err == nil || rejected != (responses != "") {
			t.Errorf("a port that returns %q: %v", responses, err)
		}
		listener.Close()
	}
}

// Certificates are read for each connection. If they become invalid, the last
// valid ones stay in use.
func TestCertificatesAreRenewed(t *testing.T) {
	dir := t.TempDir()
	old, young := certificates.NewAuthority(t, "old"), certificates.NewAuthority(t, "young")
	server := certificates.Request{Names: []string{"127.0.0.1"}}
	client := func(a *certificates.Authority, name string) certificates.Pair {
		r := certificates.Request{}
		r.Subject.CommonName = name
		return a.Issue(t, r)
	}
	p := newPeer(t, old.Issue(t, server))
	ca := certificates.WriteFile(t, dir, "ca.crt", old.PEM)
	certificate, key := client(old, "first").Write(t, dir, "client")
	var warnings []string
	c := newConnector(t, Settings{
		TLS:  &TLS{CAFile: ca, CertFile: certificate, KeyFile: key},
		Warn: func(message string) { warnings = append(warnings, message) },
	})
	shows := func(what, want string) {
		t.Helper()
		if err := connect(c, p.address); err != nil {
			t.Errorf("%s: %v", what, err)
		}
		if got := p.lastShown(); got != want {
			t.Errorf("%s: showed %q, want %q", what, got, want)
		}
	}
	shows("at first", "first")

	client(old, "second").Write(t, dir, "client")
	shows("renewed", "second")

	certificates.WriteFile(t, dir, "client.crt", client(old, "third").Certificate)
	shows("certificate without its key", "second")
	os.Remove(filepath.Join(dir, "ca.crt"))
	shows("no authority", "second")
	shows("no authority", "second")
	if len(warnings) != 2 || !strings.Contains(warnings[0], "the previous certificates stay in use") {
		t.Errorf("warned of %q, want one warning a fault", warnings)
	}

	p.use(t, young.Issue(t, server))
	if err := connect(c, p.address); err == nil {
		t.Error("a certificate of an authority that is not trusted was accepted")
	}
	certificates.WriteFile(t, dir, "ca.crt", slices.Concat(old.PEM, young.PEM))
	client(young, "fourth").Write(t, dir, "client")
	shows("another authority", "fourth")
}

// An expired client certificate is not presented, because brokers would just
// close the connection.
func TestExpiredClientCertificate(t *testing.T) {
	dir := t.TempDir()
	ca := certificates.NewAuthority(t, "good")
	p := newPeer(t, ca.Issue(t, certificates.Request{Names: []string{"127.0.0.1"}}))
	certificate, key := ca.Issue(t, certificates.Request{NotAfter: time.Now().Add(-time.Minute)}).Write(t, dir, "client")
	c := newConnector(t, Settings{TLS: &TLS{CAFile: certificates.WriteFile(t, dir, "ca.crt", ca.PEM), CertFile: certificate, KeyFile: key}})
	err := connect(c, p.address)
	if err == nil || !strings.HasPrefix(err.Error(), "the client certificate "+certificate+" is only valid from ") {
		t.Errorf("got %v", err)
	}
	if shown := p.lastShown(); shown != "nobody came" {
		t.Errorf("showed %q", shown)
	}
}

func TestFilesThatCannotBeUsed(t *testing.T) {
	dir := t.TempDir()
	ca := certificates.NewAuthority(t, "good")
	certificate, key := ca.Issue(t, certificates.Request{}).Write(t, dir, "client")
	_, otherKey := ca.Issue(t, certificates.Request{}).Write(t, dir, "other")
	for _, test := range []struct {
		settings TLS
		want     string
	}{
		{TLS{CAFile: filepath.Join(dir, "missing")}, "CA bundle " + filepath.Join(dir, "missing") + " cannot be read (no such file or directory); check the path and its permissions"},
		{TLS{CAFile: key}, "CA bundle " + key + " contains no certificate; use a PEM, DER, PKCS#12 or JKS file"},
		{TLS{CertFile: certificate, KeyFile: certificate}, "client key " + certificate + " contains no private key; specify the key of the client certificate"},
		{TLS{CertFile: certificate, KeyFile: otherKey}, "client key " + otherKey + " does not match the client certificate; specify a certificate and its own key"},
	} {
		if _, err := New(Settings{TLS: &test.settings}); err == nil || err.Error() != test.want {
			t.Errorf("%+v: %v, want %s", test.settings, err, test.want)
		}
	}
}

func TestWarnings(t *testing.T) {
	requesting := func(url string) Settings {
		return Settings{TLS: &TLS{}, Login: &Login{Mechanism: OAuthBearer, OAuth: OAuth{TokenURL: url}}}
	}
	for _, test := range []struct {
		settings Settings
		want     []string // beginnings
	}{
		{Settings{}, nil},
		{Settings{TLS: &TLS{}, Login: &Login{Mechanism: Plain}}, nil},
		{Settings{Login: &Login{Mechanism: ScramSHA256}}, nil},
		{Settings{TLS: &TLS{Insecure: true}}, []string{"INSECURE: kafka.tls.insecure_skip_verify"}},
		{Settings{Login: &Login{Mechanism: Plain}}, []string{"kafka.sasl.mechanism PLAIN without kafka.tls.enabled"}},
		{Settings{Login: &Login{Mechanism: OAuthBearer}}, []string{"kafka.sasl.mechanism OAUTHBEARER without kafka.tls.enabled"}},
		{requesting("http://sso.example/token"), []string{"kafka.sasl.oauth.token_url with http sends the client secret and the token in plaintext"}},
		{requesting("http://10.0.0.1:8080/token"), []string{"kafka.sasl.oauth.token_url with http"}},
		{requesting("https://sso.example/token"), nil},
		{requesting("http://localhost/token"), nil},
		{requesting("http://127.0.0.2:8080/token"), nil},
		{requesting("http://[::1]:8080/token"), nil},
	} {
		var got []string
		test.settings.Warn = func(message string) { got = append(got, message) }
		newConnector(t, test.settings)
		if !slices.EqualFunc(got, test.want, strings.HasPrefix) {
			t.Errorf("%+v warns of %q, want %q", test.settings, got, test.want)
		}
	}
}

// An unreadable password fails before the broker is contacted.
func TestPasswordThatCannotBeRead(t *testing.T) {
	c := newConnector(t, Settings{Login: &Login{Mechanism: Plain, User: "alice", Password: &text{err: errors.New("names a file that is empty; put the secret into it")}}})
	err := connect(c, "127.0.0.1:1")
	if want := "kafka.sasl.password names a file that is empty; put the secret into it"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

// A broker's authentication error is not repeated if it contains a secret.
func TestBrokerErrorsDoNotLeakSecrets(t *testing.T) {
	c := newConnector(t, Settings{Login: &Login{Mechanism: Plain, User: "alice", Password: &text{content: "hunter2"}, OAuth: OAuth{Extensions: map[string]string{"pool": "p-7"}}}})
	for message, want := range map[string]string{
		"Invalid username or\n password": " (Invalid username or password)",
		"wrong password: hunter2":        "",
		"invalid extension: p-7":         "",
		"":                               "",
	} {
		err := errors.New("SASL_AUTHENTICATION_FAILED: SASL Authentication failed.: " + message)
		if got := c.brokerMessage(err); got != want {
			t.Errorf("%q is reported as %q, want %q", message, got, want)
		}
	}
}

func TestPrincipal(t *testing.T) {
	dir := t.TempDir()
	r := certificates.Request{}
	r.Subject.CommonName, r.Subject.Organization = "exporter", []string{"Ops"}
	certificate, key := certificates.NewAuthority(t, "good").Issue(t, r).Write(t, dir, "client")
	a := newRequester(t)
	for _, test := range []struct {
		settings Settings
		want     string
	}{
		{Settings{}, "User:ANONYMOUS"},
		{Settings{TLS: &TLS{}}, "User:ANONYMOUS"},
		{Settings{TLS: &TLS{CertFile: certificate, KeyFile: key}}, "User:CN=exporter,O=Ops"},
		{Settings{TLS: &TLS{CertFile: certificate, KeyFile: key}, Login: &Login{Mechanism: ScramSHA512, User: "alice"}}, "User:alice"},
		{Settings{Login: &Login{Mechanism: OAuthBearer, OAuth: a.settings.Login.OAuth}}, "User:exporter"},
	} {
		if got := newConnector(t, test.settings).Principal(); got != test.want {
			t.Errorf("%+v is %s, want %s", test.settings, got, test.want)
		}
	}
	a.issuer.Claims = map[string]any{"sub": "f00-42"}
	c := newConnector(t, Settings{Login: &Login{Mechanism: OAuthBearer, OAuth: a.settings.Login.OAuth}})
	if _, err := c.auth.cache.get(context.Background()); err != nil {
		t.Fatal(err)
	}
	if got := c.Principal(); got != "User:f00-42" {
		t.Errorf("with a token of f00-42: %s", got)
	}
}

// Errors unrelated to security are unchanged.
func TestExplainKeepsUnrelatedErrors(t *testing.T) {
	c := InClear()
	for _, err := range []error{nil, kgo.ErrClientClosed, context.DeadlineExceeded, x509.ErrUnsupportedAlgorithm} {
		if got := c.Explain(err, "a:1"); got != err {
			t.Errorf("%v became %v", err, got)
		}
	}
}
