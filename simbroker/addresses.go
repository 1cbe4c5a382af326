package simbroker

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// Listeners returns the names of the brokers' listeners, in configuration order.
func (c *Cluster) Listeners() []string {
	var names []string
	for _, l := range c.brokers[0].Listeners {
		names = append(names, l.Name)
	}
	return names
}

// Bootstrap returns the host:port of each broker's first listener, ordered by broker
// ID. It returns nil without TCP.
func (c *Cluster) Bootstrap() []string { return c.BootstrapOf(c.Listeners()[0]) }

// BootstrapOf is like Bootstrap for the named listener. It returns nil for an unknown
// listener.
func (c *Cluster) BootstrapOf(listener string) []string {
	var addresses []string
	for _, b := range c.brokers {
		for _, l := range b.Listeners {
			if l.Name == listener && l.Address != nil {
				addresses = append(addresses, l.Address.String())
			}
		}
	}
	return addresses
}

// Brokers returns the broker IDs in ascending order.
func (c *Cluster) Brokers() []kafka.BrokerID {
	ids := make([]kafka.BrokerID, len(c.brokers))
	for i, b := range c.brokers {
		ids[i] = b.ID
	}
	return ids
}

// Addr returns the address of a broker's first listener. It returns "" without TCP or
// for an unknown broker.
func (c *Cluster) Addr(id kafka.BrokerID) string {
	b := c.broker(id)
	if b == nil || b.Listeners[0].Address == nil {
		return ""
	}
	return b.Listeners[0].Address.String()
}
