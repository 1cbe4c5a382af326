package groups

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// ReadShares reads the start offsets and lag of share groups (KIP-932). The response
// can be slow, because the group coordinator asks the share coordinators.
func (r *Result) ReadShares(ctx context.Context, round *broker.Round, topo *topology.Topology) {
	requested := make(map[int32][]kmsg.DescribeShareGroupOffsetsRequestGroup)
	for i := range r.Groups {
		if g := &r.Groups[i]; g.Type == lag.ShareGroup {
			id := int32(g.Coordinator)
			requested[id] = append(requested[id], kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: g.Name})
		}
	}
	requests := make(broker.Requests)
	for id, groups := range requested {
		requests.Add(id, &kmsg.DescribeShareGroupOffsetsRequest{Groups: groups})
	}
	c := round.Caller(broker.Lookup, broker.Groups)
	broker.SendAll(ctx, c, requests, func(resp *kmsg.DescribeShareGroupOffsetsResponse, from broker.Origin) {
		for _, described := range resp.Groups {
			switch g := r.group(from.Broker, described.GroupID); {
			case g == nil:
			case described.ErrorCode != 0:
				c.ReportCode(lag.GroupResource(g.Name), lag.APIDescribeShareGroupOffsets, described.ErrorCode)
			default:
				g.Shares = lag.Known(r.sharesOf(c, topo, described))
			}
		}
	})
}

func (r *Result) sharesOf(c broker.Caller, topo *topology.Topology, g kmsg.DescribeShareGroupOffsetsResponseGroup) []lag.TopicShares {
	topics := make([]lag.TopicShares, 0, len(g.Topics))
	for _, described := range g.Topics {
		name, accepted := topo.Intern(described.Topic)
		if !accepted {
			continue
		}
		t := lag.TopicShares{Topic: name}
		for _, p := range described.Partitions {
			switch {
			case !r.inScope(g.GroupID, name, p.Partition):
			case p.ErrorCode != 0:
				c.Report(partitionError(g.GroupID, name, lag.APIDescribeShareGroupOffsets, p.ErrorCode))
			default:
				t.Partitions = append(t.Partitions, lag.SharePartition{Partition: p.Partition, Start: kafka.NonNegative[lag.Offset](p.StartOffset), Lag: kafka.NonNegative[lag.Count](p.Lag)})
			}
		}
		slices.SortFunc(t.Partitions, func(a, b lag.SharePartition) int { return cmp.Compare(a.Partition, b.Partition) })
		topics = append(topics, t)
	}
	slices.SortFunc(topics, func(a, b lag.TopicShares) int { return strings.Compare(a.Topic, b.Topic) })
	return topics
}
