package secured

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
)

// A row is one way to connect to a listener, and the expected result.
type row struct {
	name     string
	listener string
	section  string // of the file, below kafka; ${FILE:x} is the path of a file
	// want is the /readyz text after "not ready: no broker reachable: ", or ""
	// for success. ADDRESS is the listener's address, and … matches anything.
	want string
	kind string // the kind of collection error
	// inSample runs the row by default. The sample must use each token issuer.
	inSample bool
}

// chosenRows returns the rows of this run.
func chosenRows() []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return !r.inSample && !matrix.Full() })
}

// Configuration fragments.
const (
	trusting = "  tls: {enabled: true, ca_file: '${FILE:ca.crt}'}\n"
	plain    = "  sasl: {mechanism: PLAIN, username: " + plainUser + ", password: 'file:${FILE:plain.secret}'}\n"
	scram    = ", username: '" + scramUser + "', password: 'file:${FILE:scram.secret}'}\n"
	oauth    = "  sasl: {mechanism: OAUTHBEARER, oauth: {client_id: '" + oauthClient + "', client_secret: 'file:${FILE:oauth.secret}', ca_file: '${FILE:ca.crt}', scopes: [kafka], extensions: [traceId=a1], "
)

var rows = []row{
	{name: "plaintext", listener: "PLAINTEXT"},
	{name: "TLS", listener: "TLS", section: trusting},
	{name: "TLS with a client certificate", inSample: true, listener: "MTLS", section: clientCertificate("client")},
	{name: "TLS and PLAIN", listener: "LOGIN", section: trusting + plain},
	{name: "TLS and SCRAM-SHA-256", listener: "LOGIN", section: trusting + "  sasl: {mechanism: SCRAM-SHA-256" + scram},
	{name: "TLS and SCRAM-SHA-512", listener: "LOGIN", section: trusting + "  sasl: {mechanism: SCRAM-SHA-512" + scram},
	{name: "TLS and OAUTHBEARER", inSample: true, listener: "LOGIN", section: trusting + oauth + "token_url: '${TOKENS}'}}\n"},
	{name: "PLAIN", listener: "BRIEF", section: plain},
	{name: "SCRAM-SHA-256", inSample: true, listener: "BRIEF", section: "  sasl: {mechanism: SCRAM-SHA-256" + scram},
	{name: "SCRAM-SHA-512", listener: "BRIEF", section: "  sasl: {mechanism: SCRAM-SHA-512" + scram},
	{name: "OAUTHBEARER", inSample: true, listener: "UNSIGNED", section: oauth + "token_url: '${UNSIGNED}'}}\n"},
	{name: "password of the environment", listener: "BRIEF", section: "  sasl: {mechanism: PLAIN, username: " + plainUser + ", password: '${PASSWORD}'}\n"},
	{name: "another host, by name", listener: "ELSEWHERE", section: "  tls: {enabled: true, ca_file: '${FILE:ca.crt}', server_name: kafka.elsewhere}\n"},
	{name: "expired, insecure", listener: "EXPIRED", section: "  tls: {enabled: true, insecure_skip_verify: true}\n"},

	{name: "wrong CA", inSample: true, listener: "TLS", section: "  tls: {enabled: true, ca_file: '${FILE:other-ca.crt}'}\n", kind: "tls",
		want: "the certificate of ADDRESS is signed by an untrusted CA (CN=Cluster CA); add that CA to kafka.tls.ca_file"},
	{name: "system trust store", listener: "TLS", section: "  tls: {enabled: true}\n", kind: "tls",
		want: "the certificate of ADDRESS is signed by an untrusted CA (CN=Cluster CA); add that CA to kafka.tls.ca_file"},
	{name: "expired", listener: "EXPIRED", section: trusting, kind: "tls",
		want: "the certificate of ADDRESS is only valid from … to …; renew it, or check the clock"},
	{name: "another host", listener: "ELSEWHERE", section: trusting, kind: "tls",
		want: "the certificate of ADDRESS is valid for kafka.elsewhere, not 127.0.0.1; connect with one of those names, or set kafka.tls.server_name"},
	{name: "TLS to a plaintext port", listener: "PLAINTEXT", section: trusting, kind: "unreachable",
		want: "ADDRESS closed the connection during the TLS handshake and may not use TLS; connect to a TLS listener, or disable TLS (if it is a proxy, its broker may be down instead)"},
	{name: "plaintext to a TLS port", listener: "TLS", kind: "tls",
		want: "the listener at ADDRESS requires TLS; set kafka.tls.enabled, or connect to another listener"},
	{name: "no client certificate", listener: "MTLS", section: trusting, kind: "tls",
		want: "ADDRESS requires a client certificate; set kafka.tls.cert_file and kafka.tls.key_file, or kafka.tls.keystore_file"},
	{name: "an untrusted client certificate", listener: "MTLS", section: clientCertificate("stranger"), kind: "tls",
		want: "ADDRESS rejected the client certificate …stranger.crt; add its CA to the brokers' truststore"},
	{name: "an old client certificate", listener: "MTLS", section: clientCertificate("old"), kind: "tls",
		want: "the client certificate …old.crt is only valid from … to …; renew it, or check the clock"},

	{name: "no authentication", listener: "BRIEF", kind: "unreachable",
		want: "ADDRESS closed the connection at the first request and may require SASL; set kafka.sasl.mechanism, or connect to another listener (if it is a proxy, its broker may be down instead)"},
	{name: "TLS without SASL", listener: "LOGIN", section: trusting, kind: "unreachable",
		want: "ADDRESS closed the connection at the first request and may require SASL; set kafka.sasl.mechanism, or connect to another listener (if it is a proxy, its broker may be down instead)"},
	{name: "SASL to a listener without SASL", listener: "TLS", section: trusting + plain, kind: "authentication",
		want: "the listener at ADDRESS does not use SASL; connect to a SASL listener, or set kafka.sasl.mechanism to none"},
	{name: "PLAIN, wrong password", inSample: true, listener: "LOGIN", section: trusting + strings.Replace(plain, "plain.secret", "wrong.secret", 1), kind: "authentication",
		want: "SASL authentication failed at ADDRESS for user " + plainUser + " with PLAIN (Authentication failed: Invalid username or password)"},
	{name: "PLAIN over plaintext, wrong password", listener: "BRIEF", section: strings.Replace(plain, "plain.secret", "wrong.secret", 1), kind: "authentication",
		want: "SASL authentication failed at ADDRESS for user " + plainUser + " with PLAIN (Authentication failed: Invalid username or password)"},
	{name: "SCRAM-SHA-256, wrong password", listener: "LOGIN", section: trusting + "  sasl: {mechanism: SCRAM-SHA-256" + strings.Replace(scram, "scram.secret", "wrong.secret", 1), kind: "authentication",
		want: "SASL authentication failed at ADDRESS for user " + scramUser + " with SCRAM-SHA-256 (Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256)"},
	{name: "SCRAM-SHA-512, wrong password", listener: "LOGIN", section: trusting + "  sasl: {mechanism: SCRAM-SHA-512" + strings.Replace(scram, "scram.secret", "wrong.secret", 1), kind: "authentication",
		want: "SASL authentication failed at ADDRESS for user " + scramUser + " with SCRAM-SHA-512 (Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-512)"},
	{name: "SCRAM-SHA-512, unknown user", listener: "LOGIN", section: trusting + "  sasl: {mechanism: SCRAM-SHA-512" + strings.Replace(scram, scramUser, "nobody", 1), kind: "authentication",
		want: "SASL authentication failed at ADDRESS for user nobody with SCRAM-SHA-512 (Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-512)"},
	{name: "mechanism that is not offered", listener: "UNSIGNED", section: "  sasl: {mechanism: SCRAM-SHA-256" + scram, kind: "authentication",
		want: "ADDRESS does not offer the mechanism SCRAM-SHA-256; choose one of its sasl.enabled.mechanisms"},

	{name: "OAUTHBEARER, wrong secret", listener: "LOGIN", section: trusting + strings.Replace(oauth, "oauth.secret", "wrong.secret", 1) + "token_url: '${TOKENS}'}}\n", kind: "authentication",
		want: "the token endpoint ${TOKENS} rejected the request (401 Unauthorized, invalid_client); check the credentials and the URL"},
	{name: "token endpoint is broken", listener: "LOGIN", section: trusting + oauth + "token_url: '${BROKEN}'}}\n", kind: "authentication",
		want: "the token endpoint ${BROKEN} is unavailable (503 Service Unavailable)"},
	{name: "token endpoint is unreachable", listener: "LOGIN", section: trusting + oauth + "token_url: 'https://127.0.0.1:1/token'}}\n", kind: "authentication",
		want: "the token endpoint https://127.0.0.1:1/token cannot be reached (dial tcp 127.0.0.1:1: connect: connection refused)"},
	{name: "token endpoint, wrong CA", listener: "LOGIN", section: trusting + strings.Replace(oauth, "ca_file: '${FILE:ca.crt}'", "ca_file: '${FILE:other-ca.crt}'", 1) + "token_url: '${TOKENS}'}}\n", kind: "tls",
		want: "the certificate of ${TOKENHOST} is signed by an untrusted CA (CN=Cluster CA); add that CA to kafka.sasl.oauth.ca_file"},
	{name: "token of another issuer", inSample: true, listener: "LOGIN", section: trusting + oauth + "token_url: '${ALIEN}'}}\n", kind: "authentication",
		want: `SASL authentication failed at ADDRESS for client ` + oauthClient + ` with OAUTHBEARER ({"status":"invalid_token"})`},
	{name: "signed token on a listener for unsigned ones", listener: "UNSIGNED", section: oauth + "token_url: '${TOKENS}'}}\n", kind: "authentication",
		want: `SASL authentication failed at ADDRESS for client ` + oauthClient + ` with OAUTHBEARER ({"status":"invalid_token"})`},
}

