package controller

import (
	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Registration is a broker's registration request (KIP-631).
type Registration struct {
	ID        kafka.BrokerID
	Endpoints []Endpoint
	Rack      string
	// PreviousEpoch is the broker epoch at the last shutdown, or -1 if that
	// shutdown was not clean.
	PreviousEpoch int64
}

// brokerControl manages broker registrations and fences brokers that miss
// heartbeats.
type brokerControl struct {
	*metadata
	clk        clock.Clock
	partitions *partitionControl
	sessions   map[kafka.BrokerID]*clock.Timer // each fences its broker on expiry
}

// Register registers a broker, fenced at first, and returns its epoch. One that
// was not shut down cleanly may have lost records, and leaves every ISR and ELR
// (KIP-966).
func (c *brokerControl) Register(r Registration) (epoch int64) {
	epoch = c.image.offset + 1
	previous, known := c.image.brokers[r.ID]
	c.setBroker(&Broker{ID: r.ID, Endpoints: r.Endpoints, Rack: r.Rack, Epoch: epoch, Fenced: true})
	if known && r.PreviousEpoch != previous.Epoch {
		c.partitions.removeFromISRs(r.ID, true)
	}
	c.commit()
	c.renew(r.ID)
	return epoch
}

// Heartbeat is a broker's heartbeat request.
type Heartbeat struct {
	ID    kafka.BrokerID
	Epoch int64
	// MetadataOffset is the offset of the broker's image.
	MetadataOffset int64
	// WantShutDown requests a controlled shutdown.
	WantShutDown bool
}

// HeartbeatResult is the response to a Heartbeat.
type HeartbeatResult struct {
	Fenced bool
	// ShutDown means that the broker no longer leads any partition and may exit.
	ShutDown bool
}

// Heartbeat renews a broker's session, and unfences it when its image has
// reached its registration. Errors: ErrStaleBrokerEpoch.
func (c *brokerControl) Heartbeat(h Heartbeat) (HeartbeatResult, error) {
	b, ok := c.image.brokers[h.ID]
	if !ok || b.Epoch != h.Epoch {
		return HeartbeatResult{}, ErrStaleBrokerEpoch
	}
	switch {
	case h.WantShutDown && !b.ShuttingDown:
		c.beginShutdown(b)
	case h.WantShutDown && h.MetadataOffset >= c.image.offset:
		c.endShutdown(b)
		return HeartbeatResult{Fenced: true, ShutDown: true}, nil
	case b.Fenced && h.MetadataOffset >= b.Epoch:
		c.unfence(b)
	}
	c.renew(h.ID)
	return HeartbeatResult{Fenced: c.image.brokers[h.ID].Fenced}, nil
}

// renew restarts a broker's session timeout.
func (c *brokerControl) renew(id kafka.BrokerID) {
	c.sessions[id].Stop()
	c.sessions[id] = c.clk.After(c.config.Duration("broker.session.timeout.ms"), func() { c.fence(id) })
}

// fence fences a broker whose session has expired (rule F4).
func (c *brokerControl) fence(id kafka.BrokerID) {
	b := c.image.brokers[id]
	if b.Fenced {
		return
	}
	next := *b
	next.Fenced = true
	c.setBroker(&next)
	c.partitions.removeFromISRs(id, false)
	c.commit()
}

func (c *brokerControl) unfence(b *Broker) {
	next := *b
	next.Fenced = false
	c.setBroker(&next)
	c.partitions.electMissing()
	c.commit()
}

// beginShutdown moves a broker's leaderships to other brokers.
func (c *brokerControl) beginShutdown(b *Broker) {
	next := *b
	next.ShuttingDown = true
	c.setBroker(&next)
	c.partitions.removeFromISRs(b.ID, false)
	c.commit()
}

// endShutdown completes the shutdown of a broker that no longer leads any
// partition.
func (c *brokerControl) endShutdown(b *Broker) {
	c.sessions[b.ID].Stop()
	next := *b
	next.Fenced, next.ShuttingDown = true, false
	c.setBroker(&next)
	c.commit()
}

// Unregister removes a fenced broker that will not return (KIP-631). It returns
// ErrBrokerIDNotRegistered for an unknown broker, and ErrInvalidRequest for a
// live one, which in Kafka would register again.
func (c *brokerControl) Unregister(id kafka.BrokerID) error {
	b, ok := c.image.brokers[id]
	switch {
	case !ok:
		return refuse(kafka.ErrBrokerIDNotRegistered, "Broker ID %d is not currently registered", id)
	case !b.Fenced:
		return refuse(kafka.ErrInvalidRequest, "Broker ID %d is alive", id)
	}
	c.unregister(id)
	c.commit()
	return nil
}
