package listener

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/simbroker/property"
)

// Parse returns the listeners that a broker's properties define, in order. The default
// is one PLAINTEXT listener without a host or port.
func Parse(static property.Values) (List, error) {
	config := property.NewConfig(static)
	entries := []string{plaintext + "://:0"}
	if _, ok := static["listeners"]; ok {
		entries = config.List("listeners")
	}
	protocols, err := protocolMap(config)
	if err != nil {
		return nil, err
	}
	var listeners []Listener
	for _, entry := range entries {
		l, err := parseListener("listeners", strings.TrimSpace(entry))
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(listeners, func(other Listener) bool { return other.Name == l.Name }) {
			return nil, fmt.Errorf("listeners: Each listener must have a different name, %s appears twice", l.Name)
		}
		l.protocol = protocols[l.Name]
		if l.protocol == "" {
			return nil, fmt.Errorf("listeners: no security protocol is defined for listener %s; expected one in listener.security.protocol.map", l.Name)
		}
		if err := l.parseSecurity(config); err != nil {
			return nil, err
		}
		listeners = append(listeners, l)
	}
	return listeners, advertise(listeners, config)
}

// advertise applies advertised.listeners, if it is set.
func advertise(listeners []Listener, config *property.Config) error {
	const name = "advertised.listeners"
	if config.Static()[name] == "" {
		return nil
	}
	for _, entry := range config.List(name) {
		advertised, err := parseListener(name, strings.TrimSpace(entry))
		if err != nil {
			return err
		}
		i := slices.IndexFunc(listeners, func(l Listener) bool { return l.Name == advertised.Name })
		switch {
		case i < 0:
			return fmt.Errorf("%s: unknown listener %s; expected a name from the listeners property", name, advertised.Name)
		case listeners[i].Advertised != nil:
			return fmt.Errorf("%s: Each listener must have a different name, %s appears twice", name, advertised.Name)
		case advertised.Host == "" || advertised.Host == "0.0.0.0" || advertised.Host == "::":
			return fmt.Errorf("%s: %q: clients cannot connect to a wildcard address; expected a specific address or a host name", name, entry)
		}
		listeners[i].Advertised = &HostPort{Host: advertised.Host, Port: advertised.Port}
	}
	for _, l := range listeners {
		if l.Advertised == nil {
			return fmt.Errorf("%s: listener %s is missing; every listener must be advertised", name, l.Name)
		}
	}
	return nil
}

func protocolMap(config *property.Config) (map[string]string, error) {
	protocols := make(map[string]string)
	for _, entry := range config.List("listener.security.protocol.map") {
		name, protocol, ok := strings.Cut(strings.TrimSpace(entry), ":")
		if !ok {
			return nil, fmt.Errorf("listener.security.protocol.map: invalid entry %q; expected NAME:PROTOCOL", entry)
		}
		protocols[strings.ToUpper(name)] = strings.ToUpper(protocol)
	}
	return protocols, nil
}
