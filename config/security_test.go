package config

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/certificates"
)

// inSecuredFile writes a kafka section with a broker and the given settings. It
// also creates ca.pem, client.crt, client.key, other.key and password.
func inSecuredFile(t *testing.T, section string) string {
	t.Helper()
	name := inFile(t, "kafka:\n  brokers: [kafka-1:9092]\n"+section)
	ca := certificates.NewAuthority(t, "ca")
	certificates.WriteFile(t, ".", "ca.pem", ca.PEM)
	ca.Issue(t, certificates.Request{}).Write(t, ".", "client")
	ca.Issue(t, certificates.Request{}).Write(t, ".", "other")
	certificates.WriteFile(t, ".", "password", []byte("hunter2\n"))
	return name
}

func TestSecurity(t *testing.T) {
	const file = `  tls: {enabled: true, ca_file: ca.pem, cert_file: client.crt, key_file: client.key, server_name: kafka}
  sasl:
    mechanism: OAUTHBEARER
    oauth:
      token_url: https://sso.example/oauth2/token
      client_id: exporter
      client_secret: file:password
      scopes: [kafka, read]
      extensions: ["logicalCluster=lkc-1", "identityPoolId=pool 1=2"]
      ca_file: ca.pem
`
	c, err := loadAndValidate(Sources{File: inSecuredFile(t, file)})
	if err != nil {
		t.Fatal(err)
	}
	tls := TLS{Enabled: true, CAFile: "ca.pem", CertFile: "client.crt", KeyFile: "client.key", ServerName: "kafka"}
	if c.Kafka.TLS != tls {
		t.Errorf("TLS: %+v", c.Kafka.TLS)
	}
	secret := c.Kafka.SASL.OAuth.ClientSecret
	sasl := SASL{Mechanism: "OAUTHBEARER", OAuth: OAuth{
		TokenURL: "https://sso.example/oauth2/token", ClientID: "exporter", ClientSecret: secret,
		Scopes: []string{"kafka", "read"}, Extensions: []string{"logicalCluster=lkc-1", "identityPoolId=pool 1=2"}, CAFile: "ca.pem",
	}}
	if !reflect.DeepEqual(c.Kafka.SASL, sasl) {
		t.Errorf("SASL: %+v", c.Kafka.SASL)
	}
	if text, err := secret.Value(); text != "hunter2" || err != nil {
		t.Errorf("secret %q, %v", text, err)
	}
}

