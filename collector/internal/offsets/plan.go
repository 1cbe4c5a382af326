package offsets

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A batch is the partitions of one ListOffsets request. Requests share its queries,
// which never change once built.
type batch struct {
	size             int
	earliest, latest kafka.OffsetQuery
}

// A plan holds the batches of each leader.
type plan map[int32][]batch

func newPlan(topo *topology.Topology, selected topology.Selection) plan {
	byLeader := make(plan)
	for i, topic := range topo.All() {
		p := &topo.Partitions[i]
		if p.Leader == lag.NoBroker || !selected.Has(i) {
			continue
		}
		batches := byLeader[int32(p.Leader)]
		if len(batches) == 0 || batches[len(batches)-1].size == kafka.MaxPartitions {
			batches = append(batches, batch{})
			byLeader[int32(p.Leader)] = batches
		}
		b := &batches[len(batches)-1]
		b.size++
		b.earliest = b.earliest.With(topic.Name, p.Number, p.LeaderEpoch, kafka.TimestampEarliest)
		b.latest = b.latest.With(topic.Name, p.Number, p.LeaderEpoch, kafka.TimestampLatest)
	}
	return byLeader
}

// request returns the request for one of the four offsets.
//
// Kafka ignores the isolation level for the debugging replica. It is set so that a
// broker that ignores the replica ID instead returns the LSO, which exposes it.
func (b batch) request(offset lag.API) kmsg.Request {
	switch offset {
	case lag.APILogStart:
		return b.earliest.Request(kafka.ReplicaConsumer, 0)
	case lag.APIHighWatermark:
		return b.latest.Request(kafka.ReplicaConsumer, 0)
	case lag.APILastStable:
		return b.latest.Request(kafka.ReplicaConsumer, kafka.ReadCommitted)
	}
	return b.latest.Request(kafka.ReplicaDebugging, kafka.ReadCommitted)
}

// field returns where a partition stores one of the four offsets.
func field(p *lag.Partition, offset lag.API) *lag.Reading {
	switch offset {
	case lag.APILogStart:
		return &p.LogStart
	case lag.APIHighWatermark:
		return &p.HighWatermark
	case lag.APILastStable:
		return &p.LastStable
	}
	return &p.LogEnd
}
