package secured

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/certificates"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// write creates a file, replacing {dir} with the world's directory.
func (w *world) write(t *testing.T, name, content string) string {
	t.Helper()
	return certificates.WriteFile(t, w.dir, name, []byte(strings.ReplaceAll(content, "{dir}", w.dir)))
}

func (w *world) scramProperties(password string) string {
	return "security.protocol=SASL_SSL\nacks=all\nssl.truststore.type=PEM\nssl.truststore.location={dir}/ca.crt\nsasl.mechanism=SCRAM-SHA-512\n" +
		"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\\n  username=\"" + scramUser + "\" \\\n  password=\"" + password + "\";\n"
}

func (w *world) inlineProperties(t *testing.T) string {
	text := "security.protocol=SSL\nssl.keystore.type=PEM\nssl.truststore.type=PEM\n"
	for key, file := range map[string]string{"truststore.certificates": "ca.crt", "keystore.certificate.chain": "client.crt", "keystore.key": "client.key"} {
		content, err := os.ReadFile(w.file(file))
		if err != nil {
			t.Fatal(err)
		}
		text += "ssl." + key + "=" + strings.ReplaceAll(strings.TrimSpace(string(content)), "\n", " \\\n  ") + "\n"
	}
	return text
}

const trivialScenario = "brokers 1\ntopic T1\n"

func TestCommandConfig(t *testing.T) {
	w := onSimulator(t)
	output := monitored(t, nil, "--bootstrap-server", w.address["MTLS"], "--command-config", w.write(t, "inline.properties", w.inlineProperties(t)))

	flags := []string{"--bootstrap-server", "SASL_SSL://" + w.address["LOGIN"], "--command-config", w.write(t, "client.properties", w.scramProperties(w.secrets["wrong"]))}
	s := serve(t, nil, append(flags, "--reload.interval=50ms", "--sweep.interval=2s")...)
	s.until("authentication fails", func() bool { return strings.Contains(s.Output(), "SASL authentication failed") })
	w.write(t, "client.properties", w.scramProperties(w.secrets["scram"]))
	s.until("the new password is in use", func() bool { return s.sample(seen) == "0" })

	for _, command := range []string{"diagnose --wait=0s", "inspect --topic=orders --partition=0", "config print", "scenario run " + w.write(t, "s.txt", trivialScenario)} {
		status, printed := run(t, nil, append(strings.Fields(command), flags...)...)
		output += printed
		if status != 0 {
			t.Errorf("%s: status %d\n%s", command, status, printed)
		}
	}
	requireNoLeak(t, output+s.pages()+s.Output(), slices.Collect(maps.Values(w.secrets))...)
}

