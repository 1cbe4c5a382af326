package groups

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// OffsetsPartitions returns the partitions of __consumer_offsets that store the groups.
func (r *Result) OffsetsPartitions(topo *topology.Topology) (keys []lag.TopicPartition) {
	for i := range r.Groups {
		if index, ok := offsetsPartition(topo, r.Groups[i].Name); ok {
			keys = append(keys, topo.KeyAt(index))
		}
	}
	return keys
}

func offsetsPartition(topo *topology.Topology, group string) (index int, ok bool) {
	if len(topo.ConsumerOffsets) == 0 {
		return 0, false
	}
	return topo.Index(kafka.ConsumerOffsetsTopic, lag.CoordinatorPartition(group, len(topo.ConsumerOffsets)))
}

// ReadPending finds the offsets that groups have committed in open transactions.
// Without request, it only records the groups that provably have none.
func (r *Result) ReadPending(ctx context.Context, round *broker.Round, topo *topology.Topology, request bool) {
	candidates := make(map[int32][]string) // by coordinator
	for i := range r.Groups {
		if g := &r.Groups[i]; g.CommitsRead && mayHavePending(topo, g) && request {
			candidates[int32(g.Coordinator)] = append(candidates[int32(g.Coordinator)], g.Name)
		}
	}
	c := round.Caller(broker.Lookup, broker.Groups).As(lag.APIPendingOffsets)
	broker.Each(round, broker.IDs(candidates), func(id int32) struct{} {
		r.readPendingFrom(ctx, c, topo, id, candidates[id])
		return struct{}{}
	})
}

// mayHavePending checks the group's partition of __consumer_offsets, whose LSO a
// pending offset would hold below the HWM. If a service or an ACL hides that topic,
// only the coordinator can tell.
func mayHavePending(topo *topology.Topology, g *lag.Group) bool {
	index, ok := offsetsPartition(topo, g.Name)
	if !ok {
		return len(topo.ConsumerOffsets) == 0
	}
	g.OffsetsLog = &topo.Partitions[index]
	g.OffsetsPartition = lag.Known(g.OffsetsLog.Number)
	_, _, below, known := g.OffsetsLog.Pinned()
	if known && !below {
		g.Pending = lag.Known[[]lag.TopicPartitions](nil)
	}
	return below
}

func (r *Result) readPendingFrom(ctx context.Context, c broker.Caller, topo *topology.Topology, id int32, names []string) {
	partitions, sizes := make(map[string][]lag.TopicPartitions), make(map[string]int)
	names = slices.DeleteFunc(names, func(name string) bool {
		partitions[name], sizes[name] = r.consumedPartitions(topo, r.group(id, name))
		return sizes[name] == 0
	})
	request := func(names ...string) kmsg.Request {
		return kafka.OffsetFetch(requestedGroups(names, func(name string) []lag.TopicPartitions { return partitions[name] }), true)
	}
	apply := func(resp *kmsg.OffsetFetchResponse, from broker.Origin) {
		for _, fetched := range fetchedGroups(resp, from) {
			if g := r.group(id, fetched.Group); g != nil {
				g.Pending = pendingOf(c, topo, fetched)
			}
		}
	}
	switch version := r.versions[id]; {
	case len(names) == 0:
	case version < stableFetchVersion:
		if len(topo.ConsumerOffsets) > 0 { // otherwise nothing suggests that there are any
			c.Report(lag.Miss{Kind: lag.MissAPIMissing, Resource: lag.BrokerResource(id), API: lag.APIPendingOffsets, Detail: string(lag.APIPendingOffsets)})
		}
	case version < batchedFetchVersion:
		sendUnbatched(ctx, c, id, lag.APIPendingOffsets, names, MaxUnbatched, request, apply)
	default:
		for _, part := range split(names, kafka.MaxPartitions, func(name string) int { return sizes[name] }) {
			broker.Send(ctx, c, id, request(part...), apply)
		}
	}
}

// consumedPartitions returns every partition of the group's topics. They must be named,
// because a request for all topics omits a partition whose only offset is pending.
// A first commit is therefore missed on a topic where the group has neither an offset nor an assignment. It
// shows only as a stall of __consumer_offsets.
func (r *Result) consumedPartitions(topo *topology.Topology, g *lag.Group) (topics []lag.TopicPartitions, count int) {
	for _, name := range topicsOf(g) {
		topic := topo.Topic(name)
		if topic == nil {
			continue
		}
		t := lag.TopicPartitions{Topic: name}
		for i := topic.First; i < topic.End; i++ {
			if n := topo.Partitions[i].Number; r.inScope(g.Name, name, n) {
				t.Partitions = append(t.Partitions, n)
			}
		}
		if len(t.Partitions) > 0 {
			topics, count = append(topics, t), count+len(t.Partitions)
		}
	}
	return topics, count
}

// pendingOf returns the partitions with a pending offset. Any error makes them unknown.
func pendingOf(c broker.Caller, topo *topology.Topology, g kmsg.OffsetFetchResponseGroup) (unknown lag.Optional[[]lag.TopicPartitions]) {
	if g.ErrorCode != 0 {
		c.ReportCode(lag.GroupResource(g.Group), lag.APIPendingOffsets, g.ErrorCode)
		return unknown
	}
	var pending []lag.TopicPartitions
	for _, t := range g.Topics {
		var partitions []int32
		for _, p := range t.Partitions {
			if p.ErrorCode == kerr.UnstableOffsetCommit.Code {
				partitions = append(partitions, p.Partition)
			} else if p.ErrorCode != 0 {
				c.Report(partitionError(g.Group, t.Topic, lag.APIPendingOffsets, p.ErrorCode))
				return unknown
			}
		}
		if name, accepted := topo.Intern(t.Topic); accepted && len(partitions) > 0 {
			slices.Sort(partitions)
			pending = append(pending, lag.TopicPartitions{Topic: name, Partitions: partitions})
		}
	}
	slices.SortFunc(pending, func(a, b lag.TopicPartitions) int { return strings.Compare(a.Topic, b.Topic) })
	return lag.Known(pending)
}
