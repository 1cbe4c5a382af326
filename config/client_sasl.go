package config

import (
	"cmp"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The Java classes whose behavior the exporter reproduces.
const (
	kafkaSecurity = "org.apache.kafka.common.security."
	awsOAuthClass = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler"
	googleClass   = "com.google.cloud.hosted.kafka.auth.GcpLoginCallbackHandler"
	strimziClass  = "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler"
)

var knownClasses = []string{
	kafkaSecurity + "plain.PlainLoginModule",
	kafkaSecurity + "scram.ScramLoginModule",
	kafkaSecurity + "oauthbearer.OAuthBearerLoginModule",
	kafkaSecurity + "oauthbearer.OAuthBearerLoginCallbackHandler",
	kafkaSecurity + "oauthbearer.secured.OAuthBearerLoginCallbackHandler",
	kafkaSecurity + "oauthbearer.DefaultJwtRetriever",
	kafkaSecurity + "oauthbearer.ClientCredentialsJwtRetriever",
	kafkaSecurity + "oauthbearer.FileJwtRetriever",
	kafkaSecurity + "oauthbearer.DefaultJwtValidator",
	kafkaSecurity + "oauthbearer.ClientJwtValidator",
	"com.sun.security.auth.module.Krb5LoginModule",
	"software.amazon.msk.auth.iam.IAMLoginModule",
	"software.amazon.msk.auth.iam.IAMClientCallbackHandler",
	awsOAuthClass, googleClass, strimziClass,
}

var className = regexp.MustCompile(`^(?:\w+\.)+[\w$]+`)

// checkClass also accepts a class that Flink or Spark relocated under a prefix.
func (f *clientFile) checkClass(v clientValue) {
	if v.text != "" && !slices.ContainsFunc(knownClasses, func(class string) bool { return strings.HasSuffix(v.text, class) }) {
		f.refuse(v, strings.TrimSpace("names an unsupported class "+cut(className.FindString(v.text)))+"; configure authentication with the kafka.sasl settings instead")
	}
}

func (f *clientFile) translateSASL(protocol clientValue) {
	f.expandJAAS()
	handler := f.take("sasl.login.callback.handler.class")
	f.checkClass(handler)
	f.checkClass(f.take("sasl.client.callback.handler.class"))
	f.checkClass(f.take("sasl.oauthbearer.jwt.retriever.class"))
	f.checkClass(f.take("sasl.oauthbearer.jwt.validator.class"))
	mechanism := cmp.Or(f.take("sasl.mechanism", "sasl.mechanisms"), protocol.with(kerberosMechanism))
	if handler.is(awsOAuthClass) { // MSK's IAM listener accepts both mechanisms
		mechanism = handler.with(awsMechanism)
	}
	f.set("kafka.sasl.mechanism", mechanism)
	service := f.take("sasl.kerberos.service.name", jaas+"serviceName")
	user, password := f.take(jaas+"username", "sasl.username"), f.take(jaas+"password", "sasl.password")
	switch {
	case mechanism.is("", noMechanism):
		f.refuse(mechanism, "names no mechanism, but security.protocol uses SASL; set one")
	case mechanism.is(kerberosMechanism) && user.present():
		f.refuse(user, "has no effect with GSSAPI, the default mechanism; set sasl.mechanism")
	case mechanism.is(kerberosMechanism):
		f.set("kafka.sasl.kerberos.service_name", service)
		f.translateKerberos()
	case mechanism.is(awsMechanism):
		f.translateAWS()
	case mechanism.is(oauthMechanism) && handler.is(googleClass):
		f.translateGoogle(handler)
	case mechanism.is(oauthMechanism):
		f.translateOAuth(handler.is(strimziClass))
	default:
		f.set("kafka.sasl.username", user)
		f.set("kafka.sasl.password", password)
		f.expect(jaas+"tokenauth", "false")
		if user.present() && password.present() { // else another option may be their misspelling
			f.ignoreOptions() // as Kafka's PLAIN and SCRAM modules do
		}
	}
}

// translateGoogle uses the metadata server. Google's handler prefers a credentials file,
// so with one the exporter would be another principal than Kafka's tools.
func (f *clientFile) translateGoogle(handler clientValue) {
	_, err := os.Stat(filepath.Join(cmp.Or(f.environment["CLOUDSDK_CONFIG"], filepath.Join(f.environment["HOME"], ".config", "gcloud")), "application_default_credentials.json"))
	if (err == nil || f.environment["GOOGLE_APPLICATION_CREDENTIALS"] != "") && !f.overridden("kafka.sasl.oauth.source") {
		f.refuse(handler, "would use the credentials file of GOOGLE_APPLICATION_CREDENTIALS or gcloud, which the exporter cannot; use PLAIN with the service account's key, or set kafka.sasl.oauth.source to google for the metadata server's identity")
	}
	f.set("kafka.sasl.oauth.source", handler.with(sourceGoogle))
}

func (f *clientFile) translateKerberos() {
	keytab := f.take(jaas+"keyTab", "sasl.kerberos.keytab")
	f.set("kafka.sasl.kerberos.keytab_file", keytab.with(pathOfURL(keytab.text)))
	f.set("kafka.sasl.kerberos.principal", f.take(jaas+"principal", "sasl.kerberos.principal"))
	f.set("kafka.sasl.kerberos.config_file", f.javaOption("java.security.krb5.conf"))
	if cache := f.take(jaas + "useTicketCache"); cache.is("true") && !keytab.present() {
		f.refuse(cache, "is not supported; use a keytab")
	}
	for _, option := range []string{"useKeyTab", "storeKey", "doNotPrompt", "refreshKrb5Config", "renewTGT", "renewTicket", "isInitiator", "client"} {
		f.take(jaas + option)
	}
}

func (f *clientFile) translateAWS() {
	profile, keyID := f.take(jaas+"awsProfileName"), f.take(jaas+"awsRoleAccessKeyId")
	f.set("kafka.sasl.aws.credentials", profile.with(awsProfile))
	f.set("kafka.sasl.aws.profile", profile)
	f.set("kafka.sasl.aws.credentials", keyID.with(awsStatic))
	f.set("kafka.sasl.aws.access_key_id", keyID)
	f.set("kafka.sasl.aws.secret_access_key", f.take(jaas+"awsRoleSecretAccessKey"))
	f.set("kafka.sasl.aws.session_token", f.take(jaas+"awsRoleSessionToken"))
	f.set("kafka.sasl.aws.role_arn", f.take(jaas+"awsRoleArn"))
	f.set("kafka.sasl.aws.external_id", f.take(jaas+"awsRoleExternalId"))
	f.set("kafka.sasl.aws.session_name", f.take(jaas+"awsRoleSessionName"))
	f.set("kafka.sasl.aws.sts_region", f.take(jaas+"awsStsRegion"))
	f.take(jaas+"awsDebugCreds", jaas+"awsMaxRetries", jaas+"awsMaxBackOffTimeMs", jaas+"awsAddDefaultProviders")
}

// translateOAuth reads the options of Kafka's, librdkafka's and Strimzi's clients.
func (f *clientFile) translateOAuth(strimzi bool) {
	const bearer, to = "sasl.oauthbearer.", "kafka.sasl.oauth."
	f.expect(bearer+"method", "oidc")
	f.expect(bearer+"grant.type", "client_credentials")
	f.translateExtensions()
	f.set(to+"token_file", f.take(jaas+"oauth.access.token.location"))
	if location := f.take(bearer+"token.endpoint.url", jaas+"oauth.token.endpoint.uri"); strings.HasPrefix(location.text, "file:") {
		f.set(to+"token_file", location.with(pathOfURL(location.text)))
	} else {
		f.set(to+"token_url", location)
	}
	f.set(to+"client_id", f.take(bearer+"client.credentials.client.id", bearer+"client.id", jaas+"clientId", jaas+"oauth.client.id"))
	secret := f.take(bearer+"client.credentials.client.secret", bearer+"client.secret", jaas+"clientSecret", jaas+"oauth.client.secret")
	assertion := f.take(bearer+"assertion.file", jaas+"oauth.client.assertion.location")
	if assertion.text != "" { // Kafka prefers it too
		secret = clientValue{}
	}
	f.set(to+"client_secret", secret)
	if !f.expect(bearer+"header.urlencode", "true", "false").is("true") && !strimzi {
		f.set(to+"client_auth", secret.with("basic_raw"))
	}
	f.set(to+"assertion_file", assertion)
	scopes, audience := f.take(bearer+"scope", jaas+"scope", jaas+"oauth.scope"), f.take(jaas+"oauth.audience")
	f.set(to+"scopes", scopes.with(inline(strings.Fields(scopes.text))))
	if audience.present() {
		f.setEntries(to+"parameters", audience, []string{"audience=" + audience.text})
	}
	if ca := f.take(jaas+"ssl.truststore.location", jaas+"oauth.ssl.truststore.location", "https.ca.location"); !ca.is("probe") {
		f.set(to+"ca_file", ca)
	}
	f.set(to+"ca_password", f.take(jaas+"ssl.truststore.password", jaas+"oauth.ssl.truststore.password"))
	f.take(jaas+"ssl.truststore.type", jaas+"ssl.protocol")
	for _, option := range strimziTuning {
		f.take(jaas + "oauth." + option)
	}
}

// translateExtensions keeps each JAAS option whole, because its value may have commas.
func (f *clientFile) translateExtensions() {
	origin := f.take("sasl.oauthbearer.extensions")
	entries := splitList(origin.text)
	for _, key := range slices.Sorted(maps.Keys(f.unused)) {
		for _, prefix := range []string{"extension_", "oauth.sasl.extension."} {
			if name, ok := strings.CutPrefix(key, jaas+prefix); ok {
				origin = f.take(key)
				entries = append(entries, name+"="+origin.text)
			}
		}
	}
	if len(entries) > 0 {
		f.setEntries("kafka.sasl.oauth.extensions", origin, entries)
	}
}

// strimziTuning lists Strimzi's options that affect neither identity nor trust.
var strimziTuning = strings.Fields(`connect.timeout.seconds read.timeout.seconds http.retries http.retry.pause.millis
	max.token.expiry.seconds access.token.is.jwt include.accept.header enable.metrics config.id ssl.secure.random.implementation
	ssl.truststore.type username.claim username.prefix fallback.username.claim fallback.username.prefix`)

// pathOfURL returns the path of a file: URL, and any other text unchanged.
func pathOfURL(text string) string {
	if u, err := url.Parse(text); err == nil && u.Scheme == "file" {
		return cmp.Or(u.Path, u.Opaque)
	}
	return text
}
