package history

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// LongestRun is the longest time between two stops of one series. It is Kubernetes' longest
	// restart backoff, and the time for which an alert outlasts its condition.
	LongestRun = 5 * time.Minute
	// turnShare is how old a member's other backlog must be, as a part of a partition's wait, to
	// explain that wait. A member that is far less behind has had its turn there.
	turnShare = 0.5
)

// memberWork is what one member has done recently, on any topic.
type memberWork struct {
	// at and age are those of its commit that left the oldest record unread.
	at, age Seconds
	// advancing counts the partitions on which it works off a backlog, and waiting those without a commit.
	advancing, waiting int
}

// explains reports whether a partition of the member only waits for its turn. A client may finish
// what it has fetched of one partition before it reads the next. One that reads several partitions
// at once and omits a single one takes no turns.
func (w memberWork) explains(row *lag.GroupPartitionView) bool {
	omitsOne := w.advancing > 1 && w.waiting == 1
	return !row.Unassigned && !omitsOne && float64(w.age) >= turnShare*row.WaitingFor.Seconds()
}

// work holds the work of a group's members.
type work map[*lag.Member]memberWork

// add includes the commits on one topic.
func (w work) add(s *Subject, stillAfter time.Duration) {
	old := s.UsualTransaction + stillAfter // a record has aged by the time it is readable
	for i := range s.TopicView.Partitions {
		row := &s.TopicView.Partitions[i]
		p := &s.positions[row.Partition]
		age, dated := Age(row).Get()
		if !dated {
			age = s.now.Duration() // sweeps date the records that they see arrive, so it may precede them all
		}
		ageAtCommit := age - row.WaitingFor
		advances := p.step == advanced && (s.now-p.moved).Duration() < stillAfter && ageAtCommit >= old
		if !row.HasUnread || !advances && row.WaitingFor < stillAfter {
			continue
		}
		member := w[row.Owner]
		if advances {
			member.advancing++
		} else {
			member.waiting++
		}
		if advances && ageAtCommit >= member.age.Duration() {
			member.at, member.age = p.moved, secondsOf(ageAtCommit)
		}
		w[row.Owner] = member
	}
}

// Stops returns those of a partition.
func (s *Subject) Stops(partition int32) Stops { return s.stops[partition] }

// HasStopped reports whether any partition has had a long wait since the group last caught up there.
func (s *Subject) HasStopped() bool { return len(s.stops) > 0 }

// IdleFor returns how long a partition has waited while its member did not work off a backlog.
func (s *Subject) IdleFor(row *lag.GroupPartitionView) time.Duration {
	if turn := s.stops[row.Partition].turn; turn > 0 {
		return min(row.WaitingFor, (s.now - turn).Duration())
	}
	return row.WaitingFor
}

// recordStop applies a row. stillAfter is the idle time that counts as a stop.
func (s *Subject) recordStop(row *lag.GroupPartitionView, w work, stillAfter time.Duration) {
	rewinds := row.Committed.IsKnown() && s.positions[row.Partition].step == rewound && s.UnchangedFor(row.Partition) == 0
	if row.WaitingFor < stillAfter && !rewinds {
		if len(s.stops) > 0 && row.State != "" && !Behind(row) {
			delete(s.stops, row.Partition)
		}
		return
	}
	stops := s.stops[row.Partition]
	if commit := w[row.Owner]; commit.explains(row) {
		stops.turn = max(stops.turn, commit.at)
	}
	s.stops[row.Partition] = stops
	idle := s.IdleFor(row)
	if rewinds || idle >= stillAfter && (row.RecordSeen || row.State == lag.StateStopped) {
		if began := s.now - secondsOf(idle); stops.To == 0 || (began-stops.To).Duration() >= LongestRun {
			stops.From = began
		}
		stops.To = s.now
		s.stops[row.Partition] = stops
	}
}
