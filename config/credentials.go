package config

import (
	"regexp"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// An identityLayer is one way in which a client authenticates.
type identityLayer struct {
	// keys matches its settings, and selectors those that turn it on.
	keys, selectors *regexp.Regexp
}

var identityLayers = []identityLayer{
	{regexp.MustCompile(`^kafka\.sasl\.`), regexp.MustCompile(`^kafka\.sasl\.mechanism$`)},
	{regexp.MustCompile(`^kafka\.tls\.(cert_|key_|keystore_)`), regexp.MustCompile(`^kafka\.tls\.(cert_|keystore_file)`)},
}

// Client properties usually omit these settings, because Kafka's clients take them from their host.
var (
	// serviceSetting matches the settings that locate an authentication service.
	serviceSetting = regexp.MustCompile(`^kafka\.sasl\.(aws\.(region|sts_)|kerberos\.(config_file|service_name)|oauth\.(token_url|metadata_url))`)
	// awsSourceSetting matches the settings of the AWS credentials with which a role is assumed.
	awsSourceSetting = regexp.MustCompile(`^kafka\.sasl\.aws\.(credentials|access_key_id|secret_access_key|session_token|profile|config_file|web_identity_|token_file)`)
)

// UseCredentials replaces the SASL settings or the client certificate with those of a client
// properties file. The brokers and the trusted CAs stay, because the file may be from another
// machine. Flags and the source of cloud credentials complete the file. name is for messages.
// The error is [Problems].
func (l *Loaded) UseCredentials(name string, content []byte) error {
	for _, cluster := range l.Clusters() {
		if problems := cluster.useCredentials(name, content); len(problems) > 0 {
			return problems
		}
	}
	return nil
}

func (l *Loaded) useCredentials(name string, content []byte) Problems {
	f := &clientFile{name: name, environment: l.environment, overrides: l.operatorFlags(), read: func(file string) ([]byte, error) {
		if file == name {
			return content, nil
		}
		return input.Read(file)
	}}
	given, problems := f.load()
	if len(problems) > 0 {
		return problems
	}
	replaced := identityKeys(given)
	if len(replaced) == 0 {
		return Problems{{Source: name, Fault: "has no credentials; pass client properties with security.protocol and either SASL settings or a client certificate"}}
	}
	kept := slices.DeleteFunc(slices.Clone(replaced), func(key string) bool { return !l.completes(f, key) })
	for _, key := range replaced {
		if !slices.Contains(kept, key) {
			l.reset(key, name)
		}
	}
	l.reset(jaasFileKey, name) // it has been read
	for _, s := range given {
		// A password that is meant for TLS must not travel in plaintext.
		if !slices.Contains(replaced, s.key) && s.key != "kafka.tls.enabled" {
			continue
		}
		if problem := l.assign(clientAssignment(f.fileOf(s.from), s)); problem != nil {
			return Problems{*problem}
		}
	}
	// A kept setting can belong to another mechanism than the file's.
	trial := l.config
	trial.resolveSASL(func(key, _ string) {
		if slices.Contains(kept, key) {
			l.reset(key, name)
		}
	}, l.environment)
	return nil
}

// identityKeys returns all keys of the layers in which a file has a setting.
func identityKeys(given []clientSetting) (keys []string) {
	for _, layer := range identityLayers {
		if !slices.ContainsFunc(given, func(s clientSetting) bool { return layer.keys.MatchString(s.key) }) {
			continue
		}
		for _, s := range settings {
			if layer.keys.MatchString(s.key) {
				keys = append(keys, s.key)
			}
		}
	}
	return keys
}

// operatorFlags returns the flags that may complete a file of credentials, by key. Flags that
// make up an identity of their own are left out: an alert's command repeats the exporter's flags.
func (l *Loaded) operatorFlags() map[string]string {
	onCommandLine := func(s setting) bool { return l.origins[s.key].Source == fromCommandLine }
	flags := make(map[string]string)
	for _, layer := range identityLayers {
		if slices.ContainsFunc(settings, func(s setting) bool { return onCommandLine(s) && layer.selectors.MatchString(s.key) }) {
			continue
		}
		for _, s := range settings {
			if onCommandLine(s) && layer.keys.MatchString(s.key) {
				flags[s.key] = inline(l.texts(s))
			}
		}
	}
	if l.origins[jaasFileKey].Source == fromCommandLine && l.origins[commandConfigKey].Source != fromCommandLine {
		flags[jaasFileKey] = l.config.Kafka.JAASFile
	}
	return flags
}

// completes reports whether a configured setting still applies beside a file of credentials.
func (l *Loaded) completes(f *clientFile, key string) bool {
	const oauth = "kafka.sasl.oauth."
	_, isFlag := f.overrides[key]
	switch {
	case f.gives(key):
		return false
	case isFlag, serviceSetting.MatchString(key):
		return true
	case awsSourceSetting.MatchString(key):
		return !f.gives("kafka.sasl.aws.credentials")
	case key == oauth+"source":
		return !f.gives(oauth+"client_secret", oauth+"assertion_file", oauth+"token_file")
	case key == oauth+"ca_file", key == oauth+"ca_password":
		otherEndpoint := func(s clientSetting) bool {
			return s.key == oauth+"token_url" && s.from.text != l.config.Kafka.SASL.OAuth.TokenURL
		}
		return !f.gives(oauth+"ca_file") && !slices.ContainsFunc(f.settings, otherEndpoint)
	}
	return false
}

// gives reports whether the file has a value for any of the settings.
func (f *clientFile) gives(keys ...string) bool {
	return slices.ContainsFunc(f.settings, func(s clientSetting) bool { return slices.Contains(keys, s.key) })
}

// reset gives a setting its default. If the setting is required, validation then blames source.
func (l *Loaded) reset(key, source string) {
	s, _ := lookUp(key)
	_ = s.set(&l.config, s.get(new(defaultConfig()))) // a default is valid
	l.origins[key] = Origin{Source: source, Key: key}
	delete(l.written, key)
}

// Authenticates reports whether the client has SASL credentials or a certificate.
func (k Kafka) Authenticates() bool {
	return k.SASL.Mechanism != "none" || k.TLS.CertFile != "" || k.TLS.KeystoreFile != "" || k.TLS.KeyPEM != (Secret{})
}
