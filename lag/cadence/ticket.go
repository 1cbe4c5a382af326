package cadence

import "time"

const (
	// DoubtFactor is how many thresholds of a page a ticket waits. The default makes it as late as
	// the ticket on lag, and spares a job that runs every quarter of an hour.
	DoubtFactor = 3

	// FloorMargin is how long after its limit a group gets a notification, whatever is guessed about it. The
	// manual promises half an hour. The rest is for sweeps, scrapes, rule evaluation and Alertmanager's
	// group_interval.
	FloorMargin = 20 * time.Minute
)

// TicketAfter returns the wait after which a group that may have stopped gets its ticket. Its commit is late
// after lateAfter, and threshold is how long a page waits from then on.
func TicketAfter(lateAfter, threshold time.Duration) time.Duration {
	return max(min(DoubtFactor*threshold, lateAfter+FloorMargin), lateAfter+threshold)
}

// ListenerTicketAfter is TicketAfter for a topic that has lost its member. It also allows for the usual
// pause of a listener that runs on a schedule.
func ListenerTicketAfter(lateAfter, usualPause, threshold time.Duration) time.Duration {
	return max(TicketAfter(lateAfter, threshold), LateAfter(lateAfter, usualPause)+threshold)
}
