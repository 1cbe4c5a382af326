package config

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/connect/ciphers"
	"github.com/lso-exporter/lso-exporter/internal/input/properties"
)

// A clientFile translates a Java or librdkafka client configuration into
// settings. Properties are removed as they are used; the security properties
// that remain are unsupported. No problem quotes a value.
type clientFile struct {
	name        string
	environment map[string]string
	overrides   map[string]string // the settings of the exporter's own sources
	read        func(name string) ([]byte, error)
	providers   map[string]provider
	unused      map[string]properties.Property
	supported   []string // the keys that were looked up
	moduleFile  string   // the JAAS file, if the login module comes from one
	hasSecret   bool     // the login module has a secret
	settings    []clientSetting
	problems    Problems
}

// A clientSetting is the value that a client file gives one of the exporter's settings.
type clientSetting struct {
	key      string
	from     clientValue
	entries  []string // nil if from.text is yet to be split
	fallback bool     // as in assignment
}

// A clientValue is a property or a JAAS option. The zero value is an absent one.
type clientValue struct {
	key, text string
	line      int
}

func (v clientValue) present() bool { return v.key != "" }

// is compares without regard to case.
func (v clientValue) is(texts ...string) bool {
	return v.present() && slices.ContainsFunc(texts, func(text string) bool { return strings.EqualFold(text, v.text) })
}

// with returns another text from the same origin.
func (v clientValue) with(text string) clientValue {
	v.text = text
	return v
}

// load returns the settings of the file.
func (f *clientFile) load() ([]clientSetting, Problems) {
	name := f.name
	content, err := f.read(name)
	if err != nil {
		return nil, Problems{{Source: name, Fault: Unreadable(err)}}
	}
	all, err := properties.Parse(content)
	if syntax, ok := errors.AsType[*properties.SyntaxError](err); ok {
		return nil, Problems{{Source: name, Line: syntax.Line, Fault: syntax.Fault}}
	}
	if len(all) > 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(all)), clientProperty.MatchString) {
		return nil, Problems{{Source: name, Fault: "contains no Kafka client property; specify a file with lines such as security.protocol=SSL (YAML belongs in --config.file)"}}
	}
	f.unused, f.providers = all, providersOf(all)
	for _, n := range applicationNames(all) {
		f.settings = append(f.settings, clientSetting{key: n.key, from: clientValue{key: n.property, line: n.line}, entries: []string{n.pattern}, fallback: true})
	}
	f.translate()
	return f.settings, f.problems
}

var clientProperty = regexp.MustCompile(`^(?:[a-z][a-z0-9_-]*(?:\.[a-z0-9_-]+)+|acks|retries|debug)$`)

func (f *clientFile) translate() {
	servers := f.take("bootstrap.servers", "metadata.broker.list")
	f.set("kafka.brokers", servers.with(withDefaultPort(servers.text)))
	protocol := f.take("security.protocol")
	if protocol.present() && !protocol.is("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL") {
		f.refuse(protocol, "is not one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL; choose one, without quotes or a trailing comment")
		return
	}
	// Kafka's clients ignore the settings of a layer that the protocol lacks.
	if protocol.is("SASL_PLAINTEXT", "SASL_SSL") {
		f.translateSASL(protocol)
		f.refuseUnused(unusedSASL)
	}
	if protocol.is("SSL", "SASL_SSL") {
		f.translateTLS(protocol)
		f.refuseUnused(unusedTLS)
	}
	f.refuseUnused(unusedSecurity)
	if !protocol.present() && len(f.problems) == 0 {
		f.requireProtocol()
	}
}

// requireProtocol refuses a file that is meant to secure the connection but, without
// security.protocol, would connect in plaintext.
func (f *clientFile) requireProtocol() {
	keys := slices.SortedFunc(maps.Keys(f.unused), func(a, b string) int {
		return cmp.Or(f.unused[a].Line-f.unused[b].Line, strings.Compare(a, b))
	})
	if at := slices.IndexFunc(keys, prefixedProtocol.MatchString); at >= 0 {
		f.refuse(clientValue{key: keys[at], line: f.unused[keys[at]].Line}, "has a framework's prefix; remove "+quote(strings.TrimSuffix(keys[at], "security.protocol"))+" from all keys")
	} else if at := slices.IndexFunc(keys, func(key string) bool { return needsProtocol.MatchString(key) && f.unused[key].Value != "" }); at >= 0 {
		f.refuse(clientValue{key: keys[at], line: f.unused[keys[at]].Line}, "has no effect without security.protocol; set that to SSL for TLS alone, to SASL_SSL or SASL_PLAINTEXT for SASL, or to PLAINTEXT to ignore this key")
	}
}

