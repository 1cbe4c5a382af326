package config

import (
	"os"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/input/properties"
)

const (
	saslSSL     = "security.protocol=SASL_SSL\n"
	scramClient = saslSSL + "sasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=" + kafkaSecurity + "scram.ScramLoginModule required "
	oauthClient = saslSSL + "sasl.mechanism=OAUTHBEARER\nsasl.jaas.config=" + kafkaSecurity + "oauthbearer.OAuthBearerLoginModule required "
	iamClient   = saslSSL + "sasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required "
)

func clientSources(t *testing.T, content string, args ...string) Sources {
	t.Helper()
	return Sources{Flags: parsed(t, append(args, "--command-config", inFile(t, content))...)}
}

func TestClientProperties(t *testing.T) {
	// Each file maps to all the settings that it changes, without "kafka.".
	for content, want := range map[string]string{
		"bootstrap.servers=a:1, b:2,a:1\nacks=all\ngroup.id=g\nclient.id=app\nsecurity.protocol=PLAINTEXT\nssl.truststore.location=unused":                                                                                                                   "brokers=a:1 + b:2",
		scramClient + "\\\n  username='u' \\\n  password=\"file:${X}\\\\\\\\\";\nsasl.login.refresh.buffer.seconds=1":                                                                                                                                        `tls.enabled=true sasl.mechanism=SCRAM-SHA-512 sasl.username=u sasl.password=file:${X}\`,
		"security.protocol=SSL\nssl.truststore.location=t\nssl.truststore.password=1\nssl.keystore.type=pkcs12\nssl.keystore.location=k\nssl.keystore.password=2\nssl.key.password=3\nssl.endpoint.identification.algorithm=\nssl.enabled.protocols=TLSv1.3": "tls.enabled=true tls.ca_file=t tls.ca_password=1 tls.key_password=3 tls.keystore_file=k tls.keystore_password=2 tls.skip_hostname_verification=true tls.require_tls13=true",
		"security.protocol=SSL\nssl.truststore.certificates=a\nssl.keystore.certificate.chain=b\nssl.keystore.key=c":                                                                                                                                         "tls.enabled=true tls.ca_pem=a tls.cert_pem=b tls.key_pem=c",
		"metadata.broker.list=a,b:2\nsecurity.protocol=sasl_ssl\nsasl.mechanisms=PLAIN\nsasl.username=$ConnectionString\nsasl.password=a\\b=\nssl.ca.location=probe":                                                                                         `brokers=a:9092 + b:2 tls.enabled=true sasl.mechanism=PLAIN sasl.username=$ConnectionString sasl.password=a\b=`,
		"security.protocol=ssl\nssl.ca.location=c\nenable.ssl.certificate.verification=false\nssl.certificate.location=a\nssl.key.location=b":                                                                                                                "tls.enabled=true tls.cert_file=a tls.key_file=b tls.insecure_skip_verify=true",
		"security.protocol=SASL_PLAINTEXT\nsasl.kerberos.keytab=k\nsasl.kerberos.principal=p\nsasl.kerberos.kinit.cmd=false":                                                                                                                                 "sasl.mechanism=GSSAPI sasl.kerberos.principal=p sasl.kerberos.keytab_file=k",
		oauthClient + "clientId=i clientSecret=s scope='a b' extension_x=1 extension_y=2;\nsasl.oauthbearer.token.endpoint.url=https://sso/t":                                                                                                                "tls.enabled=true sasl.mechanism=OAUTHBEARER sasl.oauth.token_url=https://sso/t sasl.oauth.client_id=i sasl.oauth.client_secret=s sasl.oauth.client_auth=basic_raw sasl.oauth.scopes=a + b sasl.oauth.extensions=x=1 + y=2",
		oauthClient + "oauth.client.id=i oauth.audience=k;\nsasl.login.callback.handler.class=" + strimziClass:                                                                                                                                               "tls.enabled=true sasl.mechanism=OAUTHBEARER sasl.oauth.client_id=i sasl.oauth.parameters=audience=k",
		oauthClient + ";\nsasl.oauthbearer.token.endpoint.url=file:///run/token":                                                                                                                                                                             "tls.enabled=true sasl.mechanism=OAUTHBEARER sasl.oauth.token_file=/run/token",
		oauthClient + ";\nsasl.login.callback.handler.class=" + googleClass:                                                                                                                                                                                  "tls.enabled=true sasl.mechanism=OAUTHBEARER sasl.oauth.source=google",
		oauthClient + ";\nsasl.login.callback.handler.class=" + awsOAuthClass:                                                                                                                                                                                "tls.enabled=true sasl.mechanism=AWS_MSK_IAM",
		oauthClient + "clientSecret=s extension_pools='a,b';\nsasl.oauthbearer.assertion.file=j":                                                                                                                                                             "tls.enabled=true sasl.mechanism=OAUTHBEARER sasl.oauth.assertion_file=j sasl.oauth.extensions=pools=a,b",
		oauthClient + "oauth.client.secret=s oauth.audience='a,b' oauth.http.retries='1' oauth.connect.timeout.seconds='1' oauth.sasl.extension.x=y;\nsasl.login.callback.handler.class=" + strimziClass:                                                     "tls.enabled=true sasl.mechanism=OAUTHBEARER sasl.oauth.client_secret=s sasl.oauth.parameters=audience=a,b sasl.oauth.extensions=x=y",
		"security.protocol=ssl\nssl.cipher.suites=ECDHE-RSA-AES128-GCM-SHA256:AES128-SHA":                                                                                                                                                                    "tls.enabled=true tls.cipher_suites=TLS_AES_128_GCM_SHA256 + TLS_AES_256_GCM_SHA384 + TLS_CHACHA20_POLY1305_SHA256 + TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
		iamClient + "awsProfileName=p awsRoleArn=r;": "tls.enabled=true sasl.mechanism=AWS_MSK_IAM sasl.aws.credentials=profile sasl.aws.profile=p sasl.aws.role_arn=r",
	} {
		loaded, err := Load(clientSources(t, content))
		if err != nil {
			t.Errorf("%s: %v", content, err)
			continue
		}
		var got []string
		for _, key := range loaded.config.nonDefault(settings) {
			if key != commandConfigKey {
				got = append(got, strings.TrimPrefix(key, "kafka.")+"="+valueOf(loaded.config, key))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s\ngot  %s\nwant %s", content, got, want)
		}
	}
}

func TestUnsupportedPropertiesAreRefusedByName(t *testing.T) {
	const valid = scramClient + "username=u password=hunter2;\n"
	for content, want := range map[string]string{
		valid + "ssl.crl.location=hunter2":                                                          ":4: ssl.crl.location is not supported",
		valid + "ssl.cipher.suites=x":                                                               "ssl.cipher.suites is not a list of suite names",
		valid + "ssl.cipher.suites=TLS_RSA_WITH_RC4_128_SHA":                                        "ssl.cipher.suites names no supported cipher suite",
		saslSSL + "config.providers=v\nconfig.providers.v.class=a.Vault\nsasl.jaas.config=${v:a:b}": "class is missing or unsupported",
		valid + "security.providers=x":                                                              "security.providers is not supported",
		valid + "sasl.login.class=x":                                                                "sasl.login.class is not supported",
		valid + "ssl.keystore.type=PKCS11":                                                          "ssl.keystore.type has an unsupported value",
		valid + "ssl.enabled.protocols=TLSv1":                                                       "ssl.enabled.protocols allows no supported version",
		valid + "sasl.login.callback.handler.class=com.acme.H":                                      "sasl.login.callback.handler.class names an unsupported class com.acme.H",
		valid + "ssl.key.password=${file:/hunter2:k}":                                               "ssl.key.password uses the config provider file",
		scramClient + "password=hunter2 tokenauth=true;":                                            "option tokenauth has an unsupported value",
		scramClient + "pasword=hunter2;":                                                            "option pasword is not supported",
		scramClient + "\npassword=hunter2;":                                                         "does not end with a semicolon",
		saslSSL + "sasl.username=u":                                                                 "set sasl.mechanism",
		iamClient + ";":                                                                             "kafka.sasl.aws.credentials is required",
		saslSSL + "sasl.mechanism=":                                                                 "sasl.mechanism names no mechanism",
		"security.protocal=SSL\nssl.ca.location=c":                                                  "did you mean security.protocol?",
		valid + "ssl.trustore.location=t":                                                           "did you mean ssl.truststore.location?",
		valid + "ssl.crl.location=c":                                                                "remove it",
		valid + `ssl.truststore.location="t"`:                                                       "remove the quotes",
		saslSSL + `sasl.jaas.config="a.B required;"`:                                                "remove the quotes",
		scramClient + "\\ \n password=\"hunter2\";":                                                 ":3: has a space after the backslash",
		"sasl.mechanism=PLAIN\nssl.ca.location=c":                                                   ":1: sasl.mechanism has no effect without security.protocol",
		"consumer.security.protocol=SSL\nproducer.security.protocol=SSL":                            `remove "consumer." from all keys`,
		"security.protocol=TLS":                                                                     "security.protocol is not one of",
		"spring.kafka.security.protocol=SSL":                                                        "has a framework's prefix",
	} {
		_, err := loadAndValidate(clientSources(t, content, "--bootstrap-server=a:1"))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s\ngot %v, want %s", content, err, want)
		}
	}
}

func TestPropertyErrorsNameTheFix(t *testing.T) {
	const ssl = "bootstrap.servers=a:1\nsecurity.protocol=SSL\n"
	for content, want := range map[string]string{
		`bootstrap.servers="a:1,b:2"`:         "remove the quotes",
		ssl + "ssl.truststore.location=s.jks": "ssl.truststore.password or kafka.tls.ca_password",
		ssl + "ssl.keystore.location=s.jks":   "ssl.keystore.password or kafka.tls.keystore_password",
	} {
		sources := clientSources(t, content)
		if err := os.WriteFile("s.jks", []byte("\xfe\xed\xfe\xed"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := loadAndValidate(sources); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %s", content, err, want)
		}
	}
}

func TestPropertiesAreOverriddenAndReloaded(t *testing.T) {
	load := func(password string) Config {
		c, err := loadAndValidate(clientSources(t, "bootstrap.servers=<BROKER>\n"+scramClient+"username=u password="+password+";", "--bootstrap-server=a:1"))
		if err != nil || inline(c.Kafka.Brokers) != "a:1" {
			t.Fatal(c.Kafka.Brokers, err)
		}
		return c
	}
	if changes := load("old").Changes(load("new")); inline(changes) != "kafka.sasl.password" || !load("old").SweepsLike(load("old")) {
		t.Errorf("changes: %v", changes)
	}
}

// Validation derives endpoints without contacting them.
func TestCloudDefaults(t *testing.T) {
	const iam = "--kafka.sasl.mechanism=AWS_MSK_IAM --kafka.sasl.aws.credentials=profile "
	for _, test := range []struct {
		args, key, want string
		external        bool
	}{
		{iam + "--kafka.brokers=b-1.c.kafka.us-gov-west-1.amazonaws.com:9098", "kafka.sasl.aws.region", "us-gov-west-1", true},
		{iam + "--kafka.brokers=a:1", "kafka.sasl.aws.sts_url", "https://sts.cn-north-1.amazonaws.com.cn", true},
		{iam + "--kafka.brokers=a:1 --kafka.sasl.aws.region=eusc-de-east-1", "kafka.sasl.aws.sts_url", "https://sts.eusc-de-east-1.amazonaws.eu", true},
		{iam + "--kafka.brokers=a:1 --kafka.authorization=acls", "kafka.sasl.aws.session_name", "lso-exporter", false},
		{"--kafka.brokers=pkc-1.confluent.cloud:9092", "kafka.sasl.aws.region", "", true},
		{"--kafka.brokers=a:1", "kafka.sasl.aws.region", "", false},
		// Google's IAM checks only the connection. Kafka's ACLs decide the rest.
		{"--kafka.brokers=bootstrap.c.europe-west1.managedkafka.p.cloud.goog:9092", "kafka.sasl.aws.region", "", false},
		{"--kafka.brokers=a:1 --kafka.sasl.mechanism=OAUTHBEARER --kafka.sasl.oauth.source=google", "kafka.sasl.aws.region", "", false},
		{"--kafka.brokers=pkc-1.confluent.cloud:9092 --kafka.sasl.mechanism=OAUTHBEARER --kafka.sasl.oauth.source=google", "kafka.sasl.aws.region", "", true},
	} {
		c, err := loadAndValidate(Sources{Flags: parsed(t, strings.Fields(test.args)...), Environment: []string{"AWS_REGION=cn-north-1"}})
		if err != nil || valueOf(c, test.key) != test.want || c.Kafka.ExternalAuthorization() != test.external {
			t.Errorf("%s: %+v, %v", test.args, c.Kafka, err)
		}
	}
}

func TestPrintShowsDerivedValues(t *testing.T) {
	loaded, err := Load(clientSources(t, iamClient+"awsProfileName=p;", "--bootstrap-server=b.kafka.eu-west-1.amazonaws.com:9098"))
	var printed strings.Builder
	if err != nil || loaded.Print(&printed) != nil || !strings.Contains(printed.String(), `# in effect: "https://sts.eu-west-1.amazonaws.com"`) {
		t.Errorf("%v\n%s", err, &printed)
	}
}

