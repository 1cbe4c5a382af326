package simbroker

import (
	"cmp"
	"fmt"
	"net"
	"strconv"
	"strings"
)

// listen binds each broker's listeners. They accept connections once the broker
// starts.
func (c *Cluster) listen() error {
	if c.cfg.ListenAddress == "" {
		return nil
	}
	host, portText, err := net.SplitHostPort(c.cfg.ListenAddress)
	if err != nil {
		return fmt.Errorf("listen address: %w", err)
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return fmt.Errorf("listen address %s: invalid port %q: must be an integer from 0 to 65535", c.cfg.ListenAddress, portText)
	}
	for i, b := range c.brokers {
		b.Server.OpenListener = c.cfg.Listen
		_, own := b.Static["listeners"]
		var settings []string
		for n := range b.Listeners {
			l := &b.Listeners[n]
			if !own {
				l.Host, l.Port = host, int(port)
			}
			l.Host = cmp.Or(l.Host, host)
			if l.Port > 0 {
				l.Port += i
			}
			if _, single := c.cfg.BrokerProperties[b.ID]["advertised.listeners"]; l.Advertised != nil && l.Advertised.Port > 0 && !single {
				l.Advertised.Port += i
			}
			if err := b.Listen(l); err != nil {
				return fmt.Errorf("broker %d: listener %s: %w", b.ID, l.Name, err)
			}
			settings = append(settings, l.Name+"://"+l.Address.String())
		}
		c.loop.Do(b.Server.Stop) // until the broker starts
		b.Static["listeners"] = strings.Join(settings, ",")
	}
	return nil
}
