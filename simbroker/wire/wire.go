// Package wire serves the Kafka protocol for a simulated broker. It contains the
// listeners, framing, the API version table and one file per API. Each API decodes a
// request, authorizes it, calls a component and encodes the response. The components
// themselves never see kmsg types, sockets or error codes.
//
// Clients observe the behavior of Apache Kafka 4.3. This includes the ApiVersions
// ranges (rules J1 to J4), one request at a time per connection, ordered responses,
// and error codes. It also includes missing responses (Produce with null records, rule
// A5) and closed connections (unknown APIs, unsupported versions, undecodable
// requests, connection limits, idle timeouts).
//
// Quotas (throttle times are always 0) and delegation tokens are not implemented.
// Inter-broker requests do not use sockets and bypass this package.
//
//	socket ─► reader: SASL, frame, decode ─► Loop.Post ─► Handle ─► components
//	socket ◄─ writer: encode, frame ◄───────────────────── reply ◄──────┘
//
// The layers are, from the bottom: Broker and its capabilities; call, a request in
// progress; the APIs and their shared helpers (authorization, endpoints, groups);
// dispatcher, which finds a request's API; connection, with authentication and the
// writer; and the API table and Server. No file uses a higher layer.
package wire

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/coordinator"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/share"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Broker holds the components that serve one broker's clients. Its fields are
// accessed only from events. An event may replace them, for example when a
// restart creates new components.
type Broker struct {
	// ID is the broker's node ID.
	ID kafka.BrokerID
	// Loop runs the cluster's events. Requests from sockets are posted to it.
	Loop *clock.Loop
	// Host is the broker's machine. While it is paused, requests are read but not
	// processed.
	Host *clock.Host

	Replicas *replica.Broker
	Txn      *txn.Coordinator
	Groups   *coordinator.Coordinator
	Shares   *share.Broker
	Cluster  Cluster

	// Versions holds the supported API versions; nil means Kafka43. It must not
	// change while the broker is listening.
	Versions Versions
	// Vendor is the imitated product, which also determines the API versions; nil
	// means Kafka 4.3. It must not change while the broker is listening.
	Vendor *Vendor
	// MaxRequestBytes is socket.request.max.bytes; 0 means Kafka's default. A
	// larger request closes its connection. It must not change while the broker
	// is listening.
	MaxRequestBytes int32
	// MaxIdle is connections.max.idle.ms, after which an idle connection is
	// closed; 0 or less means never. It must not change while the broker is
	// listening.
	MaxIdle time.Duration
	// Authorizer authorizes requests. Nil allows everything and disables ACLs,
	// like Kafka without authorizer.class.name.
	Authorizer Authorizer
	// Intercept, if not nil, receives every request before its handler. It must
	// call either handle or refuse once, immediately or from a later event.
	// refuse sets the error in every error field of the response. handle
	// processes the request normally.
	Intercept func(conn ConnInfo, req kmsg.Request, handle func(), refuse func(error))
	// Shape, if not nil, determines how the response to a request is written.
	Shape func(req kmsg.Request) Shape
}

// offered returns the supported API versions, according to Versions and Vendor.
func (b *Broker) offered() Versions {
	switch {
	case b.Versions != nil:
		return b.Versions
	case b.Vendor != nil:
		return b.Vendor.Versions
	}
	return kafka43
}

func (b *Broker) maxRequestBytes() int32 {
	if b.MaxRequestBytes == 0 {
		return maxRequestSize
	}
	return b.MaxRequestBytes
}

// Shape determines how a response is written to a socket. The zero Shape writes
// as fast as the client reads.
type Shape struct {
	Bytes int           // bytes per chunk, or before the connection closes
	Every time.Duration // interval between chunks
	Cut   bool          // close the connection after Bytes
}

// ConnInfo identifies the sender of a request.
type ConnInfo struct {
	// ClientID is the client.id of the request's header; empty if it was null.
	ClientID string
	// ClientHost is the client's address as Kafka shows it in DescribeGroups:
	// with a leading slash, without the port.
	ClientHost string
	// ServerHost is the address that the client connected to. A broker that
	// listens on all addresses advertises it to that client.
	ServerHost string
	// Principal names the user in Kafka's form, User:alice.
	Principal string
	// Listener names the listener that the client connected to, which determines
	// the addresses in responses. Empty means the first listener.
	Listener string
}

// AnonymousPrincipal is the principal of an unauthenticated connection.
const AnonymousPrincipal = "User:ANONYMOUS"
