package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// CheckBroker validates the host:port address of a broker.
func CheckBroker(address string) error {
	host, port, err := splitAddress(address, "kafka-1:9092 or [::1]:9092", 1)
	switch {
	case err != nil:
		return err
	case host == "":
		return errors.New("must include a host, such as kafka-1:9092")
	case port == 0:
		return errors.New("must have a port from 1 to 65535")
	}
	return nil
}

// CheckListenAddress validates a host:port address to listen on. An empty host
// means all interfaces, and port 0 any free port.
func CheckListenAddress(address string) error {
	_, err := parseListener(address)
	return err
}

// hostName matches DNS names.
var hostName = regexp.MustCompile(`^[A-Za-z0-9_](?:[A-Za-z0-9_.-]*[A-Za-z0-9_.])?$`)

// numbers matches text that can only be meant as an IPv4 address.
var numbers = regexp.MustCompile(`^[0-9.]+$`)

// checkNoCredentials rejects text that may contain a password, and quotes nothing.
func checkNoCredentials(text string) error {
	switch {
	case strings.Contains(text, "@"):
		return errors.New("must be host:port, without credentials before an @")
	case strings.Contains(text, "="):
		return errors.New("must be host:port, not a connection string or a property; put credentials in their own settings")
	}
	return nil
}

func splitAddress(address, example string, leastPort int) (host string, port uint16, err error) {
	if err := checkNoCredentials(address); err != nil {
		return "", 0, err
	}
	if strings.Contains(address, "://") {
		return "", 0, fmt.Errorf("must be host:port without a URL scheme, such as %s", example)
	}
	if hostName.MatchString(address) && strings.Trim(address, "0123456789") != "" || strings.HasPrefix(address, "[") && strings.HasSuffix(address, "]") {
		return "", 0, fmt.Errorf("must include a port, such as %s", example)
	}
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, fmt.Errorf("must be host:port, such as %s", example)
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || strconv.FormatUint(n, 10) != digits {
		return "", 0, fmt.Errorf("must have a port from %d to 65535", leastPort)
	}
	if _, err := netip.ParseAddr(host); host != "" && err != nil && (!hostName.MatchString(host) || numbers.MatchString(host) || len(host) > 253) {
		return "", 0, errors.New("must have a DNS name or an IP address as its host")
	}
	return host, uint16(n), nil
}

// A listener is an address to listen on.
type listener struct {
	host string     // in lower case
	ip   netip.Addr // not valid for a name
	port uint16
}

func parseListener(address string) (listener, error) {
	host, port, err := splitAddress(address, ":10308 or 127.0.0.1:10308", 0)
	ip, _ := netip.ParseAddr(host)
	return listener{strings.ToLower(host), ip, port}, err
}

// conflicts reports whether only one of two listeners can be opened.
func (a listener) conflicts(b listener) bool {
	return a.port == b.port && a.port != 0 && (a.host == b.host || a.ip.IsValid() && a.ip == b.ip || a.covers(b) || b.covers(a))
}

func (a listener) covers(b listener) bool {
	return a.host == "" || a.ip.IsUnspecified() && (a.ip.Is6() || !b.ip.Is6())
}
