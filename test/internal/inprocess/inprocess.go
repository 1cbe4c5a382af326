// Package inprocess connects the collector to a simulated cluster without a network.
package inprocess

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Client is a collector.Client of a simulated cluster.
type Client struct {
	Cluster *simbroker.Cluster
	// As is the client ID and the user of each request.
	As simbroker.Client
	// Bootstrap lists the seed brokers. Default: all brokers.
	Bootstrap []int32
}

// Seeds implements collector.Client.
func (c Client) Seeds() []int32 {
	if c.Bootstrap != nil {
		return c.Bootstrap
	}
	var ids []int32
	for _, id := range c.Cluster.Brokers() {
		ids = append(ids, int32(id))
	}
	return ids
}

// Request implements collector.Client. A timeout on the simulated clock matches
// context.DeadlineExceeded, as one on a real connection does.
func (c Client) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	resp, err := c.Cluster.RequestBy(ctx, c.As, kafka.BrokerID(broker), req)
	if errors.Is(err, simbroker.ErrTimeout) {
		err = fmt.Errorf("%w: %w", context.DeadlineExceeded, err)
	}
	return resp, err
}
