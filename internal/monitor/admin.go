package monitor

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
)

// NewAdmin returns an admin client and a function that closes it. Only one-off
// commands use it: the client from NewKafka cannot send requests that write.
func NewAdmin(c config.Config, warn func(message string)) (*kadm.Client, func(), error) {
	connector, err := NewConnector(c, warn)
	if err != nil {
		return nil, nil, err
	}
	admin, err := kadm.NewOptClient(append(connector.Options(),
		kgo.SeedBrokers(c.Kafka.Brokers...), kgo.ClientID(c.Kafka.ClientID), kgo.DisableClientMetrics(),
		kgo.RequestRetries(0), // a retry would send a marker long after its checks
	)...)
	if err != nil {
		connector.Close()
		return nil, nil, fmt.Errorf("set up the Kafka admin client: %w", err)
	}
	return admin, func() { admin.Close(); connector.Close() }, nil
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
