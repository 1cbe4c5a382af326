package txn

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// recently is how long after its last transaction a producer counts as a writer of a topic. A broker
// remembers producers for a day, and most of the older ones have exited.
const recently = 5 * time.Minute

// RecentWriters returns the scope's IDs that have lately written to a topic with a leaderless partition.
//
// With transaction version 2, a partition's leader adds it to the transaction. A producer whose first
// record is for a leaderless partition therefore waits without any open transaction. Only the topic's
// other partitions show that it writes there.
func (s *Scope) RecentWriters(ctx context.Context, round *broker.Round, topo *topology.Topology) (writers []lag.Transaction) {
	caller := round.Caller(broker.Lookup).Half() // the groups come next
	written := recentWrites(ctx, caller, siblingRequests(topo), round.Now())
	producers := make(map[lag.ProducerID]bool)
	for id := range written {
		producers[id] = true
	}
	coverage, ids := newCoverage(caller, topo), make(map[int32][]string)
	for _, t := range listTransactions(ctx, coverage, producers, false) {
		if s.Contains(t.ID) {
			ids[int32(t.Coordinator)] = append(ids[int32(t.Coordinator)], t.ID)
			writers = append(writers, t)
		}
	}
	describeTransactions(ctx, coverage, ids, writers) // a commit during the fault shows that Kafka serves the producer
	for i := range writers {
		writers[i].Topics = written[writers[i].Producer]
	}
	return writers
}

// siblingRequests asks each leader for the producers of a few partitions, in the topics that have a
// leaderless partition. Low partition numbers come first, so that one topic cannot fill a request.
func siblingRequests(topo *topology.Topology) broker.Requests {
	byLeader := make(map[int32][]int)
	for _, topic := range topo.Topics {
		partitions := topo.Partitions[topic.First:topic.End]
		if topic.Internal || !slices.ContainsFunc(partitions, func(p lag.Partition) bool { return p.Leader < 0 }) {
			continue
		}
		for i := range partitions {
			if leader := int32(partitions[i].Leader); leader >= 0 {
				byLeader[leader] = append(byLeader[leader], topic.First+i)
			}
		}
	}
	requests := make(broker.Requests)
	for leader, indexes := range byLeader {
		slices.SortStableFunc(indexes, func(a, b int) int { return cmp.Compare(topo.Partitions[a].Number, topo.Partitions[b].Number) })
		indexes = indexes[:min(len(indexes), kafka.FirstProducerBatch)]
		slices.Sort(indexes) // a request names each topic once
		req := kmsg.NewPtrDescribeProducersRequest()
		for _, index := range indexes {
			key := topo.KeyAt(index)
			kafka.AddProducerPartition(req, key.Topic, key.Partition)
		}
		requests.Add(leader, req)
	}
	return requests
}

// recentWrites returns the partitions on which each producer has lately ended a transaction. A partition
// with an error has no producers, and the error is not reported because no metric depends on it.
func recentWrites(ctx context.Context, caller broker.Caller, requests broker.Requests, now time.Time) map[lag.ProducerID][]lag.TopicPartitions {
	written := make(map[lag.ProducerID][]lag.TopicPartitions)
	sendAll(ctx, caller, requests, func(resp *kmsg.DescribeProducersResponse, _ broker.Origin) {
		for _, t := range resp.Topics {
			for _, result := range t.Partitions {
				for _, p := range producersOf(result.ActiveProducers, false) {
					hasMarker := p.CoordinatorEpoch >= 0
					if hasMarker && now.Sub(p.LastTimestamp) < recently {
						written[p.ID] = append(written[p.ID], lag.TopicPartitions{Topic: t.Topic, Partitions: []int32{result.Partition}})
					}
				}
			}
		}
	})
	return written
}
