package scenario

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Secured is a Network on which users authenticate with SCRAM-SHA-256. They use
// different listeners from the Network's own requests.
type Secured struct {
	*Network
	listeners map[int32]string
}

var (
	_ Cluster = (*Secured)(nil)
	_ Users   = (*Secured)(nil)
)

// Secured returns the network with listeners for users. The map holds a
// host:port for each node ID.
func (n *Network) Secured(listeners map[int32]string) *Secured { return &Secured{n, listeners} }

// Listener returns the address of a broker's listener for users.
func (s *Secured) Listener(broker int32) string { return s.listeners[broker] }

// RequestAs implements Users.
func (s *Secured) RequestAs(ctx context.Context, broker int32, user, clientID string, req kmsg.Request) (kmsg.Response, error) {
	return s.request(ctx, s.listeners[broker], connKey{broker, user, clientID}, req)
}
