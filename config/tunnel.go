package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/connect/tunnel"
)

// Tunnel configures connections to brokers that have no direct route.
type Tunnel struct {
	// AddressMap holds ADVERTISED=LOCAL entries; both sides are host:port.
	AddressMap []string
	// Proxy is the host:port of a SOCKS5 proxy; empty for none.
	Proxy string
	// Username and Password authenticate to the proxy.
	Username string
	Password Secret
}

var tunnelSettings = []setting{
	addressMapSetting(),
	namesHost(plainText("kafka.socks5_proxy", "kafka.socks5-proxy", "SOCKS5 proxy for connections to brokers, as host:port, such as that of `ssh -D`. The proxy resolves the brokers' names.",
		func(c *Config) *string { return &c.Kafka.Tunnel.Proxy }, noneOr(CheckBroker))),
	textOrFile("kafka.socks5_username", "kafka.socks5-username", "User name for the SOCKS5 proxy, or `file:/path`.",
		func(c *Config) *string { return &c.Kafka.Tunnel.Username }),
	secret("kafka.socks5_password", "kafka.socks5-password", "Password for the SOCKS5 proxy, preferably as `file:/path` or `${NAME}`.",
		func(c *Config) *Secret { return &c.Kafka.Tunnel.Password }),
}

func addressMapSetting() setting {
	s := texts("kafka.address_map", "kafka.address-map", "Addresses to dial instead of advertised ones, as ADVERTISED=LOCAL, such as `kafka-0.kafka:9093=127.0.0.1:19093`. TLS still verifies the advertised name.",
		func(c *Config) *[]string { return &c.Kafka.Tunnel.AddressMap }, anyText)
	s.kind = mappingList
	store := s.set
	s.set = func(c *Config, entries []string) error {
		if err := checkAddressMap(entries); err != nil {
			return err
		}
		return store(c, entries)
	}
	return s
}

func checkAddressMap(entries []string) error {
	var seen []string
	for _, entry := range entries {
		advertised, local, found := strings.Cut(entry, "=")
		if !found {
			return errors.New("must list ADVERTISED=LOCAL pairs, such as kafka-0.kafka:9093=127.0.0.1:19093")
		}
		if err := CheckBroker(advertised); err != nil {
			return fmt.Errorf("has an advertised address that %w", err)
		}
		if err := CheckBroker(local); err != nil {
			return fmt.Errorf("has a local address that %w", err)
		}
		if slices.ContainsFunc(seen, func(other string) bool { return tunnel.Same(other, advertised) }) {
			return fmt.Errorf("has %s twice; remove one of the two", quote(advertised))
		}
		seen = append(seen, advertised)
	}
	return nil
}

func (t Tunnel) check(complain func(key, fault string)) {
	switch {
	case t.Username != "" && t.Proxy == "":
		complain("kafka.socks5_username", "has no effect without kafka.socks5_proxy; set that, or remove this")
	case t.Password.IsSet() && t.Username == "":
		complain("kafka.socks5_password", "has no effect without kafka.socks5_username; set that, or remove this")
	}
}
