package secured

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/test/certificates"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// An outcome says which clients connect with a configuration.
type outcome struct{ java, exporter bool }

var (
	both    = outcome{true, true}
	neither = outcome{}
	// docs/reference/client-properties.md names every exception.
	javaOnly     = outcome{java: true}
	exporterOnly = outcome{exporter: true}
)

// A clientCase is a client file for one listener, and the KAFKA_OPTS beside it.
type clientCase struct {
	name, listener, content, options string
	want                             outcome
}

const (
	brokerHost    = "kafka-1.test.invalid"
	trustPEM      = "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location={dir}/"
	trustingCA    = trustPEM + "ca.crt\n"
	trustingHosts = trustPEM + "hosts-ca.crt\n"
	plainClient   = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
	jaasOption    = "-Djava.security.auth.login.config={dir}/"
	tls12Suites   = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"
)

// provided returns a client whose password is a reference to the provider p.
func provided(class, reference, parameter string) string {
	return plainClient + "config.providers=p\nconfig.providers.p.class=org.apache.kafka.common.config.provider." + class + "ConfigProvider\n" + parameter +
		"\nsasl.jaas.config=" + plainModule + `username="` + plainUser + `" password="${p:` + reference + `}";`
}

// credentialCases are the cases for JAAS files and config providers. It writes their
// files, and returns their environment.
func (w *world) credentialCases(t *testing.T) ([]clientCase, []string) {
	module := func(password string) string {
		return fmt.Sprintf("%s\tusername=%q password=%q;", plainModule, plainUser, password)
	}
	right, wrong := module(w.secrets["plain"]), module(w.secrets["wrong"])
	w.write(t, "client.jaas", "// Clients\r\nKafkaServer {"+wrong+"};\r\n/* ours */ KafkaClient {\r\n"+right+"\r\n};\r\n")
	w.write(t, "wrong.jaas", "KafkaClient {"+wrong+"};")
	w.write(t, "server.jaas", "KafkaServer {"+right+"};")
	w.write(t, "open.jaas", "KafkaClient {"+right+"}")
	w.write(t, "two.jaas", "KafkaClient {"+right+right+"};")
	w.write(t, "scram.jaas", fmt.Sprintf(`KafkaClient { %s username="${the.user} am" password=%q; };`, strings.TrimSuffix(scramModule, ";"), w.secrets["scram"]))
	w.write(t, "secrets.properties", "sasl.password="+strings.ReplaceAll(w.secrets["plain"], "~", `\u007e`)+"\n")
	w.write(t, "bare", w.secrets["plain"])
	scram := "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
	return []clientCase{
		{"inline JAAS", "BRIEF", plainClient + "sasl.jaas.config=" + right, "", both},
		{"inline JAAS, wrong password", "BRIEF", plainClient + "sasl.jaas.config=" + wrong, "", neither},
		{"inline JAAS before a file", "BRIEF", plainClient + "sasl.jaas.config=" + right, jaasOption + "wrong.jaas", both},
		{"no JAAS", "BRIEF", plainClient, "", neither},
		{"JAAS file", "BRIEF", plainClient, jaasOption + "client.jaas", both},
		{"JAAS file as the only URL", "BRIEF", plainClient, "-Djava.security.auth.login.config==file:{dir}/client.jaas", both},
		{"JAAS file, wrong password", "BRIEF", plainClient, jaasOption + "wrong.jaas", neither},
		{"JAAS file of a broker", "BRIEF", plainClient, jaasOption + "server.jaas", neither},
		{"JAAS file without its last semicolon", "BRIEF", plainClient, jaasOption + "open.jaas", neither},
		{"JAAS file with two modules", "BRIEF", plainClient, jaasOption + "two.jaas", javaOnly},
		{"JAAS file with a system property", "BRIEF", scram, jaasOption + "scram.jaas -Dthe.user=scr", both},
		{"JAAS file with an unset property", "BRIEF", scram, jaasOption + "scram.jaas", neither},
		{"file provider", "BRIEF", provided("File", "{dir}/secrets.properties:sasl.password", ""), "", both},
		{"file provider, missing key", "BRIEF", provided("File", "{dir}/secrets.properties:other", ""), "", neither},
		{"file provider, allowed path", "BRIEF", provided("File", "{dir}/secrets.properties:sasl.password", "config.providers.p.param.allowed.paths={dir}"), "", both},
		{"file provider, forbidden path", "BRIEF", provided("File", "{dir}/secrets.properties:sasl.password", "config.providers.p.param.allowed.paths={dir}/bare"), "", neither},
		{"directory provider", "BRIEF", provided("Directory", "{dir}:bare", ""), "", both},
		{"directory provider, line break", "BRIEF", provided("Directory", "{dir}:plain.secret", ""), "", neither},
		{"variable provider", "BRIEF", provided("EnvVar", "THE_PASSWORD", ""), "", both},
		{"variable provider, unset", "BRIEF", provided("EnvVar", "NO_PASSWORD", ""), "", neither},
		{"variable provider, forbidden name", "BRIEF", provided("EnvVar", "THE_PASSWORD", "config.providers.p.param.allowlist.pattern=THE"), "", neither},
	}, []string{"THE_PASSWORD=" + w.secrets["plain"]}
}

