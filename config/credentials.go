package config

import (
	"maps"
	"regexp"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// identityLayers has the key prefixes of each way in which a client authenticates.
var identityLayers = []*regexp.Regexp{regexp.MustCompile(`^kafka\.sasl\.`), regexp.MustCompile(`^kafka\.tls\.(cert_|key_|keystore_)`)}

// UseCredentials replaces the SASL settings or the client certificate with those of a client
// properties file. The brokers and the trusted CAs stay, because the file may be from another
// machine. name is for messages. The error is [Problems].
func (l *Loaded) UseCredentials(name string, content []byte) error {
	f := &clientFile{name: name, environment: l.environment, read: func(file string) ([]byte, error) {
		if file == name {
			return content, nil
		}
		return input.Read(file)
	}}
	given, problems := f.load()
	if len(problems) > 0 {
		return problems
	}
	layers := slices.DeleteFunc(slices.Clone(identityLayers), func(layer *regexp.Regexp) bool {
		return !slices.ContainsFunc(given, func(s clientSetting) bool { return layer.MatchString(s.key) })
	})
	if len(layers) == 0 {
		return Problems{{Source: name, Fault: "has no credentials; pass client properties with security.protocol and either SASL settings or a client certificate"}}
	}
	replaced := func(key string) bool {
		return slices.ContainsFunc(layers, func(layer *regexp.Regexp) bool { return layer.MatchString(key) })
	}
	for _, cluster := range l.Clusters() {
		cluster.reset(replaced)
		for _, s := range given {
			// A password that is meant for TLS must not travel in plaintext.
			if !replaced(s.key) && s.key != "kafka.tls.enabled" {
				continue
			}
			if problem := cluster.assign(clientAssignment(f.fileOf(s.from), s)); problem != nil {
				return Problems{*problem}
			}
		}
	}
	return nil
}

// reset gives some settings their defaults.
func (l *Loaded) reset(selected func(key string) bool) {
	initial := defaultConfig()
	if selected("kafka.sasl.mechanism") {
		l.config.Kafka.SASL = initial.Kafka.SASL
	}
	if tls := &l.config.Kafka.TLS; selected("kafka.tls.cert_file") {
		tls.CertFile, tls.KeyFile, tls.KeystoreFile, tls.CertPEM = "", "", "", initial.Kafka.TLS.CertPEM
		tls.KeyPEM, tls.KeyPassword, tls.KeystorePassword = Secret{}, Secret{}, Secret{}
	}
	maps.DeleteFunc(l.origins, func(key string, _ Origin) bool { return selected(key) })
}

// Authenticates reports whether the client has SASL credentials or a certificate.
func (k Kafka) Authenticates() bool {
	return k.SASL.Mechanism != "none" || k.TLS.CertFile != "" || k.TLS.KeystoreFile != "" || k.TLS.KeyPEM != (Secret{})
}
