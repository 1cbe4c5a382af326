package txn

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxFinished limits the producers of a partition that are candidates for an
// unreplicated transaction marker, to those that finished last.
const maxFinished = 1000

// leaders is the part of a lookup that goes to partition leaders.
type leaders struct {
	caller  broker.Caller
	topo    *topology.Topology
	targets map[int32][]target // by leader, in index order
}

// target returns the selected partition that a leader's result refers to, or nil.
func (l leaders) target(leader int32, topic string, number int32) (*lag.Partition, *stalled) {
	index, ok := l.topo.Index(topic, number)
	i, found := slices.BinarySearchFunc(l.targets[leader], index, func(t target, index int) int { return t.index - index })
	if !ok || !found {
		return nil, nil
	}
	return &l.topo.Partitions[index], l.targets[leader][i].stall
}

// describeProducers sets the producers of the partitions that plan selects.
//
// A response can be of any size. The first pass includes only a few partitions whose
// number of producers is unknown; the second assumes that the rest are similar.
func (l leaders) describeProducers(ctx context.Context, inTrouble func(topic string, partition int32) bool) {
	remaining := make(map[int32][]target)
	for leader, targets := range l.targets {
		remaining[leader] = plan(l.topo, targets, inTrouble)
	}
	caller := l.caller.Half() // the coordinators come next
	for _, maxUnknown := range []int{kafka.FirstProducerBatch, math.MaxInt} {
		requests := make(broker.Requests)
		for leader, targets := range remaining {
			requests[leader], remaining[leader] = l.producerRequests(leader, targets, maxUnknown)
		}
		failures := sendAll(ctx, caller, requests, func(resp *kmsg.DescribeProducersResponse, from broker.Origin) {
			for _, t := range resp.Topics {
				for _, result := range t.Partitions {
					l.applyProducers(from.Broker, t.Topic, result)
				}
			}
		})
		for leader, kind := range failures {
			for _, t := range l.targets[leader] {
				if lookup := l.topo.Partitions[t.index].Lookup; lookup.ProducersFailed == lag.ReasonBudget {
					lookup.ProducersFailed = leaderReason(kind)
				}
			}
		}
	}
}

// producerRequests divides targets into requests of a bounded size. It defers those beyond
// maxUnknown whose number of producers is unknown.
func (l leaders) producerRequests(leader int32, targets []target, maxUnknown int) (requests []kmsg.Request, deferred []target) {
	largest := 0
	for _, t := range l.targets[leader] {
		largest = max(largest, t.stall.rows.OrZero())
	}
	var batches [][]target
	total := 0
	for _, t := range targets {
		rows, known := t.stall.rows.Get()
		if !known && maxUnknown == 0 {
			deferred = append(deferred, t)
			continue
		}
		if !known {
			rows = largest
			maxUnknown--
		}
		total += 1 + rows
		if len(batches) == 0 || total > kafka.MaxProducers || len(batches[len(batches)-1]) == MaxLookups {
			batches, total = append(batches, nil), 1+rows
		}
		batches[len(batches)-1] = append(batches[len(batches)-1], t)
	}
	for _, batch := range batches {
		slices.SortFunc(batch, byIndex) // a request names each topic once
		req := kmsg.NewPtrDescribeProducersRequest()
		for _, t := range batch {
			key := l.topo.KeyAt(t.index)
			kafka.AddProducerPartition(req, key.Topic, key.Partition)
		}
		requests = append(requests, req)
	}
	return requests, deferred
}

func (l leaders) applyProducers(leader int32, topic string, result kmsg.DescribeProducersResponseTopicPartition) {
	p, stall := l.target(leader, topic, result.Partition)
	if p == nil {
		return
	}
	stall.described, stall.holder = l.caller.Number, nil
	p.Lookup.Producers, p.Lookup.Remembered = nil, false
	if l.caller.Withheld(lag.TopicResource(topic), lag.APIDescribeProducers, result.ErrorCode) {
		p.Lookup.ProducersFailed = lag.ReasonReadWithheld
		return
	}
	if result.ErrorCode != 0 {
		p.Lookup.ProducersFailed = leaderReason(l.caller.ReportCode(lag.TopicResource(topic), lag.APIDescribeProducers, result.ErrorCode))
		return
	}
	stall.rows = lag.KnownInt(len(result.ActiveProducers))
	p.Lookup.ProducersFailed, p.Lookup.Producers = lag.ReasonNone, producersOf(result.ActiveProducers, true)
	// Redpanda truncates start offsets to 32 bits and omits those below the local log.
	p.Lookup.StartsUnreliable = l.topo.IsRedpanda()
	if _, held := p.WantedProducers(); !held {
		p.Lookup.Producers = append(p.Lookup.Producers, producersOf(result.ActiveProducers, false)...)
		return
	}
	// Several transactions can start below the log start offset. The LSO then stays when the first one ends.
	at := positionOf(p)
	holders := slices.DeleteFunc(slices.Clone(p.Lookup.Producers), func(q lag.Producer) bool { return q.Start.OrZero() > at.lso })
	if len(holders) == 1 {
		stall.holder, stall.heldAt = []lag.Producer{holders[0]}, at
	}
}

