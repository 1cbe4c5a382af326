package listener

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// List holds a broker's listeners. It has at least one.
type List []Listener

// Endpoints returns the endpoints that a broker advertises. Without TCP, each listener
// gets a unique placeholder address.
func (e List) Endpoints(id kafka.BrokerID) []controller.Endpoint {
	endpoints := make([]controller.Endpoint, len(e))
	for i := range e {
		endpoints[i] = controller.Endpoint{Listener: e[i].Name, Host: fmt.Sprintf("broker-%d", id), Port: 9092 + int32(i)}
		if e[i].Address != nil {
			endpoints[i] = e[i].endpoint()
		}
	}
	return endpoints
}

// endpoint returns the advertised endpoint of a bound listener.
func (l *Listener) endpoint() controller.Endpoint {
	at := controller.Endpoint{Listener: l.Name, Host: l.Address.IP.String(), Port: int32(l.Address.Port)}
	if advertised := l.Advertised; advertised != nil {
		at.Host = advertised.Host
		if advertised.Port > 0 {
			at.Port = int32(advertised.Port)
		}
	}
	return at
}
