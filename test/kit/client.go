package kit

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// A Client sends requests to a simulated cluster in process.
type Client struct {
	T       testing.TB
	Cluster *simbroker.Cluster
	ID      string
}

// Send repeats a request until code finds no error in the response, because coordinators
// and leaders take time to load. It advances the cluster's clock between attempts.
func Send[R kmsg.Response](c Client, broker int32, req kmsg.Request, version int16, code func(R) int16) R {
	const patience, backoff = 10 * time.Second, 20 * time.Millisecond
	req.SetVersion(version)
	for waited := time.Duration(0); ; waited += backoff {
		resp, err := c.Cluster.RequestAs(c.T.Context(), c.ID, kafka.BrokerID(broker), req)
		if err == nil {
			err = kerr.ErrorForCode(code(resp.(R)))
		}
		if err == nil {
			return resp.(R)
		}
		if waited >= patience {
			c.T.Helper()
			c.T.Fatalf("%s: %v", kmsg.NameForKey(req.Key()), err)
		}
		c.Cluster.Advance(backoff)
	}
}

// Create creates a topic through broker 1.
func (c Client) Create(topic Topic) {
	c.T.Helper()
	req := CreateTopics(topic)
	Send(c, 1, req, req.Version, func(r *kmsg.CreateTopicsResponse) int16 { return r.Topics[0].ErrorCode })
}