func clientCertificate(name string) string {
	return "  tls: {enabled: true, ca_file: '${FILE:ca.crt}', cert_file: '${FILE:" + name + ".crt}', key_file: '${FILE:" + name + ".key}'}\n"
}

// fill replaces the placeholders for files and addresses.
func (w *world) fill(text, listener string) string {
	text = regexp.MustCompile(`\$\{FILE:([^}]*)\}`).ReplaceAllStringFunc(text, func(m string) string {
		return w.file(strings.TrimSuffix(strings.TrimPrefix(m, "${FILE:"), "}"))
	})
	return strings.NewReplacer("${TOKENS}", w.tokenURL, "${TOKENHOST}", strings.TrimSuffix(strings.TrimPrefix(w.tokenURL, "https://"), "/token"),
		"${UNSIGNED}", w.unsignedURL, "${ALIEN}", w.alienURL, "${BROKEN}", w.brokenURL,
		"ADDRESS", w.address[listener]).Replace(text)
}

// try runs one row: serve, diagnose and config print.
func (w *world) try(t *testing.T, r row) {
	path := w.configuration(t, r.name, r.listener, w.fill(r.section, r.listener))
	environment := []string{"PASSWORD=" + w.secrets["plain"]}
	// An idle broker closes a refused connection only at its next poll, up to 300 ms later.
	// A request must outlast that, or the exporter reports a timeout.
	s := serve(t, environment, "--config.file="+path, "--sweep.interval=1s", "--kafka.request-timeout=700ms")
	wanted := "ready"
	if r.want != "" {
		wanted = "not ready: no broker reachable: " + w.fill(r.want, r.listener)
	}
	// An address that is in backoff by now is reported as such.
	pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(wanted), "…", ".*") + `(?: \(tried .*\))?\n$`)
	var said string
	s.until("/readyz says "+wanted, func() bool {
		_, said = s.get("/readyz")
		return pattern.MatchString(said)
	})
	if r.want == "" {
		s.until("topic orders is seen", func() bool { return s.sample(seen) == "0" })
	} else {
		series := `lso_exporter_errors_total{kind="` + r.kind + `"}`
		s.until("it counts as "+r.kind, func() bool { return s.sample(series) != "" && s.sample(series) != "0" })
	}
	w.keep(r.name+": pages", s.pages())

	status, report := run(t, environment, "diagnose", "--config.file="+path, "--wait=0s")
	w.keep(r.name+": diagnose", report)
	if r.want == "" && status != 0 || r.want != "" && (status != 2 || !strings.Contains(unwrapped(report), "UNKNOWN: no broker ")) {
		t.Errorf("diagnose: status %d\n%s", status, report)
	}
	status, printed := run(t, environment, "config", "print", "--config.file="+path)
	w.keep(r.name+": config print", printed)
	if status != 0 {
		t.Errorf("config print: status %d\n%s", status, printed)
	}
	t.Cleanup(func() { w.keep(r.name+": log", s.Output()) })
}

// unwrapped removes the line breaks from a text.
func unwrapped(text string) string { return strings.Join(strings.Fields(text), " ") }

func (w *world) tryAll(t *testing.T) {
	t.Run("rows", func(t *testing.T) {
		for _, r := range chosenRows() {
			t.Run(r.name, func(t *testing.T) {
				t.Parallel()
				w.try(t, r)
			})
		}
	})
	t.Run("passwords in addresses", w.misplace)
	t.Run("secrets", w.search)
	t.Run("responses", w.responses)
}

func TestOnSimulator(t *testing.T) { onSimulator(t).tryAll(t) }

func TestOnKafka(t *testing.T) { onKafka(t).tryAll(t) }
