package listener

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// entrances are the listeners of a broker, at least one.
type List []Listener

// endpoints are where clients are told to find the listeners of a broker. Without
// TCP they have made-up addresses, which no two share.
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

// endpoint is where clients are told to find a listener that has an address.
func (e *Listener) endpoint() controller.Endpoint {
	at := controller.Endpoint{Listener: e.Name, Host: e.Address.IP.String(), Port: int32(e.Address.Port)}
	if advertised := e.Advertised; advertised != nil {
		at.Host = advertised.Host
		if advertised.Port > 0 {
			at.Port = int32(advertised.Port)
		}
	}
	return at
}
