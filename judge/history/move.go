package history

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// A move is an advance of a committed offset while the group has no members. Kafka shows the same for an
// operator's reset, a Flink checkpoint, MirrorMaker's offset sync, and a job that runs between two sweeps. So a
// move is a skip only if the group is a service, whose members stay for as long as it reads.

// role is who commits a group's offsets on a topic.
type role uint8

const (
	roleUnknown role = iota
	// service: members that stay.
	service
	// noService: something that no sweep sees, or a tool that manages the offsets of a retired group.
	noService
)

const (
	// serviceRun is how long the members of an undeclared group must stay. It exceeds the run of a small job.
	serviceRun = 4 * time.Minute
	// mostResets is how often an operator may move one offset. Whatever moves it more often is a program.
	mostResets = 2
	// programPause is how long further moves are awaited if no member returns. It spans three of
	// MirrorMaker's default sync intervals.
	programPause = 3 * time.Minute
)

// membership is the present time with members or without, and the moves that are not settled.
type membership struct {
	role  role
	empty bool
	since time.Time // from when views have shown that without a gap
	seen  time.Time
	moves *moves // nil without any
}

// moves are those of one time without members.
type moves struct {
	of   map[int32]*move // by partition
	last time.Time
	// ofBacklog means that the group was stopped or behind before some move. Records that have just arrived may
	// have been read by a member that no sweep saw, as in a deployment.
	ofBacklog bool
}

// move is the range that one committed offset has passed and that is not reported yet.
type move struct {
	from, to lag.Offset
	count    int
}

// followMembers applies a view. It must precede the view's moves.
func (s *Subject) followMembers(view *lag.View) {
	m, g := &s.membership, s.GroupView
	if g.Members.IsKnown() || g.State != "" {
		if g.Empty() && !m.empty {
			m.moves = nil // the members that came after them did not stay
		}
		if g.Empty() != m.empty || view.Ended.Sub(m.seen) > cadence.LateAfter(0, sampledSweeps*view.Period) {
			m.since = view.Ended
		}
		m.empty, m.seen = g.Empty(), view.Ended
	}
	switch {
	case g.Duty == lag.DutyNone, g.Duty == lag.DutyReplaced, g.Type == lag.ShareGroup:
		m.role, m.moves = noService, nil
	case !m.empty && m.seen.Sub(m.since) >= s.leastRunOfService(view):
		m.role = service
	}
}

// leastRunOfService returns how long members must stay. A job's run is shorter than its pause.
func (s *Subject) leastRunOfService(view *lag.View) time.Duration {
	if !s.GroupView.Rhythm.Declared {
		return max(serviceRun, s.TopicView.Waits.WithoutMembers)
	}
	return max(sampledSweeps*view.Period, s.TopicView.Expectation.Usual)
}

// noteMove applies an advance that passed no lost records. It must precede reader.restart.
func (s *Subject) noteMove(view *lag.View, row *lag.GroupPartitionView, last lastKnown, logStart lag.Offset) {
	m, p := &s.membership, &s.readers[row.Partition]
	emptyThroughout := m.empty && m.seen.Equal(view.Ended) && !m.since.After(last.measured)
	if !emptyThroughout || m.role == noService {
		return
	}
	if m.moves == nil {
		m.moves = &moves{of: make(map[int32]*move)}
	}
	k := m.moves.of[row.Partition]
	if k == nil {
		k = &move{from: max(last.committed+lag.Offset(p.empty), logStart)}
		m.moves.of[row.Partition] = k
	}
	k.to = row.Committed.OrZero()
	k.count++
	m.moves.last = view.Ended
	m.moves.ofBacklog = m.moves.ofBacklog || p.pace != keepingUp
	if neverHadMembers := s.GroupView.ProtocolType == ""; neverHadMembers || k.count > mostResets {
		m.role, m.moves = noService, nil
	}
}

// noteRewind applies a committed offset that has decreased, which can undo a move.
func (s *Subject) noteRewind(row *lag.GroupPartitionView) {
	if m := s.membership.moves; m != nil && m.of[row.Partition] != nil {
		k := m.of[row.Partition]
		k.to = min(k.to, row.Committed.OrZero())
		k.from = min(k.from, k.to)
	}
}

// settleMoves returns the moves of a service as skips, once a member has returned or no further move has come.
// The moves of a group that may be a service wait until its next run shows that.
func (s *Subject) settleMoves(view *lag.View) (skips []Skip) {
	m := &s.membership
	if m.moves == nil || m.role != service {
		return nil
	}
	returned := !m.empty && m.seen.After(m.since) // one sweep can also see a brief job
	if ended := m.empty && view.Ended.Sub(m.moves.last) >= programPause; !returned && !ended {
		return nil
	}
	for _, partition := range slices.Sorted(maps.Keys(m.moves.of)) {
		if k := m.moves.of[partition]; m.moves.ofBacklog && k.to > k.from {
			skips = append(skips, Skip{At: view.Ended, Group: s.Group, Topic: s.Topic, Partition: partition, Cause: Moved, From: k.from, To: k.to})
			k.from, k.count = k.to, mostResets // a program that commits rarely is reported only once
		}
	}
	if returned {
		m.moves = nil
	}
	return skips
}
