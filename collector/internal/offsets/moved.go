package offsets

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// retryCost is the least that a retry takes: Metadata and three offsets.
const retryCost = 4

// retryMoved reads partitions again whose leader changed or failed during the sweep,
// as far as the budget allows. Committed offsets stay valid: they were read earlier.
func (p *Pass) retryMoved(ctx context.Context, refresh func() *topology.Topology) {
	failed := slices.DeleteFunc(broker.IDs(p.plan), func(id int32) bool { return !p.caller.NewlyDown(id) })
	moved := make(topology.Selection)
	for i, code := range p.codes {
		if p.selected.Has(i) && (code != 0 && mayHaveMoved(code) || slices.Contains(failed, int32(p.topo.Partitions[i].Leader))) {
			moved[i] = true
		}
	}
	if len(moved) == 0 || p.caller.Budget() < retryCost {
		return
	}
	newer := refresh()
	if newer == nil {
		return
	}
	maps.DeleteFunc(moved, func(i int, _ bool) bool { return !p.updateLeader(i, newer) })
	p.reader.planned = nil

	retry, offsets := p.affordable(moved)
	for i := range moved {
		if q := &p.topo.Partitions[i]; retry[int32(q.Leader)] != nil {
			q.HighWatermark, q.LastStable, q.LogEnd, p.codes[i] = lag.Reading{}, lag.Reading{}, lag.Reading{}, 0
		}
	}
	p.read(ctx, p.caller, retry, func(leader int32) []lag.API { return offsets[leader] })
}

// updateLeader copies a partition's leader from a newer topology. It reports whether
// a retry can succeed: the leader is new, or was not ready before.
func (p *Pass) updateLeader(i int, newer *topology.Topology) bool {
	topic, q := p.topo.TopicAt(i), &p.topo.Partitions[i]
	j, ok := newer.Index(topic.Name, q.Number)
	if !ok || newer.TopicAt(j).ID != topic.ID {
		return false
	}
	n := &newer.Partitions[j]
	notReady := p.codes[i] == kerr.OffsetNotAvailable.Code || p.codes[i] == kerr.UnknownLeaderEpoch.Code
	if !p.caller.Usable(int32(n.Leader)) || topology.TermOf(n) == topology.TermOf(q) && !notReady {
		return false
	}
	q.Leader, q.LeaderEpoch, q.Replicas, q.InSync = n.Leader, n.LeaderEpoch, n.Replicas, n.InSync
	return true
}

// affordable plans the retry for as many leaders as the budget covers, those with
// the most partitions first. It also returns the offsets to read from each.
func (p *Pass) affordable(moved topology.Selection) (plan, map[int32][]lag.API) {
	retry, offsets := newPlan(p.topo, moved), make(map[int32][]lag.API)
	for i := range moved {
		if q := &p.topo.Partitions[i]; !q.LogStart.OK() {
			offsets[int32(q.Leader)] = []lag.API{lag.APILogStart}
		}
	}
	leaders := broker.IDs(retry)
	slices.SortStableFunc(leaders, func(a, b int32) int { return retry[b][0].size - retry[a][0].size })
	budget := p.caller.Budget()
	for _, id := range leaders {
		offsets[id] = append(offsets[id], p.ends(id)...)
		if len(offsets[id]) > budget {
			delete(retry, id)
		} else {
			budget -= len(offsets[id])
		}
	}
	return retry, offsets
}
