package history

import (
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// BehindAfter is the age of the next unread record from which a group counts as behind.
	BehindAfter = time.Minute
	// fewOffsets is the lag that may consist of transaction markers alone.
	fewOffsets = 10

	// A window is the time over which trends are measured. It has cyclesPerWindow cycles of
	// the group, so that one late commit is no trend.
	shortestWindow  = 5 * time.Minute
	cyclesPerWindow = 3
	// Windows is how many windows the readings span, and ReadingsPerWindow how many each has.
	// A cluster can have 100,000 partitions that are behind, so there are no more than needed.
	Windows           = 4
	ReadingsPerWindow = 3
	// maxReadings adds the first reading, which is never dropped, and the present.
	maxReadings = Windows*ReadingsPerWindow + 2
)

// Seconds is a time since the store's first view, or a duration. It is smaller than a
// time.Duration.
type Seconds int32

// Duration converts the seconds.
func (s Seconds) Duration() time.Duration { return time.Duration(s) * time.Second }

func secondsOf(d time.Duration) Seconds { return Seconds(min(d/time.Second, math.MaxInt32)) }

// Reading is a subject's progress at one time.
type Reading struct {
	At    Seconds
	cells []Cell // by partition number
}

// Cell is a reading of one partition.
type Cell struct {
	committed uint32 // wraps around, so only differences count
	// Backlog is the lag up to the high watermark, because the LSO moves in steps.
	Backlog uint32
	age     Seconds
	waited  uint16
	// Known is false if the partition was not read.
	Known bool
}

// Of returns the cell of a partition.
func (r *Reading) Of(partition int32) Cell {
	if int(partition) >= len(r.cells) {
		return Cell{}
	}
	return r.cells[partition]
}

// Waited returns the time since the last commit in which there was something to read.
func (c Cell) Waited() Seconds { return Seconds(c.waited) }

// Age returns the age of the next unread record, as it was right after the last commit. That
// cancels the sawtooth between commits.
func (c Cell) Age() Seconds { return max(0, c.age-c.Waited()) }

// Since returns how many offsets were read and how many arrived since an earlier cell. Both are
// 0 unless both cells are known.
func (c Cell) Since(earlier Cell) (read, arrived int64) {
	if !c.Known || !earlier.Known {
		return 0, 0
	}
	read = int64(int32(c.committed - earlier.committed))
	return read, read + int64(c.Backlog) - int64(earlier.Backlog)
}

// Cycle returns how long a record usually waits: for its producer's commit, then for the group's.
func (s *Subject) Cycle() time.Duration { return s.TopicView.Expectation.Usual + s.UsualTransaction }

// recordReading updates the present reading, or starts a new reading if the present reading is old
// enough. A subject that keeps up has no readings, and a jump makes the earlier readings meaningless.
func (s *Subject) recordReading(jumped bool) {
	rows := s.TopicView.Partitions
	s.suspendReadings()
	if jumped {
		s.suspended = nil
		s.Readings = nil
	}
	if !s.followed() {
		s.Readings = nil
		return
	}
	spacing := secondsOf(max(shortestWindow, cyclesPerWindow*s.Cycle()) / ReadingsPerWindow)
	if n := len(s.Readings); n < 2 || s.Readings[n-1].At-s.Readings[n-2].At >= spacing {
		if n == maxReadings {
			s.Readings = slices.Delete(s.Readings, 1, 2)
		}
		s.Readings = append(s.Readings, Reading{})
	}
	present := &s.Readings[len(s.Readings)-1]
	present.At = s.now
	present.cells = grown(present.cells, len(s.readers))
	for i := range rows {
		present.cells[rows[i].Partition] = cellOf(&rows[i])
	}
}