// The same unchanged file works for Kafka's own tools, or kcat, and the exporter.
func TestSharedClientFilesOnKafka(t *testing.T) {
	kafka.Long(t)
	version, w := kafka.Version(t), newWorld(t)
	environment := w.startKDC(t)
	w.makeStores(t)
	cluster := w.startKerberizedKafka(t, version)
	stores := func(format, keyPassword string) string {
		return fmt.Sprintf("security.protocol=SSL\nssl.truststore.type=%[1]s\nssl.truststore.location={dir}/trust.%[1]s\nssl.truststore.password=store-secret\n"+
			"ssl.keystore.type=%[1]s\nssl.keystore.location={dir}/client.%[1]s\nssl.keystore.password=store-secret\nssl.key.password=%s\n", format, keyPassword)
	}
	for _, c := range []struct{ name, listener, content string }{
		{"SCRAM", "LOGIN", w.scramProperties(w.secrets["scram"])},
		{"JKS", "MTLS", stores("JKS", "key-secret")},
		{"PKCS12", "MTLS", stores("PKCS12", "store-secret")},
		{"inline PEM", "MTLS", w.inlineProperties(t)},
		{"no hostname check", "ELSEWHERE", "security.protocol=SSL\nssl.truststore.location={dir}/trust.JKS\nssl.endpoint.identification.algorithm=\n"},
		{"Kerberos", "KERBEROS", "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka\nsasl.jaas.config=" + w.kerberosModule("lso")},
		// Debian 12's librdkafka fails SCRAM against Kafka 4.
		{"kcat PLAIN", "LOGIN", "security.protocol=sasl_ssl\nssl.ca.location={dir}/ca.crt\nsasl.mechanisms=PLAIN\nsasl.username=" + plainUser + "\nsasl.password=" + w.secrets["plain"] + "\n"},
		{"kcat cipher list", "LOGIN", "security.protocol=sasl_ssl\nssl.cipher.suites=ECDHE-ECDSA-AES256-GCM-SHA384:AES128-SHA\nssl.ca.location={dir}/ca.crt\nsasl.mechanisms=PLAIN\nsasl.username=" + plainUser + "\nsasl.password=" + w.secrets["plain"] + "\n"},
		{"kcat encrypted PEM", "MTLS", "security.protocol=ssl\nssl.ca.location={dir}/ca.crt\nssl.certificate.location={dir}/client.crt\nssl.key.location={dir}/encrypted.key\nssl.key.password=key\\-secret\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			file, address := w.write(t, "client.properties", c.content), cluster.Listener(c.listener)[1]
			flags := []string{"--bootstrap-server", address, "--command-config", file}
			tool, err := kafka.Command(t.Context(), version, kafka.Tools["kafka-topics.sh"], append(flags, "--list")...)
			if err != nil {
				t.Fatal(err)
			}
			if strings.HasPrefix(c.name, "kcat") {
				tool = w.tool(t, "kcat -L -m 20 -b "+address+" -F "+file)
			}
			tool.Env = append(os.Environ(), "JAVA_TOOL_OPTIONS=-Djava.security.krb5.conf="+w.file("krb5.conf"))
			if listed, err := tool.CombinedOutput(); err != nil || !bytes.Contains(listed, []byte("orders")) {
				t.Errorf("%s: %v\n%s", tool.Path, err, listed)
			}
			requireNoLeak(t, monitored(t, environment, flags...), append(slices.Collect(maps.Values(w.secrets)), "store-secret", "key-secret", `key\-secret`)...)
			if status, output := run(t, environment, append([]string{"scenario", "run", w.write(t, "s.txt", trivialScenario)}, flags...)...); status != 0 {
				t.Errorf("scenario run: %s", output)
			}
		})
	}
	t.Run("keytab rotation", func(t *testing.T) { w.rotateKeytab(t, environment, cluster.Listener("KERBEROS")[1]) })
}

// tool prepares a command in the world's directory, or skips the test without it.
func (w *world) tool(t *testing.T, line string) *exec.Cmd {
	t.Helper()
	words := strings.Fields(line)
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
	if cmd.Err != nil {
		t.Skipf("not run: %v (Debian: krb5-kdc, krb5-admin-server, kcat, openssl)", cmd.Err)
	}
	cmd.Dir, cmd.Env = w.dir, append(os.Environ(), "KRB5_CONFIG="+w.file("krb5.conf"), "KRB5_KDC_PROFILE="+w.file("kdc.conf"))
	return cmd
}

func (w *world) runTools(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if output, err := w.tool(t, line).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, output)
		}
	}
}

func (w *world) makeStores(t *testing.T) {
	const convert = "keytool -importkeystore -srckeystore openssl.p12 -srcstorepass store-secret -srcalias client -deststorepass store-secret "
	const trust = "keytool -importcert -noprompt -file ca.crt -storepass store-secret "
	w.runTools(t,
		"openssl pkcs12 -export -name client -in client.crt -inkey client.key -certfile ca.crt -out openssl.p12 -passout pass:store-secret",
		`openssl pkcs8 -topk8 -in client.key -out encrypted.key -passout pass:key\-secret`,
		convert+"-deststoretype JKS -destkeystore client.JKS -destkeypass key-secret",
		convert+"-deststoretype PKCS12 -destkeystore client.PKCS12",
		trust+"-storetype JKS -keystore trust.JKS",
		trust+"-storetype PKCS12 -keystore trust.PKCS12")
}
