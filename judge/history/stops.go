package history

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// LongestRun is the longest time between two stops of one series. It is Kubernetes' longest
// restart backoff, and the time for which an alert outlasts its condition.
const LongestRun = 5 * time.Minute

// Stops returns the stops of a partition.
func (s *Subject) Stops(partition int32) Stops { return s.stops[partition] }

// HadLongWait reports whether any partition has had a long wait since the group last caught up there.
func (s *Subject) HadLongWait() bool { return len(s.stops) > 0 }

// recordStop applies a row. stillAfter is the idle time that counts as a stop.
func (s *Subject) recordStop(row *lag.GroupPartitionView, stillAfter time.Duration) {
	rewinds := s.previous.rewound(row)
	if row.WaitingFor+row.UnassignedFor < stillAfter && !rewinds {
		if len(s.stops) > 0 && row.State != lag.StateUnknown && !Behind(row) {
			delete(s.stops, row.Partition)
		}
		return
	}
	if s.stops == nil {
		s.stops = make(map[int32]Stops)
	}
	stops := s.stops[row.Partition]
	s.stops[row.Partition] = stops // HadLongWait needs the entry, even if the wait is no stop
	idle := row.IdleFor()
	if stopped := idle >= stillAfter && HasRecord(row); stopped || rewinds {
		if began := s.now - secondsOf(idle); stops.To == 0 || (began-stops.To).Duration() >= LongestRun {
			stops.From = began
		}
		stops.To = s.now
		s.stops[row.Partition] = stops
	}
}
