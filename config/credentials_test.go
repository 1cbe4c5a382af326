package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
)

// loadWith loads settings given as flags and as variables without their prefix, separated by spaces.
func loadWith(t *testing.T, words string, environment ...string) (*Loaded, error) {
	t.Helper()
	app := kingpin.New("test", "")
	flags := AddFlags(app.Command("run", ""))
	arguments := []string{"run", "--kafka.brokers=127.0.0.1:1"}
	for word := range strings.FieldsSeq(words) {
		if strings.HasPrefix(word, "--") {
			arguments = append(arguments, word)
		} else {
			environment = append(environment, environmentPrefix+"KAFKA_"+word)
		}
	}
	if _, err := app.Parse(arguments); err != nil {
		t.Fatal(err)
	}
	return Load(Sources{Environment: environment, Flags: flags})
}

func withCredentials(t *testing.T, words, properties string) *Loaded {
	t.Helper()
	l, err := loadWith(t, words)
	if err == nil {
		err = l.UseCredentials("admin.properties", []byte(properties))
	}
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestCredentialsKeepOnlyWhatCompletesThem(t *testing.T) {
	const (
		sasl  = "security.protocol=SASL_SSL\nsasl.mechanism="
		alice = sasl + "PLAIN\nsasl.username=alice\nsasl.password=right"
		iam   = sasl + "AWS_MSK_IAM\nsasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required "
		oauth = sasl + "OAUTHBEARER\nsasl.oauthbearer.client.id=admin\n"

		asAlice = "SASL_MECHANISM=PLAIN SASL_USERNAME=alice SASL_PASSWORD=right"
		aws     = "SASL_MECHANISM=AWS_MSK_IAM SASL_AWS_REGION=eu-west-1 "
		irsa    = aws + "SASL_AWS_CREDENTIALS=web_identity SASL_AWS_WEB_IDENTITY_ROLE_ARN=pod SASL_AWS_TOKEN_FILE=token "
		issuer  = "SASL_MECHANISM=OAUTHBEARER SASL_OAUTH_TOKEN_URL=https://127.0.0.1:1 SASL_OAUTH_CA_FILE=ca.pem "
		admin   = "SASL_OAUTH_CLIENT_ID=admin SASL_OAUTH_CLIENT_SECRET=s "
		realm   = "SASL_MECHANISM=GSSAPI SASL_KERBEROS_CONFIG_FILE=krb5.conf "
	)
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(jaas, []byte(`KafkaClient { org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="right"; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ pod, file, want string }{
		"role with the pod's AWS source": {irsa + "SASL_AWS_ROLE_ARN=reader SASL_AWS_EXTERNAL_ID=x", iam + `awsRoleArn="admin";`, irsa + "SASL_AWS_ROLE_ARN=admin"},
		"AWS source in the file":         {irsa, iam + `awsProfileName="admin";`, aws + "SASL_AWS_CREDENTIALS=profile SASL_AWS_PROFILE=admin"},
		"AWS source in a flag":           {irsa + "--kafka.sasl.aws.credentials=static", iam + ";", aws + "SASL_AWS_CREDENTIALS=static"},
		"password in place of AWS":       {irsa, alice, asAlice},
		"password in place of OAuth":     {issuer + "SASL_OAUTH_CLIENT_ID=pod SASL_OAUTH_SCOPES=read", alice, asAlice},
		"password in a flag":             {"--kafka.sasl.password=file:p", sasl + "PLAIN\nsasl.username=alice", asAlice + " SASL_PASSWORD=file:p"},
		"the exporter's user in a flag":  {"--kafka.sasl.username=exporter", alice, asAlice},
		"JAAS file":                      {"--kafka.jaas-file=" + jaas, sasl + "PLAIN", asAlice},
		"the exporter's token in flags":  {issuer + "--kafka.sasl.mechanism=OAUTHBEARER --kafka.sasl.oauth.token-file=t", oauth + "sasl.oauthbearer.client.secret=s", issuer + admin + "SASL_OAUTH_CLIENT_AUTH=basic_raw"},
		"Azure identity":                 {issuer + "SASL_OAUTH_SOURCE=azure", oauth, issuer + "SASL_OAUTH_SOURCE=azure SASL_OAUTH_CLIENT_ID=admin"},
		"Kerberos":                       {realm + "SASL_KERBEROS_KEYTAB_FILE=pod", sasl + "GSSAPI\nsasl.kerberos.principal=admin", realm + "SASL_KERBEROS_PRINCIPAL=admin"},
		"certificate in place of a keystore": {
			"TLS_CA_FILE=ca.pem TLS_KEYSTORE_FILE=pod.p12 TLS_KEYSTORE_PASSWORD=p TLS_KEY_PASSWORD=k",
			"security.protocol=SSL\nssl.ca.location=laptop.pem\nssl.certificate.pem=C\nssl.key.pem=K",
			"TLS_CA_FILE=ca.pem TLS_CERT_PEM=C TLS_KEY_PEM=K",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := withCredentials(t, c.pod, c.file)
			want, err := loadWith(t, "TLS_ENABLED=true "+c.want)
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range settings {
				sameSecret := s.secret == nil || s.secret(&got.config).equal(*s.secret(&want.config))
				if !sameSecret || inline(got.texts(s)) != inline(want.texts(s)) {
					t.Errorf("%s is %q, want %q", s.key, got.texts(s), want.texts(s))
				}
			}
		})
	}
}

func TestIncompleteCredentialsDoNotBorrowThePodsPassword(t *testing.T) {
	l := withCredentials(t, "SASL_MECHANISM=PLAIN SASL_USERNAME=exporter SASL_PASSWORD=other", "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.username=alice")
	if _, err := l.Validated(); err == nil || !strings.Contains(err.Error(), "admin.properties: kafka.sasl.password is required") {
		t.Errorf("got %v", err)
	}
}

func TestEveryIdentitySettingCanBeReset(t *testing.T) {
	for _, key := range identityKeys([]clientSetting{{key: "kafka.sasl.mechanism"}, {key: "kafka.tls.key_pem"}}) {
		s, _ := lookUp(key)
		if err := s.set(new(defaultConfig()), s.get(new(defaultConfig()))); err != nil {
			t.Errorf("%s: %v", key, err)
		}
	}
}