const quotesFault = "is in quotes, which become part of the value; remove the quotes"

// withPasswordProperties adds the property to a fault that names a password setting.
var withPasswordProperties = strings.NewReplacer(
	"kafka.tls.ca_password", "ssl.truststore.password or kafka.tls.ca_password",
	"kafka.tls.keystore_password", "ssl.keystore.password or kafka.tls.keystore_password",
	"kafka.tls.key_password", "ssl.key.password or kafka.tls.key_password",
)

var (
	unusedSASL       = regexp.MustCompile(`^(?:(?:sasl|enable\.sasl|https)\.|` + jaas + `)`)
	unusedTLS        = regexp.MustCompile(`^ssl\.`)
	unusedSecurity   = regexp.MustCompile(`^security\.`)
	prefixedProtocol = regexp.MustCompile(`^(?:[a-z.]*kafka\.)?(?:(?:consumer|producer|admin)\.(?:override\.)?)?(?:properties\.)?security\.protocol$`)
	needsProtocol    = regexp.MustCompile(`^(?:sasl\.(?:mechanisms?|jaas\.config|username|password)|ssl\..*\.(?:location|pem|certificates|key))$`)
	inQuotes         = regexp.MustCompile(`^["'“‘].*["'”’]$`)
	// tuning matches security properties that affect neither identity nor trust.
	tuning = regexp.MustCompile(`^(?:sasl\.login\.(?:refresh|retry|connect|read)\.|sasl\.kerberos\.(?:kinit\.cmd|ticket\.renew\.|min\.time\.)|sasl\.oauthbearer\.(?:jwks|expected|clock|(?:scope|sub)\.claim)\.|sasl\.enabled\.mechanisms|sasl\.mechanism\.|security\.inter\.broker\.|ssl\.(?:client\.auth|protocol$|(?:key|trust)manager\.algorithm|secure\.random\.|ca\.certificate\.stores))`)
)

// withDefaultPort completes bare hosts, as librdkafka does.
func withDefaultPort(servers string) string {
	entries := splitList(servers)
	for i, entry := range entries {
		if hostName.MatchString(entry) {
			entries[i] += ":9092"
		}
	}
	return inline(entries)
}

// take removes the properties and returns the first that is present.
func (f *clientFile) take(keys ...string) (first clientValue) {
	f.supported = append(f.supported, keys...)
	for _, key := range slices.Backward(keys) {
		if p, ok := f.unused[key]; ok {
			first = clientValue{key, p.Value, p.Line}
			delete(f.unused, key)
		}
	}
	return f.resolve(first)
}

// set assigns a value unless it is absent or empty.
func (f *clientFile) set(key string, v clientValue) {
	if v.present() && v.text != "" {
		f.setEntries(key, v, nil)
	}
}

// setEntries assigns a list whose entries may have commas.
func (f *clientFile) setEntries(key string, v clientValue, entries []string) {
	f.settings = append(f.settings, clientSetting{key: key, from: v, entries: entries})
}

func (f *clientFile) refuse(v clientValue, fault string) {
	f.problems = append(f.problems, Problem{Source: f.fileOf(v), Line: v.line, Key: v.key, Fault: fault})
}

// fileOf returns the name of the file that a value comes from.
func (f *clientFile) fileOf(v clientValue) string {
	if f.moduleFile != "" && (v.key == theJAASFile || strings.HasPrefix(v.key, jaas)) {
		return f.moduleFile
	}
	return f.name
}

