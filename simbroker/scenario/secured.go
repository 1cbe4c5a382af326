package scenario

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Secured is a Network on which users can log in, by SCRAM-SHA-256, at listeners
// beside those that its own requests go to.
type Secured struct {
	*Network
	listeners map[int32]string
}

var (
	_ Cluster = (*Secured)(nil)
	_ Users   = (*Secured)(nil)
)

// Secured returns the network with the brokers' listeners for users, host:port
// by node id.
func (n *Network) Secured(listeners map[int32]string) *Secured { return &Secured{n, listeners} }

// Listener is the address of a broker's listener for users.
func (s *Secured) Listener(broker int32) string { return s.listeners[broker] }

// RequestAs implements Users.
func (s *Secured) RequestAs(ctx context.Context, broker int32, user, clientID string, req kmsg.Request) (kmsg.Response, error) {
	return s.request(ctx, s.listeners[broker], connKey{broker, user, clientID}, req)
}
