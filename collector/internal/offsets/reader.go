// Package offsets reads the log start offset, high watermark (HWM), last stable
// offset (LSO) and log end offset of partitions from their leaders, in that order.
package offsets

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Options configures a Reader.
type Options struct {
	// LogEnd enables the log end offset.
	LogEnd bool
	// OnReadGap is called with the time between a leader's HWM and LSO responses.
	OnReadGap func(time.Duration)
}

// A Reader keeps the prepared requests between sweeps.
type Reader struct {
	options Options
	planned *topology.Topology // the topology that plan is valid for; nil for none
	plan    plan
	last    *topology.Topology // of the last pass; nil for none
	// noLogEnd holds the brokers that ignore the debugging replica ID. Redpanda does, and any other
	// such broker is detected at its first open transaction.
	noLogEnd map[int32]bool
	// identified holds the round in which a broker is due for an identity check.
	identified map[int32]int
}

// NewReader returns a reader.
func NewReader(options Options) *Reader {
	return &Reader{options: options, noLogEnd: make(map[int32]bool), identified: make(map[int32]int)}
}

// A Pass reads the offsets of one sweep into the partitions of its topology.
type Pass struct {
	reader   *Reader
	caller   broker.Caller
	topo     *topology.Topology
	selected topology.Selection
	plan     plan
	codes    []int16 // the first error code of each partition
}

// ReadStarts reads the log start offsets of the selected partitions. Pass.ReadEnds
// reads the others, so that committed offsets can be read in between.
func (r *Reader) ReadStarts(ctx context.Context, round *broker.Round, topo *topology.Topology, selected topology.Selection) *Pass {
	if selected != nil || r.planned == nil || !topo.SameLeaders(r.planned) {
		r.plan = newPlan(topo, selected)
	}
	r.planned = nil
	if selected == nil {
		r.planned = topo
	}
	p := &Pass{
		reader: r, caller: round.Caller(broker.Required, broker.Offsets),
		topo: topo, selected: selected, plan: r.plan, codes: make([]int16, len(topo.Partitions)),
	}
	round.SetLeaders(broker.IDs(p.plan))
	p.read(ctx, p.caller.Half(), p.plan, func(int32) []lag.API { return []lag.API{lag.APILogStart} })
	p.recallStarts(r.last)
	r.last = topo
	return p
}

// ends returns the offsets after the log start that a leader can provide.
func (p *Pass) ends(leader int32) []lag.API {
	if !p.reader.options.LogEnd || p.reader.noLogEnd[leader] {
		return []lag.API{lag.APIHighWatermark, lag.APILastStable}
	}
	return []lag.API{lag.APIHighWatermark, lag.APILastStable, lag.APILogEnd}
}

// read runs a plan. The leaders write to disjoint partitions, so they need no lock.
func (p *Pass) read(ctx context.Context, c broker.Caller, plan plan, offsets func(leader int32) []lag.API) {
	broker.Each(c.Round, broker.IDs(plan), func(leader int32) lag.MissKind {
		for i, b := range plan[leader] {
			if failure := p.readBatch(ctx, c.Budgeted(i == 0), leader, b, offsets(leader)); failure != "" {
				return failure
			}
		}
		return ""
	})
}

// readBatch sends each request after the response to the previous one, because a
// Client need not keep concurrent requests in order.
func (p *Pass) readBatch(ctx context.Context, c broker.Caller, leader int32, b batch, offsets []lag.API) lag.MissKind {
	var previous, last *lag.Window
	for _, offset := range offsets {
		previous, last = last, nil
		failure := broker.Send(ctx, c.As(offset), leader, b.request(offset), func(resp *kmsg.ListOffsetsResponse, from broker.Origin) {
			last = from.Window
			p.apply(offset, resp, from)
		})
		if failure != "" && failure != lag.MissAPIMissing {
			return failure
		}
		if offset == lag.APILastStable && previous != nil && last != nil {
			p.reader.options.OnReadGap(last.Answered.Sub(previous.Answered))
		}
	}
	return ""
}

func (p *Pass) apply(offset lag.API, resp *kmsg.ListOffsetsResponse, from broker.Origin) {
	for _, t := range resp.Topics {
		if topic := p.topo.Topic(t.Topic); topic != nil {
			p.applyTopic(offset, topic, t.Partitions, from)
		}
	}
}

func (p *Pass) applyTopic(offset lag.API, topic *topology.Topic, results []kmsg.ListOffsetsResponseTopicPartition, from broker.Origin) {
	for _, result := range results {
		switch i, exists := p.topo.IndexIn(topic, result.Partition); {
		case !exists || int32(p.topo.Partitions[i].Leader) != from.Broker:
		case result.ErrorCode == 0:
			*field(&p.topo.Partitions[i], offset) = lag.Reading{Offset: lag.Offset(result.Offset), Within: from.Window}
		case p.codes[i] != 0:
		case offset == lag.APILogEnd && !mayHaveMoved(result.ErrorCode): // the other offsets stay valid
			p.caller.ReportCode(lag.BrokerResource(from.Broker), offset, result.ErrorCode)
		default:
			p.codes[i] = result.ErrorCode
		}
	}
}

// mayHaveMoved reports whether newer metadata could resolve an error.
func mayHaveMoved(code int16) bool {
	kind := kafka.KindOfCode(code)
	return kind == lag.MissLeaderChanged || kind == lag.MissTopicGone || kind == lag.MissOffsetNotAvailable
}