func TestEnvironmentOfKafkaTools(t *testing.T) {
	const google = oauthClient + ";\nsasl.login.callback.handler.class=" + googleClass
	const plain, brokerJAAS = saslSSL + "sasl.mechanism=PLAIN\n", "KAFKA_OPTS=-Xmx1g -Djava.security.auth.login.config=missing.conf"
	for _, test := range []struct{ content, variable, flags, want string }{
		{google, "GOOGLE_APPLICATION_CREDENTIALS=key.json", "", "would use the credentials file"},
		{google, "GOOGLE_APPLICATION_CREDENTIALS=key.json", "--kafka.sasl.oauth.source=google", ""},
		{plain, "KAFKA_OPTS=", "", "or pass a JAAS file as kafka.jaas_file"},
		{plain, brokerJAAS, "", "missing.conf: the JAAS file cannot be read"},
		{plain, brokerJAAS, "--kafka.jaas-file=other.conf", "other.conf: the JAAS file cannot be read"},
		{plain + "sasl.username=u\nsasl.password=p", brokerJAAS, "", ""},
		{plain + "sasl.password=p", brokerJAAS, "--kafka.sasl.username=u", ""},
	} {
		sources := clientSources(t, test.content, strings.Fields("--bootstrap-server=a:1 "+test.flags)...)
		sources.Environment = []string{test.variable, "HOME=" + t.TempDir()}
		if _, err := loadAndValidate(sources); (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

// A provided value never appears in a problem, and the result has a bounded size.
func FuzzProviderReferences(f *testing.F) {
	for _, seed := range []string{"${e:A}${f:p:k}", "${d:p:k}${d:p:../k}", "${e:A}${e:B}", "${f::}", strings.Repeat("${e:A}", maxReferences+1)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		file := &clientFile{
			unused: map[string]properties.Property{"key": {Value: text}}, environment: map[string]string{"A": "hunter2"},
			read: func(string) ([]byte, error) { return []byte("k=hunter2"), nil },
			providers: map[string]provider{
				"e": {class: kafkaProviders + "EnvVarConfigProvider"}, "f": {class: kafkaProviders + "FileConfigProvider"}, "d": {class: kafkaProviders + "DirectoryConfigProvider"},
			},
		}
		got := file.take("key").text
		if !strings.Contains(text, "hunter2") && (strings.Contains(file.problems.Error(), "hunter2") || len(got) > len(text)+maxReferences*len("k=hunter2")) {
			t.Errorf("%q became %q, %v", text, got, file.problems)
		}
	})
}

func TestJavaDefaultsAreIgnored(t *testing.T) {
	for property, ignored := range map[string]bool{
		"ssl.provider=SunJSSE": true,
		"ssl.engine.factory.class=" + kafkaSecurity + "ssl.DefaultSslEngineFactory": true,
		"sasl.login.class=" + kafkaSecurity + "authenticator.DefaultLogin":          true,
		"sasl.login.class=shaded." + kafkaSecurity + "kerberos.KerberosLogin":       true,
		"ssl.provider=BCJSSE": false,
		"ssl.engine.factory.class=com.example.DefaultSslEngineFactory": false,
		"sasl.login.class=SunJSSE":                                     false,
	} {
		if _, err := Load(clientSources(t, scramClient+"username=u password=p;\n"+property)); (err == nil) != ignored {
			t.Errorf("%s: %v", property, err)
		}
	}
}

// A secret with a space or a quote ends early, and its rest parses as another option.
func TestUnknownJAASOptions(t *testing.T) {
	const endpoint = "\nsasl.oauthbearer.token.endpoint.url=https://a/token"
	for content, want := range map[string]string{
		scramClient + `username=u password="ab"hunter2="x";`:                      "",
		scramClient + `username=u password=p debug=true;`:                         "",
		scramClient + `password=ab hunter2=x;`:                                    "JAAS option (name hidden) is not supported; it may be the rest of a secret",
		oauthClient + `clientId=c clientSecret=s debug=true;` + endpoint:          "",
		oauthClient + `clientId=c clientSecret="ab"hunter2="x";` + endpoint:       "(name hidden)",
		oauthClient + `clientId=c clientSecret=s oauth.refresh.token=t;`:          "JAAS option oauth.refresh.token is not supported",
		iamClient + `awsRoleAccessKeyId=k awsRoleSecretAccessKey=ab hunter2="x";`: "(name hidden)",
		iamClient + `colour=red;`:                                                 "JAAS option colour is not supported",
	} {
		_, err := Load(clientSources(t, content))
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%s\ngot %v, want %q", content, err, want)
		}
	}
}

func TestProblemsNameTheJAASFile(t *testing.T) {
	for module, want := range map[string]string{
		kafkaSecurity + `plain.PlainLoginModule required usernme=u;`: "client.jaas: JAAS option usernme is not supported",
		`com.example.Module required;`:                               "client.jaas: the JAAS file names an unsupported class",
	} {
		sources := clientSources(t, saslSSL+"sasl.mechanism=PLAIN", "--kafka.jaas-file=client.jaas")
		if err := os.WriteFile("client.jaas", []byte("KafkaClient { "+module+" };"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(sources); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %s", module, err, want)
		}
	}
}

// An error about an untrusted CA must name the place in which the user set the trusted ones.
func TestCASettingNamesItsSource(t *testing.T) {
	const file = "bootstrap.servers=kafka:9092\nsecurity.protocol=SSL\n"
	for _, c := range []struct{ properties, flag, want string }{
		{"ssl.truststore.location=ca.p12", "", "ssl.truststore.location in "},
		{"ssl.ca.location=ca.pem", "", "ssl.ca.location in "},
		{"ssl.truststore.location=ca.p12", "--kafka.tls.ca-file=other.pem", ""},
		{"", "", ""},
	} {
		loaded, err := Load(clientSources(t, file+c.properties, strings.Fields(c.flag)...))
		if err != nil {
			t.Fatal(err)
		}
		if got := loaded.config.Kafka.TLS.CASetting; strings.TrimSuffix(got, loaded.config.Kafka.CommandConfig) != c.want {
			t.Errorf("%s %s: got %q, want %q and the file", c.properties, c.flag, got, c.want)
		}
	}
}
