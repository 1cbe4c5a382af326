package simbroker

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/listener"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/node"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// controllerID is the controller's node ID. The controller is a separate node that
// uses Config.Properties.
const controllerID = 0

// check validates the configuration. It returns each node's properties, indexed by
// node ID, and each broker's listeners.
func (cfg Config) check() ([]property.Values, []listener.List, error) {
	if cfg.Brokers < 0 {
		return nil, nil, fmt.Errorf("invalid broker count %d: must not be negative", cfg.Brokers)
	}
	if _, ok := wire.VendorNamed(cfg.Vendor); cfg.Vendor != "" && !ok {
		return nil, nil, fmt.Errorf("unknown vendor %q; expected one of %s", cfg.Vendor, strings.Join(Vendors(), ", "))
	}
	if err := cfg.checkFeatures(); err != nil {
		return nil, nil, err
	}
	for id := range cfg.BrokerProperties {
		if id < 1 || int(id) > cfg.Brokers {
			return nil, nil, fmt.Errorf("properties of broker %d: %w (IDs are 1 to %d)", id, ErrUnknownBroker, cfg.Brokers)
		}
	}
	static := make([]property.Values, 1+cfg.Brokers)
	for id := range static {
		var err error
		if static[id], err = cfg.nodeProperties(kafka.BrokerID(id)); err != nil {
			return nil, nil, err
		}
	}
	listeners, err := checkSecurity(static[1:])
	return static, listeners, err
}

// nodeProperties returns the equivalent of a node's server.properties.
func (cfg Config) nodeProperties(id kafka.BrokerID) (property.Values, error) {
	all := maps.Clone(cfg.Properties)
	if all == nil {
		all = make(map[string]string)
	}
	maps.Copy(all, cfg.BrokerProperties[id])
	values, err := collect(all)
	if err != nil && len(cfg.BrokerProperties[id]) > 0 {
		return nil, fmt.Errorf("broker %d: %w", id, err)
	}
	if err != nil {
		return nil, err
	}
	cfg.boundReplication(values)
	if v, ok := wire.VendorNamed(cfg.Vendor); ok && v.NoVerification {
		values[node.VerificationProperty] = "false"
	}
	values["node.id"] = strconv.Itoa(int(id))
	values["broker.id"] = values["node.id"] // legacy name
	return values, nil
}

// internalReplication lists the replication factor properties of the internal topics.
// Each defaults to 3.
var internalReplication = []string{
	"offsets.topic.replication.factor",
	"transaction.state.log.replication.factor",
	"share.coordinator.state.topic.replication.factor",
}

// boundReplication caps unset replication factors at the number of brokers. Otherwise
// groups and transactions would not work with fewer than three brokers.
func (cfg Config) boundReplication(values property.Values) {
	brokers := int64(max(cfg.Brokers, 1))
	config := property.NewConfig(values)
	for _, name := range internalReplication {
		if _, set := values[name]; !set && config.Int(name) > brokers {
			values[name] = strconv.FormatInt(brokers, 10)
		}
	}
}

// collect validates properties in name order, so the first error is deterministic.
func collect(given map[string]string) (property.Values, error) {
	settings := make([]property.Setting, 0, len(given))
	for _, name := range slices.Sorted(maps.Keys(given)) {
		settings = append(settings, property.Setting{Name: name, Value: given[name]})
	}
	return property.Collect(settings...)
}

// checkSecurity validates each broker's authorizer and returns its listeners. All
// brokers must have the same listener names, because metadata responses return the
// endpoints of the client's listener.
func checkSecurity(static []property.Values) ([]listener.List, error) {
	var all []listener.List
	var names []string
	for i, values := range static {
		if _, err := node.NewAuthorizer(values); err != nil {
			return nil, fmt.Errorf("broker %d: %w", i+1, err)
		}
		listeners, err := listener.Parse(values)
		if err != nil {
			return nil, fmt.Errorf("broker %d: %w", i+1, err)
		}
		all = append(all, listeners)
		var own []string
		for _, l := range listeners {
			own = append(own, l.Name)
		}
		if i > 0 && !slices.Equal(own, names) {
			return nil, fmt.Errorf("broker %d: listeners are %v, but broker 1 has %v: %w", i+1, own, names, errListenersDiffer)
		}
		names = own
	}
	return all, nil
}

var errListenersDiffer = errors.New("all brokers must have the same listeners")
