package monitor

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/collector/security"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/advice"
)

// NewConnector returns the connector for the configured cluster. It does not
// connect. warn receives warnings about insecure settings and invalid rotations.
func NewConnector(c config.Config, warn func(message string)) (*security.Connector, error) {
	return security.New(SecuritySettings(c, warn))
}

// SecuritySettings maps the configuration to the connector's settings.
func SecuritySettings(c config.Config, warn func(message string)) security.Settings {
	t := c.Kafka.Tunnel
	return security.Settings{
		ConnectTimeout: connectTimeout(c), TLS: tlsSettings(c.Kafka.TLS), Login: saslSettings(c.Kafka.SASL), Warn: warn,
		Tunnel: security.Tunnel{Addresses: byName(t.AddressMap), Proxy: t.Proxy, User: t.Username, Password: t.Password},
	}
}

func tlsSettings(t config.TLS) *security.TLS {
	if !t.Enabled {
		return nil
	}
	settings := &security.TLS{
		CAFile: t.CAFile, CertFile: cmp.Or(t.KeystoreFile, t.CertFile), KeyFile: cmp.Or(t.KeystoreFile, t.KeyFile),
		CASetting: t.CASetting, CAPEM: t.CAPEM, CertPEM: t.CertPEM, KeyPEM: t.KeyPEM,
		CAPassword: t.CAPassword, KeystorePassword: t.KeystorePassword, KeyPassword: t.KeyPassword,
		ServerName: t.ServerName, Insecure: t.InsecureSkipVerify, SkipHostname: t.SkipHostnameVerification, CipherSuites: t.CipherSuites,
	}
	if t.RequireTLS13 {
		settings.MinVersion = tls.VersionTLS13
	}
	return settings
}

func saslSettings(s config.SASL) *security.Login {
	if s.Mechanism == "none" {
		return nil
	}
	o, a := s.OAuth, s.AWS
	return &security.Login{
		Mechanism: security.Mechanism(s.Mechanism), User: s.Username, Password: s.Password,
		OAuth: security.OAuth{
			TokenURL: o.TokenURL, CAFile: o.CAFile, CAPassword: o.CAPassword,
			ClientID: o.ClientID, ClientSecret: o.ClientSecret, ClientAuth: security.ClientAuth(o.ClientAuth), AssertionFile: o.AssertionFile,
			Scopes: o.Scopes, Parameters: byName(o.Parameters), Extensions: byName(o.Extensions),
			TokenFile: o.TokenFile, GoogleMetadataURL: o.MetadataURL, GooglePrincipal: o.Principal,
		},
		AWS: security.AWS{
			Source: security.AWSSource(a.Credentials), Region: a.Region,
			AccessKeyID: a.AccessKeyID, SecretAccessKey: a.SecretAccessKey, SessionToken: a.SessionToken,
			Profile: a.Profile, CredentialsFile: a.CredentialsFile, ConfigFile: a.ConfigFile,
			WebIdentityRoleARN: a.WebIdentityRoleARN, TokenFile: a.TokenFile, CredentialsURL: a.CredentialsURL,
			RoleARN: a.RoleARN, ExternalID: a.ExternalID, SessionName: a.SessionName, STSURL: a.STSURL, STSRegion: a.STSRegion,
		},
		Kerberos: security.Kerberos(s.Kerberos),
	}
}

// byName converts NAME=VALUE entries to a map.
func byName(entries []string) map[string]string {
	values := make(map[string]string, len(entries))
	for _, entry := range entries {
		name, value, _ := strings.Cut(entry, "=")
		values[name] = value
	}
	return values
}

// NewKafka returns a client of the configured cluster. It does not connect. warn
// receives connection warnings.
func NewKafka(c config.Config, warn func(message string)) (*collector.Kafka, error) {
	connector, err := NewConnector(c, warn)
	if err != nil {
		return nil, err
	}
	kafka, err := collector.NewSecuredKafka(connector, kgo.SeedBrokers(c.Kafka.Brokers...), kgo.ClientID(c.Kafka.ClientID))
	if err != nil {
		return nil, fmt.Errorf("set up the Kafka client: %w", err)
	}
	return kafka, nil
}

// Validate is loaded.Validated, but also decodes the files that only the connector
// understands, such as keytabs. It does not connect.
func Validate(loaded *config.Loaded) (config.Config, error) {
	c, err := loaded.Validated()
	if err != nil {
		return c, err
	}
	connector, err := NewConnector(c, nil)
	if err != nil {
		return c, config.Problems{{Source: "configuration", Fault: err.Error()}}
	}
	connector.Close()
	return c, nil
}

// commandConfig returns the --command-config file for printed commands. It is a
// placeholder if the connection is secured by other settings.
func commandConfig(k config.Kafka) string {
	if k.CommandConfig == "" && (k.TLS.Enabled || k.SASL.Mechanism != "none") {
		return "client.properties"
	}
	return k.CommandConfig
}

// authorization returns what decides the principal's permissions.
func authorization(k config.Kafka) advice.Authorization {
	switch {
	case !k.ExternalAuthorization():
		return advice.KafkaACLs
	case security.Mechanism(k.SASL.Mechanism) == security.AWSMSKIAM:
		return advice.IAM
	}
	return advice.External
}

func connectTimeout(c config.Config) time.Duration {
	return cmp.Or(c.Kafka.ConnectTimeout, collector.DefaultConnectTimeout)
}