// suspendReadings sets the readings aside while a declared group has left the topic, and brings them back if
// it returns soon. A crash loop with several listeners can drop the topic in each round, and only the
// readings show that its rounds read next to nothing.
func (s *Subject) suspendReadings() {
	if n := len(s.suspended); n > 0 && (s.now-s.suspended[n-1].At).Duration() > LongestRun {
		s.suspended = nil
	}
	switch left := s.TopicView.Left; {
	case left && s.Readings != nil && s.GroupView.Declared:
		s.suspended = s.Readings
	case !left && s.suspended != nil:
		s.Readings = s.suspended
		s.suspended = nil
	}
}

// followed reports whether the subject needs readings. A partition that was not read does not
// end them.
func (s *Subject) followed() bool {
	rows := s.TopicView.Partitions
	for i := range rows {
		behind := Behind(&rows[i]) && !s.GroupView.Abandoned
		mayStillBeBehind := rows[i].State == lag.StateUnknown && len(s.Readings) > 0
		if behind || mayStillBeBehind {
			return !s.TopicView.Left
		}
	}
	return false
}

func cellOf(row *lag.GroupPartitionView) Cell {
	age := Age(row).OrZero()
	return Cell{
		committed: uint32(row.Committed.OrZero()), Backlog: saturated(row.HWMLag.OrZero() + row.Lost.OrZero()),
		age: secondsOf(age), waited: uint16(min(secondsOf(row.WaitingFor), math.MaxUint16)),
		Known: row.State != lag.StateUnknown,
	}
}

// Age returns the age of a group's next record, if such a record exists.
func Age(row *lag.GroupPartitionView) lag.OptionalInt[time.Duration] {
	if row.LSOLagFor.IsKnown() {
		return row.LSOLagFor
	}
	return row.HWMLagFor
}

// HasRecord reports whether a Fetch or the offsets have shown a record for the group to read.
func HasRecord(row *lag.GroupPartitionView) bool {
	return row.RecordSeen || row.State == lag.StateStopped
}

// Behind reports whether a group has had a record to read for some time. A record behind an
// open transaction counts too.
func Behind(row *lag.GroupPartitionView) bool {
	unread := row.HWMLag.OrZero() - lag.Count(row.Empty)
	switch {
	case unread <= 0:
		return false
	case StoppedOrBlocked(row):
		return true
	case Age(row).OrZero() < BehindAfter || row.State == lag.StateCaughtUp:
		return false
	default:
		behindOpenTransaction := row.HWMLag.OrZero() > row.LSOLag.OrZero()
		return row.RecordSeen || unread > fewOffsets || behindOpenTransaction
	}
}

// StoppedOrBlocked reports whether a group makes no progress on a partition, because of its consumer
// or of an open transaction.
func StoppedOrBlocked(row *lag.GroupPartitionView) bool {
	return row.State == lag.StateStopped || row.State == lag.StateBlocked
}

// ByMember returns the rows that pass a test, by their assigned member. Unassigned partitions
// belong together, because a group without members is usually one job.
func (s *Subject) ByMember(test func(*lag.GroupPartitionView) bool) (members [][]*lag.GroupPartitionView) {
	index := make(map[*lag.Member]int)
	for i := range s.TopicView.Partitions {
		row := &s.TopicView.Partitions[i]
		if !test(row) {
			continue
		}
		at, found := index[row.Owner]
		if !found {
			at = len(members)
			index[row.Owner], members = at, append(members, nil)
		}
		members[at] = append(members[at], row)
	}
	return members
}

// Progress sums what was read and what arrived on some partitions between two readings.
func Progress(rows []*lag.GroupPartitionView, from, to *Reading) (read, arrived int64) {
	for _, row := range rows {
		r, a := to.Of(row.Partition).Since(from.Of(row.Partition))
		read += r
		arrived += a
	}
	return read, arrived
}

// grown returns a list with at least n elements, and no spare capacity.
func grown[T any](list []T, n int) []T {
	if len(list) >= n {
		return list
	}
	return append(make([]T, 0, n), list...)[:n]
}

func saturated(n lag.Count) uint32 { return uint32(min(n, math.MaxUint32)) }
