package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Kafka configures the connection to the cluster.
type Kafka struct {
	// Brokers are the bootstrap addresses, host:port each; at least one.
	Brokers []string
	// ClientID is the client ID of every request.
	ClientID string
	// RequestTimeout limits the wait for one response. It is at most Sweep.Timeout.
	RequestTimeout time.Duration
	// ConnectTimeout limits the opening of one connection. 0 selects the default.
	ConnectTimeout time.Duration

	TLS    TLS
	SASL   SASL
	Tunnel Tunnel

	// CommandConfig is the client properties file that was merged in; empty for none.
	CommandConfig string
	// JAASFile supplies the login module if CommandConfig has none; empty for that in KAFKA_OPTS.
	JAASFile string
	// Authorization is acls, external or empty; see ExternalAuthorization.
	Authorization string
}

var kafkaSettings = append([]setting{
	brokersSetting(),
	filePath(commandConfigKey, "command-config", "Java or librdkafka client properties file, as Kafka's tools and kcat read it. It supplies bootstrap servers, TLS and SASL; every other source overrides it.",
		func(c *Config) *string { return &c.Kafka.CommandConfig }),
	filePath(jaasFileKey, "kafka.jaas-file", "JAAS file whose KafkaClient section applies if kafka.command_config has no `sasl.jaas.config`. Default: `-Djava.security.auth.login.config` in `KAFKA_OPTS`.",
		func(c *Config) *string { return &c.Kafka.JAASFile }),
	plainText("kafka.client_id", "kafka.client-id", "Client ID, as it appears in the brokers' logs and quotas.",
		func(c *Config) *string { return &c.Kafka.ClientID }, notEmpty),
	optionalChoice("kafka.authorization", "kafka.authorization", "What authorizes requests. With external (IAM, RBAC, OPA, Ranger), ACLs cannot prove that all transactional IDs are visible, so no transaction is reported as ownerless. Default: external for AWS and Azure identities, Confluent Cloud and Event Hubs.",
		func(c *Config) *string { return &c.Kafka.Authorization }, "acls", "external"),
}, tunnelSettings...)

// hostedService matches services that have their own authorization. Google's managed Kafka is none of them:
// its IAM checks only the connection, and Kafka's ACLs decide the rest.
var hostedService = regexp.MustCompile(`(?i)\.(?:confluent\.cloud|servicebus\.windows\.net)\.?:`)

// ExternalAuthorization reports whether something other than Kafka ACLs may hide
// resources from the exporter.
func (k Kafka) ExternalAuthorization() bool {
	if k.Authorization != "" {
		return k.Authorization == "external"
	}
	return k.SASL.Mechanism == awsMechanism || k.SASL.OAuth.Source == sourceAzure || slices.ContainsFunc(k.Brokers, hostedService.MatchString)
}

// protocolPrefix matches the security protocol in front of a listener's address.
var protocolPrefix = regexp.MustCompile(`(?i)^(?:SASL_)?(?:PLAINTEXT|SSL)://`)

func brokersSetting() setting {
	parse := func(address string) (string, error) {
		address = protocolPrefix.ReplaceAllString(address, "")
		return strings.ToLower(address), CheckBroker(address)
	}
	s := addresses("kafka.brokers", "kafka.brokers", "Bootstrap servers, as host:port. Required. Aliases: `--bootstrap-server` and `kafka.bootstrap_servers`.",
		func(c *Config) *[]string { return &c.Kafka.Brokers },
		parse, func(a, b string) bool { return a == b })
	s.aliases = []string{"bootstrap_server", "bootstrap_servers"}
	return required(s, "kafka-1:9092")
}

// resolveBrokers strips protocol prefixes. It returns a fault if one names a
// security layer that is not configured.
func (k *Kafka) resolveBrokers() (fault string) {
	k.Brokers = slices.Clone(k.Brokers)
	for i, address := range k.Brokers {
		prefix := protocolPrefix.FindString(address)
		k.Brokers[i], prefix = address[len(prefix):], strings.ToUpper(prefix)
		var missing []string
		if strings.HasSuffix(prefix, "SSL://") && !k.TLS.Enabled {
			missing = append(missing, "kafka.tls.enabled")
		}
		if strings.HasPrefix(prefix, "SASL_") && k.SASL.Mechanism == noMechanism {
			missing = append(missing, "kafka.sasl.mechanism")
		}
		if len(missing) > 0 {
			fault = fmt.Sprintf("names a %s listener; set %s, or use --command-config", strings.TrimSuffix(prefix, "://"), strings.Join(missing, " and "))
		}
	}
	return fault
}

// resolveConnection validates the connection settings and the files they name.
func (c *Config) resolveConnection(complain func(key, fault string), environment map[string]string) {
	if len(c.Kafka.Brokers) == 0 {
		complain("kafka.brokers", "is required; pass --bootstrap-server HOST:PORT, or set it in the file or in LSO_EXPORTER_KAFKA_BROKERS")
	}
	if fault := c.Kafka.resolveBrokers(); fault != "" {
		complain("kafka.brokers", fault)
	}
	if c.Kafka.JAASFile != "" && c.Kafka.CommandConfig == "" {
		complain(jaasFileKey, "needs --command-config, with security.protocol and sasl.mechanism; pass that too, or use the kafka.sasl settings")
	}
	c.Kafka.Tunnel.check(complain)
	c.checkTLS(complain)
	c.resolveSASL(complain, environment)
}
