package kafka

import (
	"context"
	"errors"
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
	"github.com/lso-exporter/lso-exporter/internal/connect/tunnel"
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
	// served has the addresses that have returned metadata. A seed and a broker can share one.
	served sync.Map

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

// Request implements Client. A Metadata request for all topics updates the broker
// addresses. Errors name the address.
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
	ctx, release := trace.limitSilence(ctx)
	defer release()
	resp, err := e.request(ctx, trace, req)
	if errors.Is(err, context.Canceled) && context.Cause(ctx) == context.DeadlineExceeded {
		err = context.DeadlineExceeded
	}
	if err != nil {
		return nil, n.explainFailure(err, e.address, trace)
	}
	n.served.LoadOrStore(e.address, true)
	e.unreached.Store(false)
	if m, ok := req.(*kmsg.MetadataRequest); ok && (m.Topics == nil || trace.Discover || n.hasOnlySeeds()) {
		n.setBrokers(resp.(*kmsg.MetadataResponse).Brokers)
	}
	return resp, nil
}

// explainFailure returns the error of a request, with the cause and the fix as far as they are known.
func (n *Network) explainFailure(err error, address string, trace *Trace) error {
	// A TLS record looks like a huge response, but only at the start of a connection.
	if _, connecting := trace.Setup(); connecting || sentinel(err) != ErrTooLarge {
		err = n.connector.Explain(err, address)
	}
	err = explain(err, address, trace.Advice())
	_, ofTunnel := errors.AsType[*tunnel.Error](err)
	if !errors.Is(err, ErrClosed) || ofTunnel || n.hasServed(address) {
		return err
	}
	hint := n.connector.Hint(address)
	if hint == "" {
		return err
	}
	text := address + " closed the connection " + hint + " (if it is a proxy, its broker may be down instead)"
	return &Error{Kind: KindOfError(err), Text: text, Cause: err}
}

func (n *Network) hasServed(address string) bool {
	_, served := n.served.Load(address)
	return served
}

func (n *Network) hasOnlySeeds() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.endpoints) == len(n.seeds)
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
