// Package socket opens the exporter's connections to brokers and its HTTP listeners.
// Tests replace the functions with an in-memory network, so that whole commands run
// on the simulated clock of testing/synctest.
package socket

import "net"

// Dial and Listen use the system's network.
var (
	Dial   = new(net.Dialer).DialContext
	Listen = net.Listen
)
