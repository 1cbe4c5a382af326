package config

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// valueIn returns a setting's value, which is masked only if all of it is a secret.
func valueIn(s setting, c *Config) []string {
	if s.unmasked != nil {
		return s.unmasked(c)
	}
	return s.get(c)
}

func TestAMaskedValueStillCountsAsAChange(t *testing.T) {
	before, after := defaultConfig(), defaultConfig()
	before.Kafka.SASL.OAuth.Parameters, after.Kafka.SASL.OAuth.Parameters = []string{"password=old"}, []string{"password=new"}
	if changes := before.Changes(after); len(changes) != 1 || before.Fingerprint() != after.Fingerprint() {
		t.Errorf("the changes are %q, and the fingerprint must not depend on the value", changes)
	}
}

// everyOutput returns the problems of a configuration, and its print if it can be loaded.
func everyOutput(t *testing.T, file string, environment ...string) string {
	if err := os.WriteFile("exporter.yml", []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	loaded, err := Load(Sources{File: "exporter.yml", Environment: environment})
	if err != nil {
		return err.Error()
	}
	var out strings.Builder
	if err := loaded.Print(&out); err != nil {
		t.Fatal(err)
	}
	_, err = loaded.Validated()
	return fmt.Sprint(&out, err)
}

func TestNoOutputHasTheValueOfAnOAuthParameter(t *testing.T) {
	const value = "hunter2"
	t.Chdir(t.TempDir())
	properties := "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=https://sso/t?key=hunter2\n" +
		"sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId=i clientSecret=s extension_pool=hunter2;\n"
	if err := os.WriteFile("client.properties", []byte(properties), 0o600); err != nil {
		t.Fatal(err)
	}
	oauth := func(setting string) string { return "kafka: {brokers: ['a:1'], sasl: {oauth: {" + setting + "}}}" }
	for file, want := range map[string]string{
		oauth("parameters: [password=hunter2]"):                                 "password=<secret>",
		oauth("parameters: ['password=${SET}']"):                                "password=${SET}",
		oauth("parameters: ['password=hunter2${SET}']"):                         "password=<secret>",
		oauth("parameters: ['password=${hunter2']"):                             "does not refer to a set variable",
		oauth("parameters: ['password=${UNSET}']"):                              "UNSET",
		oauth("parameters: 'password=a,hunter2'"):                               "entry 2 must be NAME=VALUE",
		oauth("parameters: [password=hunter2, password=b]"):                     `"password" twice`,
		oauth("parameters: {password: hunter2}"):                                "is a map",
		oauth("parameters: ['password=<secret>']"):                              "placeholder",
		oauth("extensions: [pool=hunter2]"):                                     "pool=<secret>",
		oauth("extensions: [auth=hunter2]"):                                     "entry 1 must be",
		oauth("token_url: 'https://sso/t?key=hunter2&hunter2'"):                 "https://sso/t?key=<secret>&<secret>",
		oauth("token_url: 'sso/t?hunter2'"):                                     "must be a URL",
		oauth("token_url: 'https://me:hunter2@sso/t'"):                          "contains credentials",
		oauth("token_url: 'https://sso/t?key=<secret>'"):                        "placeholder",
		"kafka: {command_config: client.properties}":                            "pool=<secret>",
		"clusters: [{cluster: a, " + oauth("extensions: [pool=hunter2]") + "}]": "pool=<secret>",
	} {
		if out := everyOutput(t, file, "SET="+value); strings.Contains(out, value) || !strings.Contains(out, want) {
			t.Errorf("%s: want %q, and not the value, in\n%s", file, want, out)
		}
	}
}
