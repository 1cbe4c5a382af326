package wire

import (
	"net"
	"strconv"
	"strings"
)

// Limits restricts a broker's concurrent connections. The zero value is
// unlimited.
type Limits struct {
	// Total is max.connections. At the limit, no connection is accepted until
	// another closes. 0 means no limit.
	Total int
	// PerIP returns max.connections.per.ip or its override. A connection above
	// the limit is closed immediately. Nil means no limit.
	PerIP func(address string) int
}

// PerIP returns a function that gives each address the limit all, unless
// overrides names it. The overrides are the comma-separated HOST:CONNECTIONS
// entries of max.connections.per.ip.overrides. A host is an IP address or
// localhost.
func PerIP(all int, overrides []string) func(address string) int {
	own := make(map[string]int)
	for _, o := range overrides {
		address, connections, found := strings.CutLast(o, ":")
		if !found {
			continue // the property's validation rules this out
		}
		n, _ := strconv.Atoi(strings.TrimSpace(connections))
		host := strings.Trim(strings.TrimSpace(address), "[]")
		if host == "localhost" {
			own["127.0.0.1"], own["::1"] = n, n
			continue
		}
		if ip := net.ParseIP(host); ip != nil {
			own[ip.String()] = n
		}
	}
	return func(address string) int {
		if n, ok := own[address]; ok {
			return n
		}
		return all
	}
}

// admit waits for a free connection slot and reports whether the connection is
// accepted. It is rejected if the address is at its limit, or if the listener
// closed during the wait, in which case it must be reset. The caller holds
// s.mu, which admit releases while it waits.
func (s *Server) admit(e *boundListener, from net.Listener, address string) (ok, reset bool) {
	for e.socket == from && s.limits.Total > 0 && len(s.conns) >= s.limits.Total {
		s.changed.Wait()
	}
	if e.socket != from {
		return false, true
	}
	if s.limits.PerIP == nil {
		return true, false
	}
	n := 0
	for _, other := range s.conns {
		if other == address {
			n++
		}
	}
	return n < s.limits.PerIP(address), false
}

// Limit sets the connection limits. Existing connections stay open.
func (s *Server) Limit(l Limits) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limits = l
	s.changed.Broadcast()
}
