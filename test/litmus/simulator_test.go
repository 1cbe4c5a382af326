package litmus

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// start is when simulated time begins.
var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// playOnSimulator runs a scenario on a new cluster, and then checks the cluster's invariants.
func playOnSimulator(s *scenario.Scenario, config simbroker.Config) (*scenario.Result, error) {
	config.Brokers, config.Properties, config.Seed = s.Brokers, propertiesFor(s), 1
	cluster, err := simbroker.Start(config)
	if err != nil {
		return nil, err
	}
	var on scenario.Cluster = simulated.New(cluster)
	if config.ListenAddress != "" {
		network, err := scenario.Dialer{Connect: socket.Dial}.Dial(context.Background(), cluster.Bootstrap(), simulated.New(cluster).Faults)
		if err != nil {
			return nil, errors.Join(err, cluster.Close())
		}
		defer network.Close()
		on = network
	}
	result, err := s.Run(context.Background(), on, scenario.Options{Given: config.Properties})
	return result, errors.Join(err, cluster.Close())
}

// Every litmus test gives Kafka's output on the simulator, in process and on the simulated clock.
func TestInProcess(t *testing.T) {
	for _, s := range scenarios(t) {
		t.Run(s.Name, func(t *testing.T) {
			report(t)(playOnSimulator(s, simbroker.Config{Clock: simbroker.Simulated(start)}))
		})
	}
}

// The same through the listeners and the wire protocol, with concurrent connections.
func TestOverConnections(t *testing.T) {
	kafka.Long(t)
	for _, s := range scenarios(t) {
		t.Run(s.Name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				report(t)(playOnSimulator(s, simbroker.Config{ListenAddress: "127.0.0.1:0", Listen: socket.Listen}))
			})
		})
	}
}
