package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// The floor is "The promise" in docs/concepts/paging.md. A group that was seen working on a
// topic for half an hour gets a notification within half an hour of being late there. Most such groups
// page or get their ticket much sooner. This file has the time at which the last guesses stop counting.

// floor returns the wait after which no guess delays a subject's ticket.
func (s *evaluation) floor(h *history.Subject) time.Duration {
	return s.lateAfter(h) + cadence.FloorMargin
}

// reachesFloor reports whether the promise applies to a subject that has waited for some time.
func (s *evaluation) reachesFloor(h *history.Subject, wait time.Duration) bool {
	return h.TopicView.WorkedFor >= cadence.SteadyRun && wait >= s.floor(h) && !h.GroupView.Ephemeral
}

// datedAfter is how long a wait that is older than the exporter must be observed before the age of its record
// counts. That age can come from a backfill, and most healthy groups have committed by then.
const datedAfter = 15 * time.Minute

// ticketWait returns the longest wait of some partitions that counts toward the ticket.
//
// An hourly job may have waited for 80 minutes when the exporter restarts. It was not late yet, so the
// rules have no start to continue, and its page takes another 95 minutes. The age of its record keeps the floor.
func (s *evaluation) ticketWait(waiting ...*lag.GroupPartitionView) time.Duration {
	wait := longestWait(waiting)
	for _, row := range waiting {
		sinceStart := s.set.Observed-row.IdleFor() <= longestGap
		if sinceStart && row.IdleFor() >= datedAfter {
			wait = max(wait, row.LSOLagFor.OrZero())
		}
	}
	return wait
}
