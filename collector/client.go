package collector

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/security"
)

// Client sends one request to one broker and returns the response. Kafka implements
// it over TCP; a cluster in the same process can implement it too.
//
// A sweep counts its requests and relies on their order. An implementation must
// therefore not split, merge or redirect a request, and must send nothing else beyond
// what a connection needs. It may lower the version of a request, and it should wait
// out the throttle time of the previous response.
//
// Request must be safe for concurrent use, return soon after ctx is done, and never
// return both a response and an error.
type Client interface {
	// Seeds returns the IDs of the bootstrap brokers. There is at least one.
	Seeds() []int32

	// Request sends req to a seed, or to a broker that a Metadata response has listed.
	Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
}

// ErrAPIMissing matches a Client's error if the broker supports no usable version of
// the request's API.
var ErrAPIMissing = kafka.ErrAPIMissing

// WithPatience returns the context for one request, in which Kafka gives up once its broker has been silent for
// some time. A new connection takes several responses, so one deadline would either fail a slow broker or wait
// long for a dead one.
func WithPatience(ctx context.Context, patience time.Duration) context.Context {
	return kafka.WithTrace(ctx, &kafka.Trace{Patience: patience})
}

// Kafka is a Client that connects with franz-go. It checks the cluster ID of each new
// connection, and repeats a request once if its connection was closed while idle.
type Kafka struct {
	*kafka.Network
	connector *security.Connector
}

// NewKafka is NewSecuredKafka without TLS and SASL, unless the options add them.
func NewKafka(options ...kgo.Opt) (*Kafka, error) {
	return NewSecuredKafka(security.InClear(), options...)
}

// NewSecuredKafka returns a client whose connections the connector opens. The options
// set the seed brokers and the client ID; timeouts and versions are overridden. It does
// not connect.
func NewSecuredKafka(connector *security.Connector, options ...kgo.Opt) (*Kafka, error) {
	network, err := kafka.NewNetwork(connector, options...)
	if err != nil {
		return nil, err
	}
	return &Kafka{network, connector}, nil
}

// Principal returns the client's Kafka principal, before any mapping by the brokers.
func (k *Kafka) Principal() string { return k.connector.Principal() }

// Close closes the connector and all connections. Current and later requests fail.
func (k *Kafka) Close() {
	k.connector.Close()
	k.Network.Close()
}