// The output of "config print" loads again, with and without defaults.
func TestSecurityIsPrinted(t *testing.T) {
	for _, section := range []string{
		"",
		"  tls: {enabled: true, ca_file: ca.pem}\n  sasl: {mechanism: SCRAM-SHA-512, username: alice, password: file:password}\n",
		"  sasl: {mechanism: OAUTHBEARER, oauth: {token_url: 'http://127.0.0.1:1/t', client_id: a, client_secret: '${S}', scopes: [a, b]}}\n",
	} {
		environment := []string{"S=hunter2"}
		loaded, err := Load(Sources{File: inSecuredFile(t, section), Environment: environment})
		if err != nil {
			t.Fatal(err)
		}
		before, err := loaded.Validated()
		if err != nil {
			t.Fatal(err)
		}
		var printed strings.Builder
		if err := loaded.Print(&printed); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(printed.String(), "hunter2") {
			t.Error("a secret is printed")
		}
		if err := os.WriteFile("exporter.yml", []byte(printed.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		after, err := loadAndValidate(Sources{File: "exporter.yml", Environment: environment})
		if err != nil || before.Fingerprint() != after.Fingerprint() {
			t.Errorf("printed and loaded again: %v, fingerprints %s and %s", err, before.Fingerprint(), after.Fingerprint())
		}
	}
}

func TestSecurityErrors(t *testing.T) {
	const scram = "  sasl: {mechanism: SCRAM-SHA-256, username: alice, password: file:password}\n"
	const oauth = "  sasl: {mechanism: OAUTHBEARER, oauth: {client_id: a, client_secret: file:password, "
	for _, test := range []struct{ name, section, want string }{
		{"no username", "  sasl: {mechanism: PLAIN, password: file:password}\n",
			`exporter.yml: kafka.sasl.username is required with kafka.sasl.mechanism PLAIN; set it`},
		{"no password", "  sasl: {mechanism: SCRAM-SHA-512, username: alice}\n",
			`exporter.yml: kafka.sasl.password is required with kafka.sasl.mechanism SCRAM-SHA-512; set it`},
		{"a user without a mechanism", "  sasl: {username: alice}\n",
			`exporter.yml:3: invalid kafka.sasl.username "alice": has no effect with kafka.sasl.mechanism none; change that setting, or remove this one`},
		{"a client with a user", scram[:len(scram)-2] + ", oauth: {client_id: a}}\n",
			`exporter.yml:3: invalid kafka.sasl.oauth.client_id "a": has no effect with kafka.sasl.mechanism SCRAM-SHA-256; change that setting, or remove this one`},
		{"no such mechanism", "  sasl: {mechanism: SCRAM-SHA-521}\n",
			`exporter.yml:3: invalid kafka.sasl.mechanism "SCRAM-SHA-521": must be one of none, PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM, GSSAPI; did you mean SCRAM-SHA-512?`},
		{"no endpoint", oauth[:len(oauth)-2] + "}}\n",
			`exporter.yml: kafka.sasl.oauth.token_url is required with kafka.sasl.oauth.source client_credentials; set it`},
		{"no URL", oauth + "token_url: sso.example/token}}\n",
			`exporter.yml:3: invalid kafka.sasl.oauth.token_url "sso.example/token": must be a URL that starts with https:// or http://`},
		{"a scope with a space", oauth + "token_url: 'https://a/t', scopes: [a b]}}\n",
			`exporter.yml:3: invalid kafka.sasl.oauth.scopes "[a b]": entry "a b" must be an OAuth scope without spaces, quotes or backslashes`},
		{"an invalid extension", oauth + "token_url: 'https://a/t', extensions: [auth=x]}}\n",
			`exporter.yml:3: invalid kafka.sasl.oauth.extensions "<secret>": entry 1 must be NAME=VALUE, where NAME has only letters and is not auth`},
		{"an extension twice", oauth + "token_url: 'https://a/t', extensions: [a=x, a=y]}}\n",
			`exporter.yml:3: invalid kafka.sasl.oauth.extensions "<secret>": has "a" twice; remove one of the two`},
		{"CA certificate for a plaintext endpoint", oauth + "token_url: 'http://a/t', ca_file: ca.pem}}\n",
			`exporter.yml:3: invalid kafka.sasl.oauth.ca_file "ca.pem": has no effect with an http token_url; use https, or remove it`},
		{"TLS that is off", "  tls: {ca_file: ca.pem}\n",
			`exporter.yml:3: invalid kafka.tls.ca_file "ca.pem": needs TLS; set kafka.tls.enabled to true, or remove it`},
		{"certificate without key", "  tls: {enabled: true, cert_file: client.crt}\n",
			`exporter.yml:3: invalid kafka.tls.cert_file "client.crt": has no private key; set kafka.tls.key_file, or use kafka.tls.keystore_file for a file that holds both`},
		{"key without certificate", "  tls: {enabled: true, key_file: client.key}\n",
			`exporter.yml:3: invalid kafka.tls.key_file "client.key": has no certificate; set kafka.tls.cert_file`},
		{"another's key", "  tls: {enabled: true, cert_file: client.crt, key_file: other.key}\n",
			`exporter.yml:3: invalid kafka.tls.key_file "other.key": does not match the client certificate; specify a certificate and its own key`},
		{"missing key", "  tls: {enabled: true, cert_file: client.crt, key_file: missing}\n",
			`exporter.yml:3: invalid kafka.tls.key_file "missing": cannot be read (no such file or directory); check the path and its permissions`},
		{"missing authority", "  tls: {enabled: true, ca_file: missing}\n",
			`exporter.yml:3: invalid kafka.tls.ca_file "missing": cannot be read (no such file or directory); check the path and its permissions`},
		{"no certificate", "  tls: {enabled: true, ca_file: password}\n",
			`exporter.yml:3: invalid kafka.tls.ca_file "password": contains no certificate; use a PEM, DER, PKCS#12 or JKS file`},
		{"insecure_skip_verify with ca_file", "  tls: {enabled: true, ca_file: ca.pem, insecure_skip_verify: true}\n",
			`exporter.yml:3: invalid kafka.tls.insecure_skip_verify "true": conflicts with kafka.tls.ca_file; remove one of the two`},
		{"a user in a URL", oauth + "token_url: 'https://a:b@c/t'}}\n",
			`exporter.yml:3: invalid kafka.sasl.oauth.token_url "https://<secret>@c/t": contains credentials; move them to their own settings`},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, err := loadAndValidate(Sources{File: inSecuredFile(t, test.section)})
			if err == nil || err.Error() != test.want {
				t.Errorf("got\n%v\nwant\n%s", err, test.want)
			}
		})
	}
}
