package offsets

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

// identityRounds is how many sweeps pass between identity checks of a coordinator
// that leads no monitored partition.
const identityRounds = 32

// A leadership is a partition that identifies its leader: no other broker returns its
// offsets for this leader epoch.
type leadership struct {
	lag.TopicPartition
	epoch lag.LeaderEpoch
}

// rejectImpostors finds brokers whose address leads to another broker of the cluster,
// as behind one port-forward or load balancer. No response names its sender, and the
// wrong broker answers ListGroups and ListTransactions without an error, so groups and
// transactions would be missing silently.
//
// The check needs a visible partition that the broker leads. With the Describe ACL on __consumer_offsets, nearly
// every broker has one. It does not run in a sweep that reads no offsets.
func (p *Pass) rejectImpostors(ctx context.Context) {
	suspects := p.unidentified()
	if len(suspects) == 0 {
		return
	}
	leaderships := p.leaderships()
	reached := broker.Each(p.caller.Round, suspects, func(id int32) int32 { return p.identify(ctx, id, leaderships) })
	for n, id := range suspects {
		if reached[n] == id {
			p.reader.identified[id] = p.caller.Number + identityRounds
			continue
		}
		delete(p.reader.identified, id)
		if reached[n] < 0 {
			continue
		}
		p.caller.Reject(id, reached[n])
		for i := range p.topo.Partitions {
			if q := &p.topo.Partitions[i]; int32(q.Leader) == id {
				q.LogStart, q.LogEnd, p.codes[i] = lag.Reading{}, lag.Reading{}, 0
			}
		}
	}
}

// unidentified returns the brokers that served none of their partitions, and either
// refused one or are coordinators that this sweep has read and that are due for a check.
func (p *Pass) unidentified() (ids []int32) {
	served, doubtful := make(map[lag.BrokerID]bool), make(map[lag.BrokerID]bool)
	for i := range p.topo.Partitions {
		if q := &p.topo.Partitions[i]; q.HighWatermark.OK() {
			served[q.Leader] = true
		} else if p.codes[i] == kerr.NotLeaderForPartition.Code {
			doubtful[q.Leader] = true
		}
	}
	for _, coordinators := range []topology.Coordinators{p.topo.ConsumerOffsets, p.topo.TransactionState} {
		for _, term := range coordinators {
			if id := int32(term.Leader); p.plan[id] == nil && p.caller.Responded(id) && p.caller.Number >= p.reader.identified[id] {
				doubtful[term.Leader] = true
			}
		}
	}
	for _, id := range p.caller.Brokers() {
		if b := lag.BrokerID(id); doubtful[b] && !served[b] && p.caller.Usable(id) && len(p.caller.Brokers()) > 1 {
			ids = append(ids, id)
		}
	}
	return ids
}

// leaderships returns one partition for each broker that leads a visible one.
func (p *Pass) leaderships() map[int32]leadership {
	found := make(map[int32]leadership)
	add := func(topic string, partition int32, term lag.Term) {
		if term.Leader != lag.NoBroker && term.Epoch >= 0 {
			found[int32(term.Leader)] = leadership{lag.TopicPartition{Topic: topic, Partition: partition}, term.Epoch}
		}
	}
	for i, topic := range p.topo.All() {
		add(topic.Name, p.topo.Partitions[i].Number, topology.TermOf(&p.topo.Partitions[i]))
	}
	for i, term := range p.topo.TransactionState {
		add(kafka.TransactionStateTopic, int32(i), term)
	}
	for i, term := range p.topo.ConsumerOffsets {
		add(kafka.ConsumerOffsetsTopic, int32(i), term)
	}
	return found
}

// overBudgetEvery is how many rounds apart a broker is identified although the request budget is
// used up. A wrong address lasts, and so can whatever takes the budget.
const overBudgetEvery = 8

// identify requests one partition of every broker from the address of broker id. It
// returns the broker whose partition was served, or -1. Some services serve every
// partition on every node, so the broker's own partition takes precedence.
func (p *Pass) identify(ctx context.Context, id int32, leaderships map[int32]leadership) int32 {
	var query kafka.OffsetQuery
	leaders := make(map[lag.TopicPartition]int32)
	byTopic := broker.IDs(leaderships) // a request must not repeat a topic
	slices.SortStableFunc(byTopic, func(a, b int32) int { return strings.Compare(leaderships[a].Topic, leaderships[b].Topic) })
	for _, leader := range byTopic {
		l := leaderships[leader]
		query, leaders[l.TopicPartition] = query.With(l.Topic, l.Partition, l.epoch, kafka.TimestampLatest), leader
	}
	if len(query) == 0 || p.caller.Budget() <= 0 && p.caller.Number%overBudgetEvery != 0 {
		return -1
	}
	own, other := false, int32(-1)
	broker.Send(ctx, p.caller.Budgeted(true), id, query.Request(kafka.ReplicaConsumer, 0), func(resp *kmsg.ListOffsetsResponse, _ broker.Origin) {
		for topic, result := range kafka.Offsets(resp) {
			if leader, requested := leaders[lag.TopicPartition{Topic: topic, Partition: result.Partition}]; requested && result.ErrorCode == 0 {
				own, other = own || leader == id, leader
			}
		}
	})
	if own {
		return id
	}
	return other
}
