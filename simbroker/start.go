package simbroker

import (
	"cmp"
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/listener"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/node"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// Start starts a cluster and waits until its brokers are registered, unfenced and
// listening. It fails if the Config is invalid or an address cannot be bound.
func Start(cfg Config) (*Cluster, error) {
	cfg.Brokers = cmp.Or(cfg.Brokers, 1)
	cfg.Latency = cmp.Or(cfg.Latency, DefaultLatency)
	if cfg.Clock.simulated && cfg.ListenAddress != "" {
		return nil, fmt.Errorf("start cluster: a simulated clock cannot be used with TCP, but the listen address is %s", cfg.ListenAddress)
	}
	static, listeners, err := cfg.check()
	if err != nil {
		return nil, fmt.Errorf("start cluster: %w", err)
	}
	c := newCluster(cfg, static, listeners)
	if err := c.prepare(); err != nil {
		c.Close()
		return nil, fmt.Errorf("start cluster: %w", err)
	}
	c.loop.Do(func() { c.reportUnknown(static) })
	if err := c.boot(c.brokers...); err != nil {
		c.Close()
		return nil, fmt.Errorf("start cluster: %w", err)
	}
	return c, nil
}

// prepare creates the users and binds the listeners before the brokers start.
func (c *Cluster) prepare() error {
	var err error
	c.loop.Do(func() { err = c.addUsers() })
	if err != nil {
		return err
	}
	return c.listen()
}

// newCluster builds a cluster without starting its brokers.
func newCluster(cfg Config, static []property.Values, listeners []listener.List) *Cluster {
	loop := cfg.Clock.newLoop()
	c := &Cluster{loop: loop, shared: node.NewShared(loop, cfg.Latency, cfg.Seed, cfg.logf), cfg: cfg, closed: make(chan struct{})}
	c.loop.Do(func() {
		c.shared.Controller = controller.New(c.loop, static[controllerID], cfg.levels(), cfg.Seed, c.shared.Publish)
		if v, ok := wire.VendorNamed(cfg.Vendor); ok {
			c.shared.Controller.Support(v.Supported)
		}
		for id, values := range static[1:] {
			b := &broker{}
			b.Broker = node.NewBroker(c.shared, kafka.BrokerID(id+1), values, listeners[id], cfg.Vendor, func() { b.pending.fail(ErrConnectionRefused) })
			c.brokers = append(c.brokers, b)
		}
	})
	return c
}

// reportUnknown logs each unknown property once.
func (c *Cluster) reportUnknown(static []property.Values) {
	reported := make(map[string]bool)
	for _, values := range static {
		for _, e := range property.NewConfig(values).Describe(nil) {
			if !property.Known(e.Name) && !reported[e.Name] {
				reported[e.Name] = true
				c.cfg.logf("property %s is not known to Kafka and has no effect", e.Name)
			}
		}
	}
}
