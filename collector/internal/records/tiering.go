// Package records looks into partition logs: it counts readable records, looks up
// timestamps, and tails __transaction_state.
//
// A count is unknown if it needs the records of a batch that is too large to decompress, or of a compressed
// message from before Kafka 0.11. The header still proves that a record waits, unless compaction can have
// removed all that follow the group's position.
package records

import (
	"context"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// On a tiered topic (KIP-405), each partition in a Fetch or timestamp lookup can become
// a task for the broker's remote reader pool, which consumers share. By default that
// pool has 10 threads and rejects tasks when 100 are waiting.
const (
	// RemoteBatch limits the possibly tiered partitions in one request. A broker is
	// sent one such request at a time.
	RemoteBatch = 8
	// maxRemoteBatches limits those requests per broker and pass.
	maxRemoteBatches = 16

	// localBatch limits the other partitions in one request, so that it does not time out.
	localBatch = 1000
)

// A Reader looks into the logs behind groups, and caches which topics are tiered.
type Reader struct {
	tiered  map[string]lag.Optional[bool] // unknown if the broker did not return the property
	expires time.Time

	retention map[string]*retention // of the topics on which a group is behind
	searches  []search              // of the last sweep, whose memory the next one reuses

	offsets     lag.OptionalInt[time.Duration] // offsets.retention.minutes
	offsetsSent time.Time
}

// learnTiering reads the property for the topics of some partitions. It sends nothing
// if the partitions fit into one small batch anyway.
func (r *Reader) learnTiering(ctx context.Context, round *broker.Round, topo *topology.Topology, indexes []int) {
	if len(indexes) <= RemoteBatch {
		return
	}
	if now := round.Now(); r.tiered == nil || now.After(r.expires) {
		r.tiered, r.expires = make(map[string]lag.Optional[bool]), now.Add(tieringAge)
	}
	var names []string
	for _, i := range indexes {
		name := topo.TopicAt(i).Name
		if _, cached := r.tiered[name]; !cached {
			r.tiered[name], names = lag.Optional[bool]{}, append(names, name)
		}
	}
	// Start with a few: the broker logs every topic that it denies.
	for size, known := RemoteBatch, true; len(names) > 0 && known; size = kafka.MaxConfigs {
		part := names[:min(len(names), size)]
		names, known = names[len(part):], false
		req := kafka.DescribeConfigs(kmsg.ConfigResourceTypeTopic, part, remoteStorageProperty)
		broker.Send(ctx, round.Caller(broker.Lookup, broker.Groups), round.Any(), req, func(resp *kmsg.DescribeConfigsResponse, _ broker.Origin) {
			for _, resource := range resp.Resources {
				if tiered, err := strconv.ParseBool(kafka.Config(resource, remoteStorageProperty)); err == nil {
					r.tiered[resource.ResourceName], known = lag.Known(tiered), true
				}
			}
		})
	}
}

// mayBeTiered reports whether a read of a partition can reach tiered storage.
// Without the DescribeConfigs ACL, every topic counts as tiered, which delays the time lags of a large cluster.
func (r *Reader) mayBeTiered(topo *topology.Topology, i int) bool {
	return r.tiered[topo.TopicAt(i).Name] != lag.Known(false)
}

// batch groups partitions into requests by leader, keeping their order.
func (r *Reader) batch(topo *topology.Topology, indexes []int, request func(indexes []int) kmsg.Request) broker.Requests {
	batches, local, remote := make(map[int32][][]int), make(map[int32]int), make(map[int32]int)
	for _, i := range indexes {
		leader, n := int32(topo.Partitions[i].Leader), 0
		if r.mayBeTiered(topo, i) {
			n = remote[leader] / RemoteBatch
			remote[leader]++
		} else {
			n = local[leader] / localBatch
			local[leader]++
		}
		if n >= maxRemoteBatches {
			continue
		}
		if n == len(batches[leader]) {
			batches[leader] = append(batches[leader], nil)
		}
		batches[leader][n] = append(batches[leader][n], i)
	}
	requests := make(broker.Requests)
	for leader := range batches {
		for _, batch := range batches[leader] {
			requests.Add(leader, request(batch))
		}
	}
	return requests
}

// reportRefusal counts a partition's error code. It backs off after the codes that a
// full or slow remote reader pool causes.
func reportRefusal(c broker.Caller, leader int32, topic string, api lag.API, code int16) {
	kind := c.ReportCode(lag.TopicResource(topic), api, code)
	if code == kerr.UnknownServerError.Code || code == kerr.RequestTimedOut.Code {
		c.BackOff(leader, api, kind)
	}
}
