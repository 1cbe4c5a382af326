package config

import (
	"cmp"
	"slices"
	"strings"
)

// SASL configures authentication. Only the fields of the chosen mechanism are set.
type SASL struct {
	// Mechanism is none, PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER,
	// AWS_MSK_IAM or GSSAPI.
	Mechanism string
	// Username and Password are for PLAIN and SCRAM.
	Username string
	Password Secret

	OAuth    OAuth
	AWS      AWS
	Kerberos Kerberos
}

// Kerberos configures GSSAPI. The fields mirror the settings in
// kafka.sasl.kerberos.
type Kerberos struct {
	Principal, KeytabFile, ConfigFile, ServiceName string
}

var saslSettings = slices.Concat([]setting{
	choice("kafka.sasl.mechanism", "kafka.sasl.mechanism", "SASL mechanism.",
		func(c *Config) *string { return &c.Kafka.SASL.Mechanism }, noMechanism, saslPlain, scramSHA256, scramSHA512, oauthMechanism, awsMechanism, kerberosMechanism),
	textOrFile("kafka.sasl.username", "kafka.sasl.username", "User name for PLAIN and SCRAM, or `file:/path`.",
		func(c *Config) *string { return &c.Kafka.SASL.Username }),
	secret("kafka.sasl.password", "kafka.sasl.password", "Password for PLAIN and SCRAM, preferably as `file:/path` or `${NAME}`.",
		func(c *Config) *Secret { return &c.Kafka.SASL.Password }),
}, oauthSettings, awsSettings, []setting{
	plainText("kafka.sasl.kerberos.principal", "kafka.sasl.kerberos.principal", "Client principal, such as `lso-exporter@EXAMPLE.COM`.",
		func(c *Config) *string { return &c.Kafka.SASL.Kerberos.Principal }, oneLine),
	readable(filePath("kafka.sasl.kerberos.keytab_file", "kafka.sasl.kerberos.keytab-file", "Keytab with the keys of the principal.",
		func(c *Config) *string { return &c.Kafka.SASL.Kerberos.KeytabFile })),
	readable(filePath("kafka.sasl.kerberos.config_file", "kafka.sasl.kerberos.config-file", "Kerberos configuration that names the KDCs. Default: `KRB5_CONFIG`, else /etc/krb5.conf.",
		func(c *Config) *string { return &c.Kafka.SASL.Kerberos.ConfigFile })),
	plainText("kafka.sasl.kerberos.service_name", "kafka.sasl.kerberos.service-name", "First component of the brokers' principals. Default: kafka.",
		func(c *Config) *string { return &c.Kafka.SASL.Kerberos.ServiceName }, oneLine),
})

// A saslMode is a mechanism with a credential source. It lists the settings that
// apply, by their names within one section.
type saslMode struct {
	name               string // as errors refer to it
	section            string
	required, optional []string
}

// resolveSASL fills in the defaults of the chosen mode, and reports settings that
// are missing or do not apply to it.
func (c *Config) resolveSASL(complain func(key, fault string), environment map[string]string) {
	s := &c.Kafka.SASL
	mode := saslMode{name: "kafka.sasl.mechanism " + s.Mechanism, section: "kafka.sasl"}
	switch s.Mechanism {
	case saslPlain, scramSHA256, scramSHA512:
		mode.required = []string{"username", "password"}
	case oauthMechanism:
		mode = s.OAuth.resolve(environment, c.Kafka.Brokers)
	case awsMechanism:
		if s.AWS.Credentials == "" {
			complain("kafka.sasl.aws.credentials", "is required for AWS_MSK_IAM; set it to one of "+strings.Join(awsSources, ", "))
			return
		}
		mode = s.AWS.resolve(environment, c.Kafka.Brokers)
	case kerberosMechanism:
		setDefault(&s.Kerberos.ConfigFile, environment["KRB5_CONFIG"], "/etc/krb5.conf")
		setDefault(&s.Kerberos.ServiceName, "kafka")
		mode.section, mode.required = "kafka.sasl.kerberos", []string{"principal", "keytab_file", "config_file", "service_name"}
	}
	set := c.nonDefault(saslSettings[1:])
	for _, name := range mode.required {
		if key := mode.section + "." + name; !slices.Contains(set, key) {
			complain(key, "is required with "+mode.name+"; set it"+c.Kafka.jaasHint())
		}
	}
	for _, key := range set {
		if section, name := split(key); section != mode.section || !slices.Contains(slices.Concat(mode.required, mode.optional), name) {
			complain(key, "has no effect with "+mode.name+"; change that setting, or remove this one")
		}
	}
}

// jaasHint names the other source of credentials, for a user of Kafka's tools.
func (k Kafka) jaasHint() string {
	if k.CommandConfig == "" || k.JAASFile != "" {
		return ""
	}
	return ", or pass a JAAS file as " + jaasFileKey
}

// setDefault gives an empty field the first value that is not empty.
func setDefault(field *string, values ...string) { *field = cmp.Or(*field, cmp.Or(values...)) }
