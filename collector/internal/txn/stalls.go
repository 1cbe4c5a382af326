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
	partition int32
	lookedUp  bool                 // since its LSO last moved
	rows      lag.OptionalInt[int] // producers in the last DescribeProducers response
	described int                  // the round of that response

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
	// byTopic has the topics with a stall, each with the states of its partitions, in order. In a busy cluster
	// most partitions have an open transaction, and a map of them would cost much more.
	byTopic     map[topicKey][]stall
	leadersSeen map[lag.BrokerID]bool
}

// A topicKey differs for a re-created topic.
type topicKey struct {
	name string
	id   lag.TopicID
}

// update returns the partitions to look up, by leader and in index order: those whose LSO has
// not moved for the given time, those that atOnce selects, and on a leader's first response all
// with LSO < HWM. A partition stays selected until its LSO moves,
// so that its verdict does not come and go.
func (s *stalls) update(topo *topology.Topology, after time.Duration, atOnce func(topic string, partition int32) bool) map[int32][]target {
	seen, targets := maps.Clone(s.leadersSeen), make(map[int32][]target)
	before := s.byTopic
	s.byTopic = make(map[topicKey][]stall, len(before))
	for _, topic := range topo.Topics {
		key, partitions := topicKey{topic.Name, topic.ID}, topo.Partitions[topic.First:topic.End]
		states := s.observe(before[key], partitions)
		if states == nil {
			continue
		}
		s.byTopic[key] = states
		for i := range partitions {
			p := &partitions[i]
			if _, _, below, _ := p.Pinned(); !below {
				continue
			}
			state := &states[i]
			if state.lookedUp || state.Lasted(p.LastStable.Within.Answered) >= after || !seen[p.Leader] || atOnce(topic.Name, p.Number) {
				state.lookedUp = true
				targets[int32(p.Leader)] = append(targets[int32(p.Leader)], target{topic.First + i, state})
			}
		}
	}
	return targets
}

// observe applies the partitions of one topic to their states. It returns nil if none can be stalled.
// A partition that was not read keeps its state.
func (s *stalls) observe(states []stall, partitions []lag.Partition) []stall {
	mayBeStalled := false
	for i := range partitions {
		p := &partitions[i]
		lso, logStart, below, read := p.Pinned()
		mayBeStalled = mayBeStalled || below || !read && states != nil
		if read && !s.leadersSeen[p.Leader] {
			s.leadersSeen[p.Leader] = true
		}
		if below && len(states) < len(partitions) {
			states = append(states, make([]stall, len(partitions)-len(states))...)
		}
		if !read || i >= len(states) {
			continue
		}
		state := &states[i]
		if !below || state.partition != p.Number {
			*state = stall{partition: p.Number}
		}
		if state.Observe(lso, logStart, below, p.LastStable.Within.Answered) {
			state.lookedUp = false
		}
		if state.heldAt != (position{topology.TermOf(p), lso}) {
			state.holder = nil
		}
	}
	if !mayBeStalled {
		return nil
	}
	return states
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
