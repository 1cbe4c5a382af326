package collector

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestSearchThroughAbortedRecords(t *testing.T) {
	for name, c := range map[string]struct {
		partitions, failFrom int
		fetches              int
		want                 string // the first partition's Fetch
	}{
		"it ends at the next committed batch":   {partitions: 1, fetches: 3, want: "0/4 5"},
		"a failed request keeps what was found": {partitions: 1, failFrom: 3, fetches: 3, want: "0/4 4"},
		// Three requests name all partitions, and each has one for its last record.
		"tiered storage gets 16 requests for runs": {partitions: 20, fetches: 3 + 20 + 16, want: "0/4 5"},
	} {
		t.Run(name, func(t *testing.T) {
			sim := newCluster(t, 1)
			topic, p := sim.emptyTopic("orders", c.partitions), sim.producer("loader", time.Minute)
			p.add(topic, topic.orAll(nil)...)
			topic.write(batchOf{last: 3, producer: p.producerID, epoch: p.epoch, value: make([]byte, 8160)}) // it just fits into the first Fetch
			p.end(kgo.TryAbort)
			topic.write(batchOf{last: 3})
			edit(sim, func(r *kmsg.DescribeConfigsResponse) { r.Resources = nil }) // so the topic may be tiered
			fetches := 0
			sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
				if req.Key() != kmsg.Fetch.Int16() {
					return nil, nil
				}
				if fetches++; c.failFrom > 0 && fetches >= c.failFrom {
					return nil, context.DeadlineExceeded
				}
				return nil, nil
			}
			var advisor fixed
			for _, n := range topic.orAll(nil) {
				advisor.fetches = append(advisor.fetches, lag.WantedFetch{Topic: "orders", Partition: n, PassAborted: true})
			}
			s := NewSweeper(sim, Options{Serial: true})
			s.advisor = advisor
			got := partition(t, s.Sweep(t.Context()), "orders", 0).Fetches
			if len(got) != 2 || showFetch(got[0]) != c.want || got[1].Committed != 2 || fetches != c.fetches {
				t.Errorf("%d requests found %+v, want %d and %s", fetches, got, c.fetches, c.want)
			}
		})
	}
}
