package groups

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// shareBroker lists the share groups that it holds.
type shareBroker struct {
	groups []kmsg.ListGroupsResponseGroup
}

func (*shareBroker) Seeds() []int32 { return []int32{1} }

func (b *shareBroker) Request(_ context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	resp := req.ResponseKind()
	if list, ok := resp.(*kmsg.ListGroupsResponse); ok {
		list.Groups = b.groups
	}
	return resp, nil
}

func TestDeletedShareGroupsAreForgotten(t *testing.T) {
	client, limit := &shareBroker{}, broker.Limit{Base: time.Minute}
	pool := broker.NewPool(client, broker.Options{
		Interval: time.Minute, RoundTimeout: limit, RequestTimeout: limit, ConnectTimeout: limit,
		Now: time.Now, OnRequest: func(string, int32, time.Duration, lag.MissKind) {},
	})
	r := NewReader(Options{Filter: func(string) bool { return true }})
	for i := range 50 {
		client.groups = []kmsg.ListGroupsResponseGroup{{Group: fmt.Sprint("g", i), GroupType: "share"}}
		round := pool.Begin(t.Context())
		round.SetCluster(lag.Cluster{Brokers: []lag.Broker{{ID: 1}}})
		if result := r.Read(t.Context(), round, &topology.Topology{}, 1); len(result.Groups) != 1 || len(r.known) != 1 {
			t.Fatalf("sweep %d: %d groups, %d remembered", i, len(result.Groups), len(r.known))
		}
	}
}
