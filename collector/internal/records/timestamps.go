package records

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// maxPasses limits the lookups per partition and sweep. Each depends on the last.
	maxPasses = 4
	// maxTimestamps limits the partitions per leader and pass.
	maxTimestamps = 4000
)

// ReadTimestamps adds Datings to the partitions of topo, calling wants before each pass.
// ListOffsets maps a time to an offset (KIP-79), so the time of an offset takes a search.
func (r *Reader) ReadTimestamps(ctx context.Context, round *broker.Round, topo *topology.Topology, wants func() []lag.WantedDate) {
	open := make(map[int]time.Time)         // requested and not answered, so not requested again
	wanted := make(map[int]*lag.WantedDate) // valid only for the indexes of the current pass
	for pass := 0; pass < maxPasses && (pass == 0 || round.Unhurried()); pass++ {
		var indexes []int
		all, perLeader := wants(), make(map[lag.BrokerID]int)
		for k := range all {
			want := &all[k]
			i, ok := topo.Index(want.Topic, want.Partition)
			if _, failed := open[i]; ok && !failed && perLeader[topo.Partitions[i].Leader] < maxTimestamps {
				perLeader[topo.Partitions[i].Leader]++
				indexes, wanted[i] = append(indexes, i), want
			}
		}
		if len(indexes) == 0 {
			return
		}
		r.lookUp(ctx, round, topo, indexes, open, func(i int) time.Time { return r.timestamp(wanted[i]) },
			func(i int, d lag.Dating) { topo.Partitions[i].Datings = append(topo.Partitions[i].Datings, d) })
	}
}

// lookUp makes one timestamp lookup for each of some partitions. Those without a result
// remain in open.
func (r *Reader) lookUp(ctx context.Context, round *broker.Round, topo *topology.Topology, indexes []int, open map[int]time.Time, timestamp func(i int) time.Time, found func(i int, d lag.Dating)) {
	c := round.Caller(broker.Optional, broker.Groups).As(lag.APITimestamps)
	r.learnTiering(ctx, round, topo, indexes)
	requests := r.batch(topo, indexes, func(batch []int) kmsg.Request {
		var query kafka.OffsetQuery
		for _, i := range slices.Sorted(slices.Values(batch)) {
			open[i] = timestamp(i)
			query = query.With(topo.TopicAt(i).Name, topo.Partitions[i].Number, topo.Partitions[i].LeaderEpoch, open[i].UnixMilli())
		}
		return query.Request(kafka.ReplicaConsumer, 0)
	})
	broker.SendAll(ctx, c, requests, func(resp *kmsg.ListOffsetsResponse, from broker.Origin) {
		applyTimestamps(c, topo, from.Broker, resp, open, found)
	})
}

// timestamp returns the time to look up. On a topic that is or may be tiered, a search
// moves back from the present instead of starting in the oldest, coldest segment.
func (r *Reader) timestamp(want *lag.WantedDate) time.Time {
	if tiered, checked := r.tiered[want.Topic]; checked && tiered != lag.Known(false) && !want.Recent.IsZero() {
		return want.Recent
	}
	return want.Timestamp
}

func applyTimestamps(c broker.Caller, topo *topology.Topology, leader int32, resp *kmsg.ListOffsetsResponse, open map[int]time.Time, found func(int, lag.Dating)) {
	for topic, result := range kafka.Offsets(resp) {
		i, led := topo.LedBy(leader, topic, result.Partition)
		switch sent, requested := open[i]; {
		case !led || !requested:
		case result.ErrorCode != 0:
			reportRefusal(c, leader, topic, lag.APITimestamps, result.ErrorCode)
		default:
			d := lag.Dating{Asked: sent}
			if result.Offset >= 0 {
				d.Offset, d.Dated = lag.KnownInt(lag.Offset(result.Offset)), time.UnixMilli(result.Timestamp)
			}
			found(i, d)
			delete(open, i)
		}
	}
}
