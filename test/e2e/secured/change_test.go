package secured

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/certificates"
)

// seen is a topic sample that a fully authorized principal gets.
const seen = `kafka_partition_high_watermark{partition="0",topic="orders"}`

// number returns a sample's value, or 0 if it is absent.
func (s *served) number(series string) int {
	s.t.Helper()
	n, err := strconv.Atoi(s.sample(series))
	if err != nil {
		return 0
	}
	return n
}

// A running exporter presents a renewed certificate on its next connection.
func TestRenewedCertificate(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ca := certificates.NewAuthority(t, "Clients' CA")
	subject := func(name string) certificates.Request {
		return certificates.Request{Subject: pkix.Name{CommonName: name}}
	}
	cluster := w.simulate(t, simbroker.Config{Properties: map[string]string{
		"super.users":                                "User:ANONYMOUS;User:CN=second",
		"listener.name.mtls.ssl.truststore.type":     "PEM",
		"listener.name.mtls.ssl.truststore.location": certificates.WriteFile(t, w.dir, "clients.crt", ca.PEM),
	}})
	w.createTopic(t)
	ca.Issue(t, subject("first")).Write(t, w.dir, "own")
	s := serve(t, nil, "--config.file="+w.configuration(t, "renewed", "MTLS", w.fill(clientCertificate("own"), "MTLS")))
	s.until("it has looked", func() bool { return s.number(`lso_exporter_sweeps_total{result="partial"}`) > 0 })
	if got := s.sample(seen); got != "" {
		t.Fatalf("the first certificate sees the topic: %s", got)
	}
	ca.Issue(t, subject("second")).Write(t, w.dir, "own")
	if err := cluster.Stop(1); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Start(1); err != nil {
		t.Fatal(err)
	}
	s.until("topic orders is seen", func() bool { return s.sample(seen) == "0" })
}

// A broker with an invalid certificate loses only its own samples.
func TestOneBadCertificate(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	cluster := w.simulate(t, simbroker.Config{
		Brokers: 3,
		BrokerProperties: map[kafka.BrokerID]map[string]string{2: {
			"listener.name.tls.ssl.keystore.type": "PEM", "listener.name.tls.ssl.keystore.location": w.file("expired.pem"),
		}},
	})
	w.createTopics(t, map[string]int32{"at-1": 1, "at-2": 2, "at-3": 3})
	s := serve(t, nil, "--config.file="+w.configuration(t, "bad", "TLS", w.fill(trusting, "TLS")))
	ends := func(topic string) string {
		return s.sample(`kafka_partition_high_watermark{partition="0",topic="` + topic + `"}`)
	}
	s.until("the others' topics are seen", func() bool { return ends("at-1") == "0" && ends("at-3") == "0" })
	s.until("it counts as tls", func() bool { return s.number(`lso_exporter_errors_total{kind="tls"}`) > 2 })
	if got := ends("at-2"); got != "" {
		t.Errorf("the topic of the bad broker has a sample: %s", got)
	}
	if status, body := s.get("/readyz"); status != http.StatusOK {
		t.Errorf("/readyz: %d %s", status, body)
	}
	want := "the certificate of " + cluster.BootstrapOf("TLS")[1] + " is only valid from "
	if !strings.Contains(s.Output(), want) {
		t.Errorf("the log does not say %q\n%s", want, s.Output())
	}
}

// A web configuration file enables TLS and requires authentication.
func TestWebWithTLSAndPasswords(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.simulate(t, simbroker.Config{})
	w.createTopic(t)
	ca := certificates.NewAuthority(t, "Web CA")
	ca.Issue(t, certificates.Request{Names: []string{"127.0.0.1"}}).Write(t, w.dir, "web")
	// The hash is that of "secret".
	web := certificates.WriteFile(t, w.dir, "web.yml", []byte("tls_server_config: {cert_file: web.crt, key_file: web.key}\n"+
		"basic_auth_users: {prometheus: $2a$04$jp6MfR/RwBKTB073j.acUO1J2NU2YNPqV/VvooEqPv6xqbv04YHdK}\n"))
	s := serve(t, nil, "--config.file="+w.configuration(t, "exporter", "TLS", w.fill(trusting, "TLS")), "--web.config.file="+web)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca.PEM)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}
	defer client.CloseIdleConnections()
	get := func(path, password string) (int, string) {
		t.Helper()
		request, err := http.NewRequest(http.MethodGet, strings.Replace(s.url, "http:", "https:", 1)+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		if password != "" {
			request.SetBasicAuth("prometheus", password)
		}
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		return response.StatusCode, string(body)
	}
	s.until("topic orders is seen", func() bool {
		_, page := get("/metrics", "secret")
		return strings.Contains(page, "\n"+seen+" 0\n")
	})
	for _, path := range []string{"/metrics", "/", "/readyz", "/healthz"} {
		for password, want := range map[string]int{"secret": 200, "wrong": 401, "": 401} {
			if status, body := get(path, password); status != want || want == 401 && strings.Contains(body, "kafka") {
				t.Errorf("%s with %q: status %d, want %d\n%s", path, password, status, want, body)
			}
		}
	}
	if response, err := http.Get(s.url + "/metrics"); err == nil {
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			t.Error("served in plaintext")
		}
	}
}

// If ACLs are missing, the report gives the commands that grant them, with the
// principal name that the brokers use.
func TestPrincipalInACLCommands(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.simulate(t, simbroker.Config{Properties: map[string]string{"super.users": "User:ANONYMOUS"}})
	w.createTopic(t)
	for name, test := range map[string]struct{ listener, section, want string }{
		"user":  {"BRIEF", plain, plainUser},
		"token": {"LOGIN", trusting + oauth + "token_url: '${TOKENS}'}}\n", otherSubject},
	} {
		path := w.configuration(t, name, test.listener, w.fill(test.section, test.listener))
		status, report := run(t, nil, "diagnose", "--config.file="+path, "--wait=0s")
		if want := "--allow-principal User:" + test.want + " "; status != 2 || !strings.Contains(unwrapped(report), want) {
			t.Errorf("%s: status %d without %q\n%s", name, status, want, report)
		}
	}
}
