package monitor

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
)

// NewAdmin returns an admin client for reading, and a function that closes it.
func NewAdmin(c config.Config, warn func(message string)) (*kadm.Client, func(), error) {
	// Each attempt tries another bootstrap broker.
	client, closeClient, err := NewWriter(c, warn, kgo.RequestRetries(len(c.Kafka.Brokers)))
	if err != nil {
		return nil, nil, err
	}
	return kadm.NewClient(client), closeClient, nil
}

// NewWriter returns a client and a function that closes it. Only one-off commands use
// it: the client from NewKafka cannot send requests that write.
func NewWriter(c config.Config, warn func(message string), options ...kgo.Opt) (*kgo.Client, func(), error) {
	connector, err := NewConnector(c, warn)
	if err != nil {
		return nil, nil, err
	}
	options = append(options, kgo.SeedBrokers(c.Kafka.Brokers...), kgo.ClientID(c.Kafka.ClientID), kgo.DisableClientMetrics())
	client, err := kgo.NewClient(append(connector.Options(), options...)...)
	if err != nil {
		connector.Close()
		return nil, nil, fmt.Errorf("set up the Kafka client: %w", err)
	}
	return client, func() { client.Close(); connector.Close() }, nil
}

// VerdictOptions returns the settings that a verdict depends on, without filters
// or scopes. Without ExternalAuthorization, a live transaction that the
// authorizer hides would look ownerless.
func VerdictOptions(c config.Config) collector.Options {
	o := collectorOptions(c)
	return collector.Options{
		Period: o.Period, Deadline: o.Deadline, BrokerTimeout: o.BrokerTimeout, ConnectTimeout: o.ConnectTimeout,
		ExternalAuthorization: o.ExternalAuthorization,
	}
}
