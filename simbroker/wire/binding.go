package wire

import "net"

// binding is an address that a server keeps while its broker restarts.
type binding struct {
	addr    *net.TCPAddr
	listen  func() (net.Listener, error)
	release func()
}

// bind resolves port 0, and reserves the port if it is one of the system's.
func (s *Server) bind(address string) (binding, error) {
	if s.OpenListener == nil {
		p, err := reservePort(address)
		if err != nil {
			return binding{}, err
		}
		return binding{p.addr, p.listen, p.release}, nil
	}
	probe, err := s.OpenListener("tcp", address)
	if err != nil {
		return binding{}, err
	}
	defer probe.Close()
	bound := probe.Addr().String()
	addr, err := net.ResolveTCPAddr("tcp", bound)
	return binding{addr, func() (net.Listener, error) { return s.OpenListener("tcp", bound) }, func() {}}, err
}