// cipherCases need only the listener MTLS.
func (w *world) cipherCases(t *testing.T) []clientCase {
	suites := w.inlineProperties(t) + "ssl.cipher.suites="
	return []clientCase{
		{"TLS 1.2 suites", "MTLS", suites + tls12Suites, "", both},
		{"TLS 1.2 suites and AES-128", "MTLS", suites + tls12Suites + ",TLS_AES_128_GCM_SHA256", "", both},
		{"TLS 1.2 suites and AES-256", "MTLS", suites + tls12Suites + ", TLS_AES_256_GCM_SHA384", "", both},
		{"TLS 1.3 suites", "MTLS", suites + "TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384", "", both},
		{"one TLS 1.3 suite that the broker does not prefer", "MTLS", suites + "TLS_CHACHA20_POLY1305_SHA256", "", javaOnly},
		{"a suite for another key type", "MTLS", suites + "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "", neither},
		{"a CBC suite with SHA-384", "MTLS", suites + "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384", "", javaOnly},
	}
}

var storeCases = func() []clientCase {
	key := func(format, password, keyPassword string) string {
		return trustingCA + fmt.Sprintf("ssl.keystore.type=%[1]s\nssl.keystore.location={dir}/client.%[1]s\nssl.keystore.password=%s\n%s", format, password, keyPassword)
	}
	const trust = "security.protocol=SSL\nssl.truststore.location={dir}/trust."
	return []clientCase{
		{"JKS keystore", "MTLS", key("JKS", "store-secret", "ssl.key.password=key-secret"), "", both},
		{"JKS keystore, wrong password", "MTLS", key("JKS", "other", "ssl.key.password=key-secret"), "", neither},
		{"JKS keystore, no key password", "MTLS", key("JKS", "store-secret", ""), "", neither},
		{"PKCS12 keystore", "MTLS", key("PKCS12", "store-secret", ""), "", both},
		{"PKCS12 keystore, wrong password", "MTLS", key("PKCS12", "other", ""), "", neither},
		{"JCEKS keystore", "MTLS", key("JCEKS", "store-secret", ""), "", javaOnly},
		{"OpenSSL's PKCS12 as the default type", "MTLS", trustingCA + "ssl.keystore.location={dir}/openssl.p12\nssl.keystore.password=store-secret", "", both},
		{"PKCS12 keystore without its type, as PEM", "MTLS", trustingCA + "ssl.keystore.type=PEM\nssl.keystore.location={dir}/openssl.p12\nssl.keystore.password=store-secret", "", exporterOnly},
		{"no client certificate", "MTLS", trustingCA, "", neither},
		{"JKS truststore without a password", "TLS", trust + "JKS", "", both},
		{"JKS truststore, wrong password", "TLS", trust + "JKS\nssl.truststore.password=other", "", neither},
		{"PKCS12 truststore", "TLS", trust + "PKCS12\nssl.truststore.password=store-secret", "", both},
		{"truststore of the JVM", "TLS", "security.protocol=SSL", "-Djavax.net.ssl.trustStore={dir}/trust.PKCS12 -Djavax.net.ssl.trustStorePassword=store-secret", both},
		{"system truststore", "TLS", "security.protocol=SSL", "", neither},
		{"another CA", "TLS", trustPEM + "other-ca.crt", "", neither},
		{"only TLS 1.2", "TLS", trustingCA + "ssl.enabled.protocols=TLSv1.2\nssl.protocol=TLSv1.2", "", both},
		{"expired certificate", "EXPIRED", trustingCA, "", neither},
		{"another name", "ELSEWHERE", trustingCA, "", neither},
		{"another name, unchecked", "ELSEWHERE", trustingCA + "ssl.endpoint.identification.algorithm=", "", both},
		{"another CA, name unchecked", "ELSEWHERE", trustPEM + "other-ca.crt\nssl.endpoint.identification.algorithm=", "", neither},
	}
}()

// hostCertificates are the certificates of listeners that advertise brokerHost.
var hostCertificates = map[string]struct {
	request certificates.Request
	want    outcome
}{
	"COMMON_NAME":         {certificates.Request{Subject: pkix.Name{CommonName: brokerHost}}, both},
	"COMMON_NAME_AND_IP":  {certificates.Request{Subject: pkix.Name{CommonName: brokerHost}, Names: []string{"127.0.0.9"}}, both},
	"COMMON_NAME_AND_DNS": {certificates.Request{Subject: pkix.Name{CommonName: brokerHost}, Names: []string{"other.invalid"}}, neither},
	"WILDCARD":            {certificates.Request{Names: []string{"*.test.invalid"}}, both},
	"PARTIAL_WILDCARD":    {certificates.Request{Names: []string{"kafka-*.test.invalid"}}, both},
	"SHORT_WILDCARD":      {certificates.Request{Names: []string{"*.invalid"}}, neither},
	"SHA1":                {certificates.Request{Names: []string{brokerHost}, Signature: x509.ECDSAWithSHA1}, javaOnly},
	"INNER_WILDCARD":      {certificates.Request{Names: []string{"kafka-1.*.invalid"}}, neither}, // Java 17 accepts it
}

// connects runs the exporter with a case, and searches its output for secrets.
func (w *world) connects(t *testing.T, c clientCase, environment []string, flags ...string) (connected bool, output string) {
	environment = append(slices.Clip(environment), "KAFKA_OPTS="+strings.ReplaceAll(c.options, "{dir}", w.dir))
	flags = append(flags, "--bootstrap-server", w.address[c.listener], "--command-config", w.write(t, "client.properties", c.content))
	status, output := run(t, environment, append([]string{"diagnose", "--wait=0s", "--log.level=debug"}, flags...)...)
	_, printed := run(t, environment, append([]string{"config", "print"}, flags...)...)
	requireNoLeak(t, output+printed, append(slices.Collect(maps.Values(w.secrets)), "store-secret", "key-secret")...)
	return status == 0, output
}

func TestJAASFilesAndProviders(t *testing.T) {
	w := onSimulator(t)
	cases, environment := w.credentialCases(t)
	for _, c := range matrix.Sample(append(cases, w.cipherCases(t)...), 5) {
		if connected, output := w.connects(t, c, environment); connected != c.want.exporter {
			t.Errorf("%s: connected is %v\n%s", c.name, connected, output)
		}
	}

	// A reload follows a JAAS file that a setting names, and a provider's file.
	for file, flags := range map[string][]string{
		"client.jaas": {"--command-config", w.write(t, "a.properties", plainClient), "--kafka.jaas-file", w.file("client.jaas")},
		"bare":        {"--command-config", w.write(t, "b.properties", provided("Directory", "{dir}:bare", ""))},
	} {
		right, err := os.ReadFile(w.file(file))
		must(t, err)
		w.write(t, file, strings.ReplaceAll(string(right), w.secrets["plain"], w.secrets["wrong"]))
		s := serve(t, nil, append(flags, "--bootstrap-server", w.address["BRIEF"], "--reload.interval=50ms", "--sweep.interval=2s")...)
		s.until("authentication fails", func() bool { return strings.Contains(s.Output(), "SASL authentication failed") })
		w.write(t, file, string(right))
		s.until("the new password is in use", func() bool { return s.sample(seen) == "0" })
		requireNoLeak(t, s.pages()+s.Output(), w.secrets["plain"], w.secrets["wrong"])
	}
}

// The exporter connects exactly when Kafka's own client does, but for the exceptions.
func TestClientParityOnKafka(t *testing.T) {
	kafka.Long(t)
	version, w := kafka.Version(t), newWorld(t)
	w.makeStores(t)
	w.runTools(t, "keytool -importkeystore -srckeystore openssl.p12 -srcstorepass store-secret -deststorepass store-secret -deststoretype JCEKS -destkeystore client.JCEKS")
	cases, environment := w.credentialCases(t)
	cases = slices.Concat(cases, w.cipherCases(t), storeCases)

	properties := w.properties("")
	listeners := map[string]string{"TLS": "SSL", "MTLS": "SSL", "EXPIRED": "SSL", "ELSEWHERE": "SSL", "BRIEF": "SASL_PLAINTEXT"}
	ca, advertised, pairs := certificates.NewAuthority(t, "Hosts CA"), map[string]map[int32]string{}, []string{}
	w.write(t, "hosts-ca.crt", string(ca.PEM))
	var cluster atomic.Pointer[kafka.Cluster]
	addListener := func(name string, pair certificates.Pair) {
		local := accept(t, func(client net.Conn) { relay(client, cluster.Load().Listener(name)[1]) })
		w.address[name] = strings.Replace(local, "127.0.0.1", brokerHost, 1)
		listeners[name], advertised[name], pairs = "SSL", map[int32]string{1: w.address[name]}, append(pairs, w.address[name]+"="+local)
		prefix := "listener.name." + strings.ToLower(name) + ".ssl.keystore."
		properties[prefix+"type"], properties[prefix+"location"] = "PEM", w.write(t, name+".pem", string(pair.KeyStore()))
	}
	for name, c := range hostCertificates {
		addListener(name, ca.Issue(t, c.request))
		cases = append(cases, clientCase{name, name, trustingHosts, "", c.want})
	}
	addListener("USAGE", ca.Issue(t, certificates.Request{Names: []string{brokerHost}, KeyUsage: x509.KeyUsageKeyAgreement}))
	leaf := ca.Issue(t, certificates.Request{Names: []string{brokerHost}})
	addListener("PINNED", leaf)
	outdated := ca.Issue(t, certificates.Request{Names: []string{brokerHost}, NotAfter: time.Now().Add(-time.Hour)})
	addListener("OUTDATED", outdated)
	w.write(t, "pinned.crt", string(leaf.Certificate)+string(outdated.Certificate))
	cases = append(cases,
		clientCase{"key usage without signatures", "USAGE", trustingHosts, "", neither},
		clientCase{"the broker's own certificate is trusted", "PINNED", trustPEM + "pinned.crt", "", both},
		clientCase{"the broker's own expired certificate is trusted", "OUTDATED", trustPEM + "pinned.crt", "", javaOnly})

	cluster.Store(kafka.StartFor(t, kafka.Config{Version: version, Brokers: 1, Properties: properties, Secured: &kafka.Security{Scram: w.scram()}, Listeners: listeners, Advertised: advertised}))
	for name := range listeners {
		if advertised[name] == nil {
			w.address[name] = cluster.Load().Listener(name)[1]
		}
	}
	w.seed = cluster.Load().Bootstrap()[0]
	w.createTopic(t)
	hosts := " -Djdk.net.hosts.file=" + w.write(t, "hosts", "127.0.0.1 localhost "+brokerHost+"\n")
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			c.content += "\nrequest.timeout.ms=15000\ndefault.api.timeout.ms=15000\n"
			connected, output := w.connects(t, c, environment, "--kafka.address-map="+strings.Join(pairs, ","))
			tool, err := kafka.Command(t.Context(), version, kafka.Tools["kafka-topics.sh"], "--list", "--bootstrap-server", w.address[c.listener], "--command-config", w.file("client.properties"))
			must(t, err)
			tool.Env = slices.Concat(os.Environ(), environment, []string{"JAVA_TOOL_OPTIONS=" + strings.ReplaceAll(c.options, "{dir}", w.dir) + hosts})
			listed, err := tool.CombinedOutput()
			if got := (outcome{err == nil && bytes.Contains(listed, []byte("orders")), connected}); got != c.want {
				t.Errorf("got %+v, want %+v\n%.1000s\n%s", got, c.want, listed, output)
			}
		})
	}
}
