package records

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// ReadEndings sets the Ending of partitions in topo, for as many of wants as fit into one response
// per leader. The records have just become stable, so no broker reads them from tiered storage.
func ReadEndings(ctx context.Context, round *broker.Round, topo *topology.Topology, wants []lag.WantedEnding) {
	wanted, fetches := make(map[int]lag.WantedEnding), make(map[int32]*kmsg.FetchRequest)
	bytes := make(map[int32]int)
	for _, want := range wants {
		i, found := topo.Index(want.Topic, want.Partition)
		if !found {
			continue
		}
		leader := int32(topo.Partitions[i].Leader)
		if fetches[leader] == nil {
			fetches[leader] = newFetch(kafka.ReadCommitted)
		}
		if bytes[leader]+fetchBytes <= MaxFetchBytes {
			bytes[leader] += fetchBytes
			wanted[i] = want
			addPartition(fetches[leader], topo.KeyAt(i), topo.Partitions[i].LeaderEpoch, int64(want.From), fetchBytes)
		}
	}
	requests := make(broker.Requests)
	for leader, req := range fetches {
		requests.Add(leader, req)
	}
	c := round.Caller(broker.Optional, broker.Transactions)
	broker.SendAll(ctx, c, requests, func(resp *kmsg.FetchResponse, from broker.Origin) {
		for _, t := range resp.Topics {
			for _, result := range t.Partitions {
				i, led := topo.LedBy(from.Broker, t.Topic, result.Partition)
				if want, requested := wanted[i]; led && requested {
					topo.Partitions[i].Ending = endingOf(&result, want)
				}
			}
		}
	})
}

// endingOf returns what a response shows, or nil if it shows nothing. A missing ACL is no error
// here: the lookup of a stall reports it.
func endingOf(result *kmsg.FetchResponseTopicPartition, want lag.WantedEnding) *lag.Ending {
	if result.ErrorCode == kerr.TopicAuthorizationFailed.Code {
		return &lag.Ending{Failed: true}
	}
	ending, read := &lag.Ending{}, false
	for _, aborted := range result.AbortedTransactions {
		if want.Held == lag.KnownInt(lag.Offset(aborted.FirstOffset)) {
			ending.Aborted = lag.KnownInt(lag.ProducerID(aborted.ProducerID))
		}
	}
	for b, err := range batchesOf(result, want.From) {
		if err != nil {
			return nil
		}
		read = true
		switch producer := lag.ProducerID(b.ProducerID); {
		case b.Control():
			if b.NumRecords > 0 && ending.Aborted == lag.KnownInt(producer) && !ending.Marked.IsKnown() {
				ending.Marked = lag.Known(time.UnixMilli(b.MaxTimestamp))
			}
		case b.committed() && b.Transactional() && !slices.Contains(ending.Committers, producer):
			ending.Committers = append(ending.Committers, producer)
		}
	}
	if !read {
		return nil
	}
	return ending
}
