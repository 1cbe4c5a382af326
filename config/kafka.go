package config

import "time"

// Kafka is how the cluster is reached.
type Kafka struct {
	// Brokers are the bootstrap addresses, host:port each; at least one.
	Brokers []string
	// ClientID is the client id that the brokers see in every request.
	ClientID string
	// RequestTimeout is how long a broker may take to answer one request.
	// Never longer than Sweep.Timeout.
	RequestTimeout time.Duration

	TLS  TLS
	SASL SASL
}

var kafkaSettings = []setting{
	required(addresses("kafka.brokers", "kafka.brokers", "Bootstrap brokers, host:port each. One that answers is enough to start with. Required.",
		func(c *Config) *[]string { return &c.Kafka.Brokers }, CheckBroker, sameBroker), "kafka-1:9092"),
	text("kafka.client_id", "kafka.client-id", "Client id in every request, as seen in the brokers' logs and quotas.",
		func(c *Config) *string { return &c.Kafka.ClientID }, notEmpty),
}
