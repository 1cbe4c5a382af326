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
// move is a skip only once members have returned and stayed, as those of a service do. An earlier run does not
// show that, because a job's first run can be long, and Flink can take over the group of a service.

// role is who commits a group's offsets on a topic.
type role uint8

const (
	_ role = iota // not known yet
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
	// programPause is how long further moves of a declared service are awaited if no member returns. It spans
	// three of MirrorMaker's default sync intervals.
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

// moves are those since members last stayed.
type moves struct {
	of   map[int32][]move // by partition
	last time.Time
	// ofBacklog means that the group was stopped or behind before some move. Records that have just arrived may
	// have been read by a member that no sweep saw, as in a deployment.
	ofBacklog bool
}

// move is the range that one committed offset has passed and that is not reported yet.
type move struct{ from, to lag.Offset }

// followMembers applies a view. It must precede the view's moves.
func (s *Subject) followMembers(view *lag.View) {
	m, g := &s.membership, s.GroupView
	if g.Members.IsKnown() || g.State != "" {
		if g.Empty() && !m.empty && m.role != service {
			m.moves = nil // a brief run is a job's, unless the group is known as a service, which can crash
		}
		if g.Empty() != m.empty || view.Ended.Sub(m.seen) > cadence.LateAfter(0, sampledSweeps*view.Period) {
			m.since = view.Ended
		}
		m.empty, m.seen = g.Empty(), view.Ended
	}
	switch {
	case g.Duty == lag.DutyNone, g.Duty == lag.DutyReplaced, g.Type == lag.ShareGroup:
		m.role, m.moves = noService, nil
	case s.membersStayed(view):
		m.role = service
	}
}

// membersStayed reports whether the present members have run for longer than those of a job do.
func (s *Subject) membersStayed(view *lag.View) bool {
	m := &s.membership
	return !m.empty && m.seen.Sub(m.since) >= s.leastRunOfService(view)
}

// leastRunOfService returns how long members must stay. A job's run is shorter than its pause.
func (s *Subject) leastRunOfService(view *lag.View) time.Duration {
	switch {
	case s.GroupView.Rhythm.Declared:
		return max(sampledSweeps*view.Period, s.TopicView.Expectation.Usual)
	case s.membership.role == service:
		return serviceRun // its learned pause can be the stop that the move has ended
	}
	return max(serviceRun, s.TopicView.Waits.WithoutMembers)
}

// noteMove applies an advance that passed no lost records. It must precede reader.restart.
func (s *Subject) noteMove(view *lag.View, row *lag.GroupPartitionView, last lastKnown, logStart lag.Offset) {
	m, p := &s.membership, &s.readers[row.Partition]
	emptyThroughout := m.empty && m.seen.Equal(view.Ended) && !m.since.After(last.measured)
	if !emptyThroughout || m.role == noService {
		return
	}
	if m.moves == nil {
		m.moves = &moves{of: make(map[int32][]move)}
	}
	k := move{from: max(last.committed+lag.Offset(p.empty), logStart), to: row.Committed.OrZero()}
	m.moves.of[row.Partition] = append(m.moves.of[row.Partition], k)
	m.moves.last = view.Ended
	m.moves.ofBacklog = m.moves.ofBacklog || p.pace != keepingUp
	if neverHadMembers := s.GroupView.ProtocolType == ""; neverHadMembers || len(m.moves.of[row.Partition]) > mostResets {
		m.role, m.moves = noService, nil
	}
}

// noteRewind applies a committed offset that has decreased, which can undo a move.
func (s *Subject) noteRewind(row *lag.GroupPartitionView) {
	if m := s.membership.moves; m != nil {
		for i, k := range m.of[row.Partition] {
			m.of[row.Partition][i].to = min(k.to, row.Committed.OrZero())
		}
	}
}

// settleMoves returns the moves as skips, once members have returned and stayed, or the service is overdue.
func (s *Subject) settleMoves(view *lag.View) (skips []Skip) {
	m := &s.membership
	if m.moves == nil {
		return nil
	}
	returned := s.membersStayed(view)
	if !returned && !s.overdueAfterMove(view) {
		return nil
	}
	for _, partition := range slices.Sorted(maps.Keys(m.moves.of)) {
		for i, k := range m.moves.of[partition] {
			if m.moves.ofBacklog && k.to > k.from {
				skips = append(skips, Skip{At: view.Ended, Group: s.Group, Topic: s.Topic, Partition: partition, Cause: Moved, From: k.from, To: k.to})
				m.moves.of[partition][i].from = k.to // it still counts towards mostResets
			}
		}
	}
	if returned {
		m.moves = nil
	}
	return skips
}

// overdueAfterMove reports whether a service is still away, although a job or Flink that kept its declared
// interval would have committed again. Without a declaration, any pause can be ordinary.
func (s *Subject) overdueAfterMove(view *lag.View) bool {
	m := &s.membership
	declaredFrequent := s.GroupView.Rhythm.Declared && s.TopicView.Expectation.Usual < programPause
	return m.role == service && m.empty && declaredFrequent && view.Ended.Sub(m.moves.last) >= programPause
}
