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
		return errors.New("has no host; write, for example, kafka-1:9092")
	case port == 0:
		return errors.New("has the port 0; write a number from 1 to 65535")
	}
	return nil
}

// CheckListenAddress validates a host:port address to listen on. An empty host
// means all interfaces, and port 0 any free port.
func CheckListenAddress(address string) error {
	_, _, err := splitAddress(address, ":10308 or 127.0.0.1:10308", 0)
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
		return errors.New("contains credentials before an @; write only host:port")
	case strings.Contains(text, "="):
		return errors.New("is a connection string or a property, not an address; write only host:port, and put credentials in their own settings")
	}
	return nil
}

func splitAddress(address, example string, leastPort int) (host string, port uint16, err error) {
	if err := checkNoCredentials(address); err != nil {
		return "", 0, err
	}
	if scheme, _, ok := strings.Cut(address, "://"); ok {
		return "", 0, fmt.Errorf("begins with %s://; write only host:port, such as %s", cut(scheme), example)
	}
	if hostName.MatchString(address) && strings.Trim(address, "0123456789") != "" || strings.HasPrefix(address, "[") && strings.HasSuffix(address, "]") {
		return "", 0, fmt.Errorf("is not host:port (the port is missing); write, for example, %s", example)
	}
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, fmt.Errorf("is not host:port; write, for example, %s", example)
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || strconv.FormatUint(n, 10) != digits {
		return "", 0, fmt.Errorf("has the port %s; write a number from %d to 65535", quote(digits), leastPort)
	}
	if _, err := netip.ParseAddr(host); host != "" && err != nil && (!hostName.MatchString(host) || numbers.MatchString(host) || len(host) > 253) {
		return "", 0, fmt.Errorf("has the host %s; write a name or an IP address", quote(host))
	}
	return host, uint16(n), nil
}

// sameListener reports whether the two addresses conflict.
func sameListener(a, b string) bool {
	hostA, portA, _ := net.SplitHostPort(a)
	hostB, portB, _ := net.SplitHostPort(b)
	if portA != portB || portA == "0" {
		return false
	}
	ipA, _ := netip.ParseAddr(hostA) // not valid for a name
	ipB, _ := netip.ParseAddr(hostB)
	covers := func(host string, ip, other netip.Addr) bool {
		return host == "" || ip.IsUnspecified() && (ip.Is6() || !other.Is6())
	}
	return strings.EqualFold(hostA, hostB) || ipA.IsValid() && ipA == ipB || covers(hostA, ipA, ipB) || covers(hostB, ipB, ipA)
}
