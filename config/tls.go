package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/connect/ciphers"
	"github.com/lso-exporter/lso-exporter/internal/connect/keystore"
)

// TLS configures encryption and the client certificate. After validation, all
// its files are readable and match each other.
type TLS struct {
	// Enabled turns TLS on. Without it, the other fields are empty.
	Enabled bool
	// CAFile is a file or directory of trusted CAs; empty for the system's.
	CAFile string
	// CASetting names the source of the trusted CAs as the user wrote it, unless that is
	// kafka.tls.ca_file.
	CASetting string
	// CertFile and KeyFile are the client certificate and its key.
	CertFile, KeyFile string
	// ServerName is the name expected in broker certificates; empty for the host.
	ServerName string
	// InsecureSkipVerify accepts any certificate.
	InsecureSkipVerify bool

	// SkipHostnameVerification verifies only the certificate chain.
	SkipHostnameVerification bool
	// RequireTLS13 raises the minimum version from TLS 1.2.
	RequireTLS13 bool
	// CipherSuites lists the allowed suites, separated by commas; empty for the defaults.
	CipherSuites string
	// KeystoreFile replaces CertFile and KeyFile.
	KeystoreFile string
	// CAPEM, CertPEM and KeyPEM are inline alternatives to the files.
	CAPEM, CertPEM, KeyPEM Secret
	// CAPassword and KeystorePassword open the stores; KeyPassword decrypts the key.
	CAPassword, KeystorePassword, KeyPassword Secret
}

var tlsSettings = []setting{
	boolean("kafka.tls.enabled", "kafka.tls.enabled", "Connect to brokers with TLS.",
		func(c *Config) *bool { return &c.Kafka.TLS.Enabled }),
	filePath("kafka.tls.ca_file", "kafka.tls.ca-file", "CA certificates that verify brokers: a PEM, DER, PKCS#12 or JKS file, or a directory. Default: the system trust store.",
		func(c *Config) *string { return &c.Kafka.TLS.CAFile }),
	secret("kafka.tls.ca_password", "kafka.tls.ca-password", "Password of a truststore in kafka.tls.ca_file.",
		func(c *Config) *Secret { return &c.Kafka.TLS.CAPassword }),
	filePath("kafka.tls.cert_file", "kafka.tls.cert-file", "PEM file with the client certificate and any intermediate CAs. Requires kafka.tls.key_file.",
		func(c *Config) *string { return &c.Kafka.TLS.CertFile }),
	filePath("kafka.tls.key_file", "kafka.tls.key-file", "PEM file with the private key of the client certificate.",
		func(c *Config) *string { return &c.Kafka.TLS.KeyFile }),
	secret("kafka.tls.key_password", "kafka.tls.key-password", "Password of an encrypted private key. Default: kafka.tls.keystore_password.",
		func(c *Config) *Secret { return &c.Kafka.TLS.KeyPassword }),
	filePath("kafka.tls.keystore_file", "kafka.tls.keystore-file", "PKCS#12, JKS or PEM file with both the client certificate and its key.",
		func(c *Config) *string { return &c.Kafka.TLS.KeystoreFile }),
	secret("kafka.tls.keystore_password", "kafka.tls.keystore-password", "Password of kafka.tls.keystore_file.",
		func(c *Config) *Secret { return &c.Kafka.TLS.KeystorePassword }),
	secret("kafka.tls.ca_pem", "kafka.tls.ca-pem", "PEM text to use instead of kafka.tls.ca_file.",
		func(c *Config) *Secret { return &c.Kafka.TLS.CAPEM }),
	secret("kafka.tls.cert_pem", "kafka.tls.cert-pem", "PEM text to use instead of kafka.tls.cert_file.",
		func(c *Config) *Secret { return &c.Kafka.TLS.CertPEM }),
	secret("kafka.tls.key_pem", "kafka.tls.key-pem", "PEM text to use instead of kafka.tls.key_file.",
		func(c *Config) *Secret { return &c.Kafka.TLS.KeyPEM }),
	plainText("kafka.tls.server_name", "kafka.tls.server-name", "Name expected in broker certificates. It is sent as SNI only to IP addresses and localhost. Default: each broker's host.",
		func(c *Config) *string { return &c.Kafka.TLS.ServerName }, anyText),
	boolean("kafka.tls.skip_hostname_verification", "kafka.tls.skip-hostname-verification", "Verify the certificate chain but not the name. Any holder of a certificate from a trusted CA can then pose as a broker.",
		func(c *Config) *bool { return &c.Kafka.TLS.SkipHostnameVerification }),
	boolean("kafka.tls.require_tls13", "kafka.tls.require-tls13", "Accept only TLS 1.3, not TLS 1.2.",
		func(c *Config) *bool { return &c.Kafka.TLS.RequireTLS13 }),
	cipherSuitesSetting(),
	boolean("kafka.tls.insecure_skip_verify", "kafka.tls.insecure-skip-verify", "INSECURE: accept any certificate. An attacker on the network can then read and change all traffic, including credentials.",
		func(c *Config) *bool { return &c.Kafka.TLS.InsecureSkipVerify }),
}

