package txn

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// MaxLookups limits the partitions in one DescribeProducers request, and the partitions per
// leader whose known holder one sweep describes again.
const MaxLookups = 1000

// stall is the state of a partition whose LSO is below its HWM.
type stall struct {
	lag.Stall
	topic     lag.TopicID
	kept      int               // the last update in which it was stalled or unread
	lookedUp  bool              // since its LSO last moved
	rows      lag.OptionalInt[int] // producers in the last DescribeProducers response
	described int               // the round of that response

	// holder is the producer whose transaction starts at heldAt, or nil. A leader never changes
	// the record at an offset, so the holder stays the same while heldAt does. Only its
	// coordinator needs to be asked again.
	holder []lag.Producer
	heldAt position
}

// position is an LSO in the log of one leader.
type position struct {
	term lag.Term
	lso  lag.Offset
}

func positionOf(p *lag.Partition) position {
	lso, _, _, _ := p.Pinned()
	return position{topology.TermOf(p), lso}
}

// A target is a partition to look up.
type target struct {
	index int
	stall *stall
}

func byIndex(a, b target) int { return a.index - b.index }

// stalls tracks the stalled partitions across sweeps.
type stalls struct {
	byPartition map[topology.Key]*stall
	leadersSeen map[lag.BrokerID]bool
	updates     int
}

// update returns the partitions to look up, by leader and in index order: those whose LSO has
// not moved for the given time, those that atOnce selects, and on a leader's first response all
// with LSO < HWM. A partition stays selected until its LSO moves,
// so that its verdict does not come and go.
func (s *stalls) update(topo *topology.Topology, after time.Duration, atOnce func(topic string, partition int32) bool) map[int32][]target {
	s.updates++
	seen, targets := maps.Clone(s.leadersSeen), make(map[int32][]target)
	for i, topic := range topo.All() {
		p := &topo.Partitions[i]
		key := topology.Key{Topic: topic.Name, Partition: p.Number}
		lso, logStart, below, read := p.Pinned()
		if read {
			s.leadersSeen[p.Leader] = true
		} else if state := s.byPartition[key]; state != nil {
			state.kept = s.updates
		}
		if !below {
			continue
		}
		state := s.byPartition[key]
		if state == nil || state.topic != topic.ID {
			state = &stall{topic: topic.ID}
			s.byPartition[key] = state
		}
		state.kept = s.updates
		at := p.LastStable.Within.Answered
		if state.Observe(lso, logStart, true, at) {
			state.lookedUp = false
		}
		if state.heldAt != positionOf(p) {
			state.holder = nil
		}
		if state.Lasted(at) >= after || state.lookedUp || !seen[p.Leader] || atOnce(topic.Name, p.Number) {
			state.lookedUp = true
			targets[int32(p.Leader)] = append(targets[int32(p.Leader)], target{i, state})
		}
	}
	maps.DeleteFunc(s.byPartition, func(_ topology.Key, state *stall) bool { return state.kept != s.updates })
	return targets
}

// plan gives each of a leader's targets a Lookup, and returns those that need DescribeProducers:
// all without a known holder, and then up to MaxLookups in trouble. Each part starts with the
// partitions that have waited longest, so that a lack of time never skips the same ones.
func plan(topo *topology.Topology, targets []target, inTrouble func(topic string, partition int32) bool) []target {
	var unknown, again []target
	for _, t := range targets {
		lookup := &lag.Lookup{ProducersFailed: lag.ReasonBudget, LastStableFailed: lag.ReasonBudget}
		topo.Partitions[t.index].Lookup = lookup
		if t.stall.holder == nil {
			unknown = append(unknown, t)
			continue
		}
		lookup.Producers, lookup.ProducersFailed, lookup.Remembered = t.stall.holder, lag.ReasonNone, true
		if key := topo.KeyAt(t.index); inTrouble(key.Topic, key.Partition) {
			again = append(again, t)
		}
	}
	longestWait := func(a, b target) int { return cmp.Compare(a.stall.described, b.stall.described) }
	slices.SortStableFunc(unknown, longestWait)
	slices.SortStableFunc(again, longestWait)
	return append(unknown, again[:min(len(again), MaxLookups)]...)
}
