package simbroker

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// Clock selects a cluster's time source. The zero value is the wall clock.
type Clock struct {
	simulated bool
	start     time.Time
}

// Simulated returns a clock that begins at start. It moves only during Advance,
// RunUntil and calls that wait for a broker (Start, Stop, Request). Those calls run
// due events until they complete.
func Simulated(start time.Time) Clock { return Clock{simulated: true, start: start} }

func (c Clock) newLoop() *clock.Loop {
	if c.simulated {
		return clock.NewSimulated(c.start)
	}
	return clock.NewWall()
}

// Config describes the cluster to start.
type Config struct {
	// Brokers is the number of brokers. IDs start at 1. Zero means one broker.
	Brokers int
	// Properties are broker properties, named as in server.properties. BrokerProperties
	// override them for individual brokers. The cluster sets node.id and broker.id itself.
	Properties       map[string]string
	BrokerProperties map[kafka.BrokerID]map[string]string
	// Features maps feature names to finalized levels. It overrides
	// controller.DefaultFeatures. Level 0 disables a feature.
	Features map[string]int16
	// Vendor selects the product whose APIs and features the brokers offer. It is one of
	// Vendors, or empty for Kafka 4.3. Features overrides the vendor's levels.
	Vendor string
	// ListenAddress is the first broker's host:port. The other brokers use the following
	// ports. With port 0, the system chooses each port. An empty address disables TCP, so
	// the cluster serves only in-process requests.
	//
	// If the listeners property is set, each listener uses its own address, and this host
	// is the default. Those ports also increase by one per broker. So do the ports of
	// advertised.listeners, unless BrokerProperties sets them.
	ListenAddress string
	// Listen, if set, replaces net.Listen. With an in-memory network and the default
	// Clock, a cluster and its clients can run under testing/synctest.
	Listen func(network, address string) (net.Listener, error)
	// Users receive SCRAM credentials before the brokers start.
	Users []sasl.NewUser
	// Clock defaults to the wall clock. A simulated clock cannot be used with TCP.
	Clock Clock
	// Seed determines Kafka's random choices: topic IDs, member IDs and replica placement.
	Seed uint64
	// Latency is the delivery time of a message between two nodes. Zero means
	// DefaultLatency.
	Latency time.Duration
	// Log receives the brokers' log, one line per call, without a newline. Nil discards
	// the log. The function must not call the cluster.
	Log func(line string)
}

// DefaultLatency is the default delivery time of a message between two nodes.
const DefaultLatency = 200 * time.Microsecond

// Vendors returns the valid values of Config.Vendor.
func Vendors() []string { return wire.VendorNames() }

// levels returns the feature levels to finalize.
func (cfg Config) levels() map[string]int16 {
	levels := controller.DefaultFeatures()
	if v, ok := wire.VendorNamed(cfg.Vendor); ok {
		levels = v.Features
		if levels == nil {
			levels = make(map[string]int16)
		}
	}
	maps.Copy(levels, cfg.Features)
	return levels
}

// Check validates the configuration as Start does, except for the listen addresses.
func (cfg Config) Check() error {
	_, _, err := cfg.check()
	return err
}

// checkFeatures verifies that the brokers support the configured feature levels.
func (cfg Config) checkFeatures() error {
	supported := controller.SupportedFeatures()
	for _, name := range slices.Sorted(maps.Keys(cfg.Features)) {
		level := cfg.Features[name]
		levels, known := supported[name]
		switch {
		case !known:
			return fmt.Errorf("unknown feature %s; expected one of %s", name, strings.Join(slices.Sorted(maps.Keys(supported)), ", "))
		case level != 0 && (level < levels.Min || level > levels.Max):
			return fmt.Errorf("feature %s: invalid level %d; expected 0 (disabled) or %d to %d", name, level, max(levels.Min, 1), levels.Max)
		}
	}
	return nil
}

// Vendor returns Config.Vendor.
func (c *Cluster) Vendor() string { return c.cfg.Vendor }

// CheckTopicProperty validates the name and value of a topic-level property. The error
// describes the valid input.
func CheckTopicProperty(name, value string) error {
	if _, known := property.Lookup(property.Topic, name); !known {
		return fmt.Errorf("unknown topic property %s; expected a Kafka topic property such as retention.ms", name)
	}
	err := property.CheckValue(property.Topic, name, value)
	if bad, ok := errors.AsType[*property.ValueError](err); ok {
		return fmt.Errorf("%w; expected %s", err, bad.Remedy)
	}
	return err
}

func (cfg Config) logf(format string, args ...any) {
	if cfg.Log != nil {
		cfg.Log(fmt.Sprintf(format, args...))
	}
}
