// Package replicas reads the log end offset of every replica.
package replicas

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Read returns the replicas of owned topics, by topic, partition and broker. It reads the
// leaders before the followers, so that records produced in between never count as lag.
func Read(ctx context.Context, c broker.Caller, topo *topology.Topology, owned func(topic string) bool) (replicas []lag.Replica) {
	c = c.As(lag.APIReplicaOffsets)
	ends := make(map[replica]lag.Offset)
	for _, leaders := range []bool{true, false} {
		broker.SendAll(ctx, c, requests(c.Brokers(), topo, owned, leaders), func(resp *kmsg.ListOffsetsResponse, from broker.Origin) {
			for topic, result := range kafka.Offsets(resp) {
				if result.ErrorCode != 0 {
					c.ReportCode(lag.TopicResource(topic), lag.APIReplicaOffsets, result.ErrorCode)
				} else if i, ok := topo.Index(topic, result.Partition); ok && result.Offset >= 0 {
					ends[replica{i, from.Broker}] = lag.Offset(result.Offset)
				}
			}
		})
	}
	for _, key := range slices.SortedFunc(maps.Keys(ends), replica.compare) {
		p := &topo.Partitions[key.index]
		r := lag.Replica{Topic: topo.TopicAt(key.index).Name, Partition: p.Number, Broker: lag.BrokerID(key.broker), LogEnd: ends[key]}
		if end, ok := ends[replica{key.index, int32(p.Leader)}]; ok {
			r.Lag = lag.KnownInt(lag.Count(max(end-r.LogEnd, 0)))
		}
		replicas = append(replicas, r)
	}
	return replicas
}

// replica identifies the copy of the partition at an index on a broker.
type replica struct {
	index  int
	broker int32
}

func (r replica) compare(other replica) int {
	return cmp.Or(cmp.Compare(r.index, other.index), cmp.Compare(r.broker, other.broker))
}

// requests returns the requests for either the leaders or the followers that are online.
func requests(online []int32, topo *topology.Topology, owned func(string) bool, leaders bool) broker.Requests {
	queries := make(map[int32]kafka.OffsetQuery)
	for i, topic := range topo.All() {
		if !owned(topic.Name) {
			continue
		}
		p := &topo.Partitions[i]
		if p.HighWatermark.OK() && !p.LogEnd.OK() {
			continue // the leader ignores the debugging replica ID
		}
		for _, id := range topo.ReplicasAt(i) {
			if (id == int32(p.Leader)) == leaders && slices.Contains(online, id) {
				queries[id] = queries[id].With(topic.Name, p.Number, p.LeaderEpoch, kafka.TimestampLatest)
			}
		}
	}
	return broker.ListOffsets(queries, kafka.ReplicaDebugging, 0)
}
