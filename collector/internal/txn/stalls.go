package txn

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/stall"
)

// MaxLookups limits the partitions in one DescribeProducers request, and the partitions per
// leader whose known holder one sweep describes again.
const MaxLookups = 1000

// stalled is the state of a partition. It is empty unless the LSO was below the HWM when it was last read.
type stalled struct {
	stall.Timer
	partition int32
	lookedUp  bool                 // since its LSO last moved
	rows      lag.OptionalInt[int] // producers in the last DescribeProducers response
	described int                  // the round of that response

	// holder is the only producer whose transaction starts at or below heldAt, or nil. A leader never
	// changes the record at an offset, so the holder stays the same while heldAt does. Only its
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
	stall *stalled
}

func byIndex(a, b target) int { return a.index - b.index }

// stalls tracks the stalled partitions across sweeps.
type stalls struct {
	// byTopic has the topics with a stall, each with the states of its partitions, in order. In a busy cluster
	// most partitions have an open transaction, and a map of them would cost much more.
	byTopic     map[topicKey][]stalled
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
// so that its verdict does not come and go. One with a known holder stays selected while its slow leader has no
// time for its offsets.
func (s *stalls) update(topo *topology.Topology, after time.Duration, atOnce func(topic string, partition int32) bool, slow func(leader int32) bool) map[int32][]target {
	seen, targets := maps.Clone(s.leadersSeen), make(map[int32][]target)
	before := s.byTopic
	s.byTopic = make(map[topicKey][]stalled, len(before))
	for _, topic := range topo.Topics {
		key, partitions := topicKey{topic.Name, topic.ID}, topo.Partitions[topic.First:topic.End]
		below, unread := s.survey(partitions)
		if !below && (!unread || before[key] == nil) {
			continue
		}
		states := align(before[key], partitions)
		s.byTopic[key] = states
		for i := range partitions {
			p, state := &partitions[i], &states[i]
			var selected bool
			if state.observe(p) {
				selected = state.lookedUp || state.Lasted(p.LastStable.Within.Answered) >= after || !seen[p.Leader] || atOnce(topic.Name, p.Number)
			} else {
				selected = state.unread(p) && slow(int32(p.Leader))
			}
			if selected {
				state.lookedUp = true
				targets[int32(p.Leader)] = append(targets[int32(p.Leader)], target{topic.First + i, state})
			}
		}
	}
	return targets
}

// survey reports whether some of a topic's partitions have their LSO below the HWM, and whether some were
// not read. It records the leaders of the others.
func (s *stalls) survey(partitions []lag.Partition) (anyBelow, anyUnread bool) {
	for i := range partitions {
		_, _, below, read := partitions[i].Pinned()
		anyBelow, anyUnread = anyBelow || below, anyUnread || !read
		if read {
			s.leadersSeen[partitions[i].Leader] = true
		}
	}
	return anyBelow, anyUnread
}

// align returns one state for each partition, and keeps the existing ones.
func align(states []stalled, partitions []lag.Partition) []stalled {
	if slices.EqualFunc(states, partitions, func(s stalled, p lag.Partition) bool { return s.partition == p.Number }) {
		return states
	}
	aligned := make([]stalled, len(partitions))
	for i := range partitions {
		aligned[i].partition = partitions[i].Number
		if j, found := slices.BinarySearchFunc(states, partitions[i].Number, func(s stalled, n int32) int { return cmp.Compare(s.partition, n) }); found {
			aligned[i] = states[j]
		}
	}
	return aligned
}

// observe applies a sweep, and reports whether it found the LSO below the HWM. A partition that was not
// read keeps its state.
func (s *stalled) observe(p *lag.Partition) bool {
	lso, logStart, below, read := p.Pinned()
	if !below {
		if read {
			*s = stalled{partition: p.Number}
		}
		return false
	}
	if s.Observe(lso, logStart, true, p.LastStable.Within.Answered) {
		s.lookedUp = false
	}
	if s.holder != nil && s.heldAt != positionOf(p) {
		s.holder = nil
	}
	return true
}

// unread reports whether the stall has a known holder, and its leader has not returned the offsets in this sweep.
func (s *stalled) unread(p *lag.Partition) bool {
	return s.holder != nil && !p.LastStable.OK() && s.heldAt.term == topology.TermOf(p)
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
		if t.stall.unread(&topo.Partitions[t.index]) {
			lookup.HeldAt = lag.KnownInt(t.stall.heldAt.lso)
		} else if key := topo.KeyAt(t.index); inTrouble(key.Topic, key.Partition) {
			again = append(again, t)
		}
	}
	longestWait := func(a, b target) int { return cmp.Compare(a.stall.described, b.stall.described) }
	slices.SortStableFunc(unknown, longestWait)
	slices.SortStableFunc(again, longestWait)
	return append(unknown, again[:min(len(again), MaxLookups)]...)
}
