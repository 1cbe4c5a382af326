package offsets

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// ReadEnds reads the HWM, LSO and log end offset. If leaders have changed, it calls
// refresh, which may return nil, and retries at the new ones. If no offset at all was
// read, it returns the reasons, one line per leader.
func (p *Pass) ReadEnds(ctx context.Context, refresh func() *topology.Topology) (reasons string) {
	noLogEnd := p.reader.noLogEnd
	// A broker that was down may have been upgraded.
	maps.DeleteFunc(noLogEnd, func(id int32, _ bool) bool { return !p.caller.Usable(id) })
	if p.topo.IsRedpanda() && p.reader.options.LogEnd {
		for leader := range p.plan {
			noLogEnd[leader] = true
		}
	}
	p.read(ctx, p.caller, p.plan, p.ends)
	p.retryMoved(ctx, refresh)
	p.rejectImpostors(ctx)
	p.dropFalseLogEnds()
	p.dropFailed()
	return p.whyNothing()
}

// dropFalseLogEnds detects brokers that ignore the replica ID. Their "log end offset"
// can be below the HWM read just before, which is impossible on Kafka.
func (p *Pass) dropFalseLogEnds() {
	partitions := p.topo.Partitions
	for i := range partitions {
		if q := &partitions[i]; q.LogEnd.OK() && q.HighWatermark.OK() && q.LogEnd.Offset < q.HighWatermark.Offset {
			p.reader.noLogEnd[int32(q.Leader)] = true
		}
	}
	for id := range p.reader.noLogEnd {
		p.caller.Report(lag.Miss{Kind: lag.MissAPIMissing, Resource: lag.BrokerResource(id), API: lag.APILogEnd, Detail: "log end offset: the broker ignores replica ID -2"})
		for i := range partitions {
			if int32(partitions[i].Leader) == id {
				partitions[i].LogEnd = lag.Reading{}
			}
		}
	}
}

// dropFailed counts the partitions with an error and drops their partial results.
func (p *Pass) dropFailed() {
	for i, topic := range p.topo.All() {
		switch q := &p.topo.Partitions[i]; {
		case !p.selected.Has(i):
		case q.Leader == lag.NoBroker:
			p.caller.Report(lag.Miss{Kind: lag.MissNoLeader, Resource: lag.TopicResource(topic.Name)})
		case p.codes[i] != 0:
			q.HighWatermark, q.LastStable = lag.Reading{}, lag.Reading{}
			if p.caller.ReportCode(lag.TopicResource(topic.Name), lag.APIListOffsets, p.codes[i]) != lag.MissOffsetNotAvailable {
				q.LogStart, q.LogEnd = lag.Reading{}, lag.Reading{}
			}
		}
	}
}

func (p *Pass) whyNothing() string {
	codes := make(map[int32]int16) // by leader
	for i := range p.topo.Partitions {
		switch q := &p.topo.Partitions[i]; {
		case q.HighWatermark.OK() || q.LastStable.OK() || q.LogEnd.OK():
			return ""
		case p.selected.Has(i) && q.Leader != lag.NoBroker:
			codes[int32(q.Leader)] = cmp.Or(codes[int32(q.Leader)], p.codes[i])
		}
	}
	var lines []string
	missed := p.caller.Errors.List()
	for _, id := range broker.IDs(codes) {
		leader, reason := lag.BrokerResource(id), "ListOffsets returned no offset"
		if codes[id] != 0 {
			reason = "ListOffsets: " + kafka.CodeName(codes[id])
		} else if i := slices.IndexFunc(missed, func(m lag.Miss) bool { return m.Resource == leader }); i >= 0 {
			reason = missed[i].Detail
		}
		lines = append(lines, leader.String()+": "+reason)
	}
	return strings.Join(lines, "\n")
}
