package audit

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxProbed limits the partitions per leader whose producers are described.
const maxProbed = 1000

// fragile is a partition that can lose acknowledged records.
type fragile struct {
	topic string
	*lag.AuditedPartition
}

// readProducers checks whether transactions write to fragile partitions, taking the
// first partition of every topic first. epochs reports whether the brokers return
// coordinator epochs, which identify a transactional producer between transactions.
func readProducers(ctx context.Context, c broker.Caller, topics []lag.AuditedTopic, epochs bool) {
	byLeader := make(map[int32][]fragile)
	for _, t := range topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			switch isFragile, _ := t.Fragile(p); {
			case !isFragile || t.Internal:
			case p.Leader == lag.NoBroker:
				p.Gap = lag.GapNoLeader
			default:
				p.Gap = lag.GapBudget
				byLeader[int32(p.Leader)] = append(byLeader[int32(p.Leader)], fragile{t.Name, p})
			}
		}
	}
	broker.Each(c.Round, broker.IDs(byLeader), func(leader int32) int {
		all := byLeader[leader]
		slices.SortStableFunc(all, func(a, b fragile) int { return cmp.Compare(a.Number, b.Number) })
		first := min(len(all), kafka.FirstProducerBatch)
		rows := describeProducers(ctx, c, leader, all[:first], epochs)
		if end := min(len(all), maxProbed, first+kafka.MaxProducers*first/max(rows, 1)); end > first {
			rows += describeProducers(ctx, c, leader, all[first:end], epochs)
		}
		return rows
	})
}

// describeProducers checks some partitions and returns their number of producers.
func describeProducers(ctx context.Context, c broker.Caller, leader int32, partitions []fragile, epochs bool) (rows int) {
	slices.SortStableFunc(partitions, func(a, b fragile) int { return strings.Compare(a.topic, b.topic) })
	req, unread := kmsg.NewPtrDescribeProducersRequest(), make(map[lag.TopicPartition]*lag.AuditedPartition)
	for _, p := range partitions {
		kafka.AddProducerPartition(req, p.topic, p.Number)
		unread[lag.TopicPartition{Topic: p.topic, Partition: p.Number}] = p.AuditedPartition
	}
	failure := broker.Send(ctx, c, leader, req, func(resp *kmsg.DescribeProducersResponse, _ broker.Origin) {
		for _, t := range resp.Topics {
			for _, result := range t.Partitions {
				key := lag.TopicPartition{Topic: t.Topic, Partition: result.Partition}
				// Redpanda returns no coordinator epoch, so its idle transactional producers are missed.
				transactional := slices.ContainsFunc(result.ActiveProducers, func(p kmsg.DescribeProducersResponseTopicPartitionActiveProducer) bool {
					return p.CurrentTxnStartOffset >= 0 || p.CoordinatorEpoch >= 0
				})
				switch p := unread[key]; {
				case p == nil:
				case result.ErrorCode != 0:
					p.Gap = gapOf(c.ReportCode(lag.TopicResource(t.Topic), lag.APIDescribeProducers, result.ErrorCode), lag.GapNoReadOnTopic)
				case !transactional && !epochs && len(result.ActiveProducers) > 0:
					p.Gap = lag.GapAPIMissing
				default:
					p.Gap, p.Transactional = "", lag.Known(transactional)
				}
				delete(unread, key)
				rows += len(result.ActiveProducers)
			}
		}
	})
	for _, p := range unread {
		p.Gap = gapOf(failure, lag.GapNoReadOnTopic)
	}
	return rows
}
