package txn

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// MaxLookups limits the partitions per leader that one sweep looks up.
const MaxLookups = 1000

// stall is the state of a partition whose LSO is below its HWM.
type stall struct {
	lag.Stall
	topic    lag.TopicID
	lookedUp bool              // since its LSO last moved
	rows     lag.Optional[int] // producers in the last DescribeProducers response
}

// A target is a partition to look up.
type target struct {
	index  int
	stall  *stall
	lasted time.Duration
}

// stalls tracks the stalled partitions across sweeps.
type stalls struct {
	byPartition map[topology.Key]*stall
	leadersSeen map[lag.BrokerID]bool
}

// update returns the partitions to look up, by leader: those whose LSO has not moved
// for the given time, and on a leader's first response all with LSO < HWM. A partition
// stays selected until its LSO moves, so that its verdict does not come and go.
func (s *stalls) update(topo *topology.Topology, after time.Duration) map[int32][]target {
	previous, seen := s.byPartition, maps.Clone(s.leadersSeen)
	s.byPartition = make(map[topology.Key]*stall)
	targets := make(map[int32][]target)
	for i, topic := range topo.All() {
		p := &topo.Partitions[i]
		key := topology.Key{Topic: topic.Name, Partition: p.Number}
		lso, logStart, below, read := p.Pinned()
		if read {
			s.leadersSeen[p.Leader] = true
		} else if previous[key] != nil {
			s.byPartition[key] = previous[key]
		}
		if !below {
			continue
		}
		state := previous[key]
		if state == nil || state.topic != topic.ID {
			state = &stall{topic: topic.ID}
		}
		s.byPartition[key] = state
		at := p.LastStable.Within.Answered
		if state.Observe(lso, logStart, true, at) {
			state.lookedUp = false
		}
		if lasted := state.Lasted(at); lasted >= after || state.lookedUp || !seen[p.Leader] {
			targets[int32(p.Leader)] = append(targets[int32(p.Leader)], target{i, state, lasted})
		}
	}
	return targets
}

// limit keeps the MaxLookups longest stalls of a leader, in index order, and gives each
// a Lookup. The others get an unknown verdict once they have lasted the given time.
func limit(c broker.Caller, topo *topology.Topology, leader int32, targets []target, after time.Duration) []target {
	slices.SortStableFunc(targets, func(a, b target) int { return cmp.Compare(b.lasted, a.lasted) })
	for n, t := range targets {
		switch {
		case n < MaxLookups:
			t.stall.lookedUp = true
		case t.lasted < after:
			continue
		default:
			c.Report(lag.Miss{Kind: lag.MissDeadline, Resource: lag.BrokerResource(leader), API: lag.APIDescribeProducers, Detail: "too many stalled partitions to look up; narrow topics.include"})
		}
		topo.Partitions[t.index].Lookup = &lag.Lookup{ProducersFailed: lag.ReasonBudget, LastStableFailed: lag.ReasonBudget}
	}
	targets = targets[:min(len(targets), MaxLookups)]
	slices.SortFunc(targets, func(a, b target) int { return a.index - b.index })
	return targets
}
