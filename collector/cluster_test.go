package collector

import (
	"context"
	"fmt"
	"math"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// cluster is a Client of a simulated cluster. It logs requests and adds network faults
// on the test's clock. The simulator's own clock barely moves, so sessions and
// transactions never time out.
type cluster struct {
	t         testing.TB
	simulator *simbroker.Cluster
	brokers   []int32
	topics    map[string]*testTopic
	groups    []*testGroup

	oneAddress bool               // the bootstrap address is not a broker's
	highest    map[kmsg.Key]int16 // limits on request versions

	mu sync.Mutex
	// before is called without the lock before each request. A response or error that it
	// returns replaces the simulator's response.
	before    func(broker int32, req kmsg.Request) (kmsg.Response, error)
	overrides []*responseEdit
	latency   time.Duration
	hung      map[int32]bool // brokers that never respond
	dead      map[int32]bool // brokers that refuse connections
	calls     []call
}

// firstSeed is the ID of the seed that reaches broker 1.
const firstSeed = -100

// newCluster returns a cluster of brokers 1 to n without topics.
func newCluster(t testing.TB, n int) *cluster {
	return startCluster(t, simbroker.Config{Brokers: n})
}

func startCluster(t testing.TB, config simbroker.Config) *cluster {
	config.Clock = simbroker.Simulated(time.Now().Truncate(time.Second))
	config.Latency = time.Nanosecond
	config.Properties = map[string]string{
		"authorizer.class.name":                     "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":                               "User:ANONYMOUS",
		"group.share.assignment.interval.ms":        "0",
		"group.initial.rebalance.delay.ms":          "0",
		"group.streams.initial.rebalance.delay.ms":  "0",
		"offsets.topic.num.partitions":              fmt.Sprint(offsetsPartitions),
		"transaction.state.log.num.partitions":      fmt.Sprint(config.Brokers),
		"transaction.max.timeout.ms":                fmt.Sprint(math.MaxInt32),
		"transaction.partition.verification.enable": "false", // allows hanging transactions
		"replica.fetch.wait.max.ms":                 "1",
	}
	simulator, err := simbroker.Start(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := simulator.Close(); err != nil {
			t.Error(err)
		}
	})
	c := &cluster{t: t, simulator: simulator, topics: map[string]*testTopic{}, hung: map[int32]bool{}, dead: map[int32]bool{}}
	for _, id := range simulator.Brokers() {
		c.brokers = append(c.brokers, int32(id))
	}
	c.allowAll()
	c.reverseResponses()
	c.forbidFetchesAtLSO()
	return c
}

// Seeds implements Client. Each broker has one seed.
func (c *cluster) Seeds() []int32 {
	var seeds []int32
	for _, id := range c.brokers {
		seeds = append(seeds, firstSeed+id-1)
	}
	return seeds
}

// Address returns the address of the broker that a seed reaches.
func (c *cluster) Address(id int32) string {
	if c.oneAddress || id >= 0 {
		return ""
	}
	return fmt.Sprintf("broker-%d:9092", c.brokers[id-firstSeed])
}

// Request implements Client.
func (c *cluster) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	target := broker
	if broker < 0 {
		target = c.brokers[broker-firstSeed]
	}
	c.mu.Lock()
	c.calls = append(c.calls, call{broker, callName(req)})
	before, latency, hung, dead := c.before, c.latency, c.hung[target], c.dead[target]
	c.mu.Unlock()
	if dead {
		return nil, errRefused
	}
	if before != nil {
		if resp, err := before(broker, req); resp != nil || err != nil {
			return resp, err
		}
	}
	if hung {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if latency > 0 {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(latency):
		}
	}
	if version, limited := c.highest[kmsg.Key(req.Key())]; limited {
		req.SetVersion(min(version, req.GetVersion()))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	resp, err := c.simulator.RequestBy(context.Background(), simbroker.Client{User: exporterUser}, simkafka.BrokerID(target), req)
	for _, edit := range c.overrides {
		(*edit)(broker, req, resp)
	}
	return resp, err
}

// take returns the requests sent since the last call.
func (c *cluster) take() []call {
	c.mu.Lock()
	defer c.mu.Unlock()
	calls := c.calls
	c.calls = nil
	return calls
}

// set makes a change while requests may be in flight.
func (c *cluster) set(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

// send sends a request as a superuser and lets its effects reach all brokers.
func send[R kmsg.Response](c *cluster, broker int32, req kmsg.Request, code func(R) int16) R {
	defer c.simulator.Advance(100 * time.Nanosecond)
	return kit.Send(kit.Client{T: c.t, Cluster: c.simulator, ID: "client"}, broker, req, req.GetVersion(), code)
}

// admin is send for requests that any broker serves. It uses the last broker.
func admin[R kmsg.Response](c *cluster, req kmsg.Request, code func(R) int16) R {
	return send(c, int32(len(c.brokers)), req, code)
}

// metadata returns the cluster's metadata without overrides.
func (c *cluster) metadata() *kmsg.MetadataResponse {
	return admin(c, &kmsg.MetadataRequest{Version: 10}, func(r *kmsg.MetadataResponse) int16 { return r.ErrorCode })
}

// fail makes a broker reject requests. Broker 0 means all brokers.
func (c *cluster) fail(broker simkafka.BrokerID, err simkafka.Error, apis ...kmsg.Key) (remove func()) {
	return c.simulator.Install(simbroker.FailRequests{Broker: broker, APIs: apis, Err: err})
}
