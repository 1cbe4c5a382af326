package config

import (
	"slices"
	"strings"
)

// alternatives gives the way forward for the unsupported properties that start with a
// prefix. docs/reference/client-properties.md lists them too.
var alternatives = []struct{ prefixes, fix string }{
	{"ssl.crl.", "the exporter checks no revocation, so remove it from a copy of the file only if that is acceptable"},
	{"ssl.curves. ssl.sigalgs.", "the exporter cannot restrict these, so restrict them on the brokers and remove it from a copy of the file"},
	{"ssl.provider ssl.engine. security.providers", "export the certificates and the key to PEM or PKCS#12 files, and remove it from a copy of the file"},
	{"ssl.keystore.type ssl.truststore.type", "convert the store to PKCS12 with keytool -importkeystore, or use JKS or PEM"},
	{"sasl.login.class", "configure authentication with the kafka.sasl settings instead"},
	{"sasl.oauthbearer.assertion.", "the exporter signs no assertion, so let another process write one to sasl.oauthbearer.assertion.file"},
	{"sasl.oauthbearer.config enable.sasl.oauthbearer.", "the exporter creates no unsecured token, so put a token in kafka.sasl.oauth.token_file"},
	{"tokenauth", "delegation tokens cannot be used, so create a SCRAM user"},
	{"ticketCache", "use a keytab"},
}

// alternativeTo returns the fix for a property or JAAS option with its separator, or "".
func alternativeTo(key string) string {
	for _, a := range alternatives {
		for prefix := range strings.FieldsSeq(a.prefixes) {
			if strings.HasPrefix(strings.TrimPrefix(key, jaas), prefix) {
				return "; " + a.fix
			}
		}
	}
	return ""
}

// javaDefaults holds the values of unsupported properties that select what Java's client uses
// without them.
var javaDefaults = map[string][]string{
	"ssl.provider":             {"SunJSSE"},
	"ssl.engine.factory.class": {kafkaSecurity + "ssl.DefaultSslEngineFactory"},
	"sasl.login.class":         {kafkaSecurity + "authenticator.DefaultLogin", kafkaSecurity + "kerberos.KerberosLogin"},
}

// isJavaDefault also accepts a class that Flink or Spark relocated under a prefix.
func isJavaDefault(key, value string) bool {
	value = strings.TrimSpace(value)
	return slices.ContainsFunc(javaDefaults[key], func(name string) bool { return value == name || strings.HasSuffix(value, "."+name) })
}