// refuseUnused does nothing after a problem, which leaves supported properties
// unused too.
func (f *clientFile) refuseUnused(pattern *regexp.Regexp) {
	if len(f.problems) > 0 {
		return
	}
	for key, p := range f.unused {
		if pattern.MatchString(key) && !tuning.MatchString(key) && p.Value != "" && !isJavaDefault(key, p.Value) {
			fix := cmp.Or(alternativeTo(key), Suggestion(key, f.supported, ""))
			if fix == "" && f.mayBePartOfSecret(key) {
				key, fix = jaas+"(name hidden)", "; it may be the rest of a secret, so put that in double quotes and escape its own quotes, or else remove the options that are not Kafka's"
			}
			f.refuse(clientValue{key: key, line: p.Line}, "is not supported"+cmp.Or(fix, "; remove it from a copy of the file if the connection works without it"))
		}
	}
}

func (f *clientFile) translateTLS(protocol clientValue) {
	f.set("kafka.tls.enabled", protocol.with("true"))
	caFile, caPEM := f.take("ssl.truststore.location", "ssl.ca.location"), f.take("ssl.truststore.certificates", "ssl.ca.pem")
	if store := f.javaOption("javax.net.ssl.trustStore"); caFile.text+caPEM.text == "" && store.present() && !f.overridden("kafka.tls.ca_", "kafka.tls.insecure") {
		caFile = store
		f.set("kafka.tls.ca_password", f.javaOption("javax.net.ssl.trustStorePassword"))
	}
	if verify := f.take("enable.ssl.certificate.verification"); verify.is("false", "f", "0") {
		f.set("kafka.tls.insecure_skip_verify", verify.with("true"))
	} else if !caFile.is("probe") { // librdkafka's name for the system trust store
		f.set("kafka.tls.ca_file", caFile)
		f.set("kafka.tls.ca_pem", caPEM)
	}
	f.set("kafka.tls.ca_password", f.take("ssl.truststore.password"))
	f.translateCiphers()
	f.set("kafka.tls.keystore_file", f.take("ssl.keystore.location"))
	f.set("kafka.tls.keystore_password", f.take("ssl.keystore.password"))
	f.set("kafka.tls.cert_file", f.take("ssl.certificate.location"))
	f.set("kafka.tls.cert_pem", f.take("ssl.keystore.certificate.chain", "ssl.certificate.pem"))
	f.set("kafka.tls.key_file", f.take("ssl.key.location"))
	f.set("kafka.tls.key_pem", f.take("ssl.keystore.key", "ssl.key.pem"))
	f.set("kafka.tls.key_password", f.take("ssl.key.password"))
	f.expect("ssl.keystore.type", "JKS", "PKCS12", "PEM")
	f.expect("ssl.truststore.type", "JKS", "PKCS12", "PEM")
	if check := f.expect("ssl.endpoint.identification.algorithm", "https", "none"); check.is("", "none") {
		f.set("kafka.tls.skip_hostname_verification", check.with("true"))
	}
	switch versions := f.take("ssl.enabled.protocols"); {
	case versions.text == "" || strings.Contains(versions.text, "TLSv1.2"):
	case strings.Contains(versions.text, "TLSv1.3"):
		f.set("kafka.tls.require_tls13", versions.with("true"))
	default:
		f.refuse(versions, "allows no supported version; add TLSv1.2 or TLSv1.3")
	}
}

func (f *clientFile) translateCiphers() {
	list := f.take("ssl.cipher.suites")
	if list.text != "" && !strings.Contains(list.text, "_") { // every name of Java's has one
		names, ok := ciphers.FromOpenSSL(list.text)
		if !ok {
			f.refuse(list, "is not a list of suite names; replace OpenSSL's rules with the output of openssl ciphers")
		}
		list.text = inline(names)
	}
	f.set("kafka.tls.cipher_suites", list)
}

// overridden reports whether the exporter's own sources have a setting whose key starts
// with one of the prefixes.
func (f *clientFile) overridden(prefixes ...string) bool {
	for key := range f.overrides {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
			return true
		}
	}
	return false
}

// expect takes a property that must be empty or one of the supported values.
func (f *clientFile) expect(key string, supported ...string) clientValue {
	v := f.take(key)
	if v.text != "" && !v.is(supported...) {
		f.refuse(v, "has an unsupported value"+cmp.Or(alternativeTo(key), "; use "+strings.Join(supported, " or ")))
	}
	return v
}