func cipherSuitesSetting() setting {
	return setting{
		key: "kafka.tls.cipher_suites", flag: "kafka.tls.cipher-suites", kind: textList,
		help: "Allowed cipher suites, by IANA name. Unsupported names are skipped. Default: TLS 1.3, and TLS 1.2 with ECDHE.",
		set: func(c *Config, names []string) (err error) {
			c.Kafka.TLS.CipherSuites = inline(names)
			if len(names) > 0 {
				_, err = ciphers.Select(names)
			}
			return err
		},
		get: func(c *Config) []string { return splitList(c.Kafka.TLS.CipherSuites) },
	}
}

// exclusiveTLS lists groups of settings of which at most one may be set.
var exclusiveTLS = [][]string{
	{"kafka.tls.ca_file", "kafka.tls.ca_pem", "kafka.tls.insecure_skip_verify"},
	{"kafka.tls.server_name", "kafka.tls.insecure_skip_verify"},
	certificateKeys,
	privateKeyKeys,
}

var (
	certificateKeys = []string{"kafka.tls.keystore_file", "kafka.tls.cert_file", "kafka.tls.cert_pem"}
	privateKeyKeys  = []string{"kafka.tls.keystore_file", "kafka.tls.key_file", "kafka.tls.key_pem"}
)

// checkTLS reports conflicting settings. It also decodes the files.
func (c *Config) checkTLS(complain func(key, fault string)) {
	set := c.nonDefault(tlsSettings)
	if !c.Kafka.TLS.Enabled {
		for _, key := range set {
			complain(key, "needs TLS; set kafka.tls.enabled to true, or remove it")
		}
		return
	}
	among := func(keys []string) []string {
		return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !slices.Contains(set, key) })
	}
	for _, group := range exclusiveTLS {
		if given := among(group); len(given) > 1 {
			complain(given[1], "conflicts with "+given[0]+"; remove one of the two")
			return
		}
	}
	if suites, err := ciphers.Select(splitList(c.Kafka.TLS.CipherSuites)); err == nil && suites.TLS13 == nil && c.Kafka.TLS.RequireTLS13 {
		complain("kafka.tls.cipher_suites", "has no suite for TLS 1.3, the only allowed version; add TLS_AES_256_GCM_SHA384")
	}
	t, cert, key := c.Kafka.TLS, among(certificateKeys), among(privateKeyKeys)
	switch {
	case len(cert) > len(key):
		complain(cert[0], "has no private key; set kafka.tls.key_file, or use kafka.tls.keystore_file for a file that holds both")
	case len(key) > len(cert):
		complain(key[0], "has no certificate; set kafka.tls.cert_file")
	case len(cert) > 0:
		t.checkKeyPair(complain, cert[0], key[0])
	}
	if _, err := keystore.CAs(keystore.Source{Path: t.CAFile, PEM: t.CAPEM.orEmpty(), Password: t.CAPassword.orEmpty()}); err != nil {
		complain(among(exclusiveTLS[0])[0], explainStore(err, "kafka.tls.ca_password"))
	}
}

func (t TLS) checkKeyPair(complain func(key, fault string), certSetting, keySetting string) {
	source := func(file string, inline Secret) keystore.Source {
		return keystore.Source{Path: cmp.Or(t.KeystoreFile, file), PEM: inline.orEmpty(), Password: t.KeystorePassword.orEmpty(), KeyPassword: t.KeyPassword.orEmpty()}
	}
	chain, err := keystore.Certificates(source(t.CertFile, t.CertPEM))
	if err != nil {
		complain(certSetting, explainStore(err, "kafka.tls.keystore_password"))
	} else if _, err := keystore.KeyPair(source(t.KeyFile, t.KeyPEM), chain); err != nil {
		complain(keySetting, err.Error())
	}
}

// explainStore adds the name of the password setting where that is the fix.
func explainStore(err error, passwordSetting string) string {
	if errors.Is(err, keystore.ErrPassword) {
		return fmt.Sprintf("%v (%s)", err, passwordSetting)
	}
	return err.Error()
}

// nameCASetting lets errors name the setting or client property to correct.
func (l *Loaded) nameCASetting() {
	k := &l.config.Kafka
	if k.TLS.CAPEM != (Secret{}) {
		k.TLS.CASetting = "kafka.tls.ca_pem"
	}
	for _, key := range []string{"kafka.tls.ca_file", "kafka.tls.ca_pem"} {
		if origin, set := l.origins[key]; set && origin.Source == k.CommandConfig {
			k.TLS.CASetting = origin.Key + " in " + origin.Source
		}
	}
}
