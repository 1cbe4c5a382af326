package kafka

import (
	"context"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/security"
)

// fallbackTimeout limits a request whose context has no deadline.
const fallbackTimeout = 10 * time.Second

// forgetAfter is how long a broker stays reachable after Metadata last listed it. A
// stale response must not close the connections to the brokers that it omits.
const forgetAfter = 5 * time.Minute

// Network is a Client that connects over TCP.
type Network struct {
	options   []kgo.Opt
	connector *security.Connector
	seeds     []int32

	mu        sync.Mutex
	closed    bool
	endpoints map[int32]*endpoint
}

// NewNetwork validates the options and returns a client. It does not connect.
func NewNetwork(connector *security.Connector, options ...kgo.Opt) (*Network, error) {
	lowest, highest := VersionLimits()
	options = slices.Concat(connector.Options(), options, []kgo.Opt{
		kgo.MinVersions(lowest),
		kgo.MaxVersions(highest),
		kgo.RequestTimeoutOverhead(15 * time.Minute), // the maximum: contexts limit requests
		kgo.ConnIdleTimeout(9 * time.Minute),         // just below the default connections.max.idle.ms
		kgo.MetadataMaxAge(time.Hour),                // the maximum: franz-go's own metadata is unused
		kgo.DisableClientMetrics(),                   // KIP-714 would send requests too
	})
	parsed, err := kgo.NewClient(options...)
	if err != nil {
		return nil, err
	}
	defer parsed.Close()
	n := &Network{options: options, connector: connector, endpoints: make(map[int32]*endpoint)}
	for i, address := range parsed.OptValue(kgo.SeedBrokers).([]string) {
		id := math.MinInt32 + int32(i)
		n.seeds = append(n.seeds, id)
		n.endpoints[id] = &endpoint{address: address, options: options}
	}
	return n, nil
}

// Close closes all connections. Current and later requests fail.
func (n *Network) Close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.closed = true
	for _, e := range n.endpoints {
		e.close()
	}
}

// Seeds implements Client. The IDs are negative.
func (n *Network) Seeds() []int32 { return slices.Clone(n.seeds) }

// Address returns the host:port of a seed or broker, or "" if it is unknown.
func (n *Network) Address(broker int32) string {
	if e := n.endpoint(broker); e != nil {
		return e.address
	}
	return ""
}

func (n *Network) endpoint(broker int32) *endpoint {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.endpoints[broker]
}

// Request implements Client.
func (n *Network) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	e := n.endpoint(broker)
	if e == nil {
		return nil, fmt.Errorf("broker %d: not listed in any Metadata response", broker)
	}
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, fallbackTimeout)
		defer cancel()
	}
	trace := traceOf(ctx)
	trace.unreached.Store(e.unreached.Load())
	resp, err := e.request(ctx, trace, req)
	if err != nil {
		// On an established connection, these two say nothing about TLS or SASL.
		_, connecting := trace.Setup()
		if cause := sentinel(err); connecting || req.Key() == kmsg.Metadata.Int16() || cause != ErrClosed && cause != ErrTooLarge {
			err = n.connector.Explain(err, e.address)
		}
		return nil, explain(err, e.address, trace.Advice())
	}
	e.unreached.Store(false)
	if m, ok := req.(*kmsg.MetadataRequest); ok && (m.Topics == nil || trace.Discover) {
		n.setBrokers(resp.(*kmsg.MetadataResponse).Brokers)
	}
	return resp, nil
}

// setBrokers updates the endpoints from a Metadata response.
func (n *Network) setBrokers(brokers []kmsg.MetadataResponseBroker) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return
	}
	for _, b := range brokers {
		address := net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
		if known := n.endpoints[b.NodeID]; known == nil || known.address != address {
			if known != nil {
				known.close()
			}
			n.endpoints[b.NodeID] = &endpoint{address: address, options: n.options}
			n.endpoints[b.NodeID].unreached.Store(!slices.ContainsFunc(n.seeds, func(seed int32) bool { return n.endpoints[seed].address == address }))
		}
		n.endpoints[b.NodeID].listed = time.Now()
	}
	for id, e := range n.endpoints {
		if id >= 0 && time.Since(e.listed) > forgetAfter {
			e.close()
			delete(n.endpoints, id)
		}
	}
}
