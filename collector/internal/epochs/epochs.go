// Package epochs reads how much of a log each new leader has kept.
//
// Suppose that a log ends at 20, and that an unclean election cuts it to 10. If producers write 15 records
// before the next sweep, no offset has decreased. Only the end of the earlier leader epoch shows the loss.
package epochs

import (
	"context"
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Reader remembers the leader epoch in which each partition's offsets were last read. It forgets no
// partition, so it suits only a fixed set of topics. The zero value is ready to use.
type Reader struct {
	epochs map[lag.TopicPartition]lag.LeaderEpoch
}

// Read returns the elections among the partitions whose offsets the sweep has read. If a request fails, it
// drops the partition's offsets, which may be those of other records, and the next sweep asks again.
func (r *Reader) Read(ctx context.Context, c broker.Caller, topo *topology.Topology) (elections []lag.Election) {
	unchecked := r.elected(topo)
	failures := broker.SendAll(ctx, c, r.requests(topo, unchecked), func(resp *kmsg.OffsetForLeaderEpochResponse, from broker.Origin) {
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				i, led := topo.LedBy(from.Broker, t.Topic, p.Partition)
				if !led || p.ErrorCode != 0 && !permanent(c.ReportCode(lag.TopicResource(t.Topic), lag.APIOffsetForLeaderEpoch, p.ErrorCode)) {
					continue
				}
				delete(unchecked, i)
				if p.ErrorCode == 0 && p.EndOffset >= 0 {
					elections = append(elections, lag.Election{Topic: t.Topic, Partition: p.Partition, Kept: lag.Offset(p.EndOffset)})
				}
			}
		}
	})
	maps.DeleteFunc(unchecked, func(i int, _ bool) bool { return permanent(failures[int32(topo.Partitions[i].Leader)]) })

	if r.epochs == nil {
		r.epochs = make(map[lag.TopicPartition]lag.LeaderEpoch)
	}
	for i, topic := range topo.All() {
		switch p := &topo.Partitions[i]; {
		case unchecked[i]:
			p.HighWatermark, p.LastStable, p.LogEnd = lag.Reading{}, lag.Reading{}, lag.Reading{}
		case p.HighWatermark.OK():
			r.epochs[lag.TopicPartition{Topic: topic.Name, Partition: p.Number}] = p.LeaderEpoch
		}
	}
	return elections
}

// elected returns the partitions that were read in a later leader epoch than before.
func (r *Reader) elected(topo *topology.Topology) topology.Selection {
	elected := make(topology.Selection)
	for i, topic := range topo.All() {
		p := &topo.Partitions[i]
		if before, known := r.epochs[lag.TopicPartition{Topic: topic.Name, Partition: p.Number}]; known && p.LeaderEpoch > before && p.HighWatermark.OK() {
			elected[i] = true
		}
	}
	return elected
}

// requests asks the leaders of some partitions where the remembered epochs end.
func (r *Reader) requests(topo *topology.Topology, elected topology.Selection) broker.Requests {
	topics := make(map[int32][]kmsg.OffsetForLeaderEpochRequestTopic) // by leader
	for i, topic := range topo.All() {
		if !elected[i] {
			continue
		}
		p := &topo.Partitions[i]
		list := topics[int32(p.Leader)]
		if len(list) == 0 || list[len(list)-1].Topic != topic.Name {
			list = append(list, kmsg.OffsetForLeaderEpochRequestTopic{Topic: topic.Name})
		}
		last := &list[len(list)-1]
		last.Partitions = append(last.Partitions, kmsg.OffsetForLeaderEpochRequestTopicPartition{
			Partition: p.Number, CurrentLeaderEpoch: int32(p.LeaderEpoch), LeaderEpoch: int32(r.epochs[topo.KeyAt(i)]),
		})
		topics[int32(p.Leader)] = list
	}
	requests := make(broker.Requests)
	for leader, list := range topics {
		requests.Add(leader, &kmsg.OffsetForLeaderEpochRequest{ReplicaID: kafka.ReplicaConsumer, Topics: list})
	}
	return requests
}

// permanent reports whether a broker will never answer. Only the offsets can then show a truncation.
func permanent(failure lag.MissKind) bool {
	return failure == lag.MissAPIMissing || failure == lag.MissUnauthorized
}