// wantedProducers returns the producers to find transactions for. The value is true for a
// blocker, and false for a producer whose marker may be unreplicated.
func (l leaders) wantedProducers() map[lag.ProducerID]bool {
	wanted := make(map[lag.ProducerID]bool)
	for _, targets := range l.targets {
		for _, t := range targets {
			ids, blocker := l.topo.Partitions[t.index].WantedProducers()
			for _, id := range ids {
				wanted[id] = wanted[id] || blocker
			}
		}
	}
	return wanted
}

// refused reports whether a leader has refused to describe the producers of a target.
func (l leaders) refused() bool {
	for _, targets := range l.targets {
		if slices.ContainsFunc(targets, func(t target) bool { return l.topo.Partitions[t.index].Lookup.ProducersRefused() }) {
			return true
		}
	}
	return false
}

// producersOf returns the producers with or without an open transaction, by ID.
func producersOf(rows []kmsg.DescribeProducersResponseTopicPartitionActiveProducer, open bool) []lag.Producer {
	var producers []lag.Producer
	for _, row := range rows {
		if start := kafka.NonNegative[lag.Offset](row.CurrentTxnStartOffset); start.IsKnown() == open {
			producers = append(producers, lag.Producer{
				ID: lag.ProducerID(row.ProducerID), Epoch: lag.ProducerEpoch(row.ProducerEpoch), Start: start,
				CoordinatorEpoch: lag.CoordinatorEpoch(row.CoordinatorEpoch), LastTimestamp: kafka.Time(row.LastTimestamp),
			})
		}
	}
	if !open && len(producers) > maxFinished {
		slices.SortFunc(producers, func(a, b lag.Producer) int { return b.LastTimestamp.Compare(a.LastTimestamp) })
		producers = producers[:maxFinished]
	}
	slices.SortFunc(producers, func(a, b lag.Producer) int { return cmp.Compare(a.ID, b.ID) })
	return producers
}

// readAgain reads the LSOs once more. If coverage is not nil, the same requests check
// the leader epochs of __transaction_state for it.
func (l leaders) readAgain(ctx context.Context, coverage *coverage) {
	queries := make(map[int32]kafka.OffsetQuery)
	for leader, targets := range l.targets {
		for _, t := range targets {
			p := &l.topo.Partitions[t.index]
			queries[leader] = queries[leader].With(l.topo.TopicAt(t.index).Name, p.Number, p.LeaderEpoch, kafka.TimestampLatest)
		}
	}
	if coverage != nil && coverage.complete() {
		for n, term := range l.topo.TransactionState {
			leader := int32(term.Leader)
			if p, _ := l.target(leader, kafka.TransactionStateTopic, int32(n)); p == nil {
				queries[leader] = queries[leader].With(kafka.TransactionStateTopic, int32(n), term.Epoch, kafka.TimestampLatest)
			}
		}
	}
	requests := broker.ListOffsets(queries, kafka.ReplicaConsumer, kafka.ReadCommitted)
	failures := sendAll(ctx, l.caller.As(lag.APILastStableAgain), requests, func(resp *kmsg.ListOffsetsResponse, from broker.Origin) {
		for topic, result := range kafka.Offsets(resp) {
			if coverage != nil && topic == kafka.TransactionStateTopic {
				coverage.applyEpochCheck(from.Broker, result)
			}
			switch p, _ := l.target(from.Broker, topic, result.Partition); {
			case p == nil:
			case result.ErrorCode != 0:
				p.Lookup.LastStableFailed = leaderReason(l.caller.ReportCode(lag.TopicResource(topic), lag.APILastStableAgain, result.ErrorCode))
			default:
				p.Lookup.LastStableFailed, p.Lookup.LastStable = lag.ReasonNone, lag.Reading{Offset: lag.Offset(result.Offset), Within: from.Window}
			}
		}
	})
	for leader, kind := range failures {
		for _, t := range l.targets[leader] {
			l.topo.Partitions[t.index].Lookup.LastStableFailed = leaderReason(kind)
		}
		if coverage != nil {
			coverage.silent[leader] = coordinatorReason(kind)
		}
	}
}
