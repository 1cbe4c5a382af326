package simbroker

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// Listeners are the names of the brokers' listeners, in order.
func (c *Cluster) Listeners() []string {
	var names []string
	for _, l := range c.brokers[0].Listeners {
		names = append(names, l.Name)
	}
	return names
}

// Bootstrap lists the brokers' addresses, host:port, by id; nil without TCP. It
// is that of the first listener.
func (c *Cluster) Bootstrap() []string { return c.BootstrapOf(c.Listeners()[0]) }

// BootstrapOf is Bootstrap of one listener; nil also where there is none of
// that name.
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

// Brokers lists the ids.
func (c *Cluster) Brokers() []kafka.BrokerID {
	ids := make([]kafka.BrokerID, len(c.brokers))
	for i, b := range c.brokers {
		ids[i] = b.ID
	}
	return ids
}

// Addr is one broker's address, of its first listener; empty without TCP or for
// an unknown broker.
func (c *Cluster) Addr(id kafka.BrokerID) string {
	b := c.broker(id)
	if b == nil || b.Listeners[0].Address == nil {
		return ""
	}
	return b.Listeners[0].Address.String()
}
