package lag

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/lag/cadence"
)

// A declared service has a listener for orders and one for refunds. The first fails, and ten seconds later a
// health check ends the pod. Orders has lost its member like a topic that a deployment has removed, but the
// whole service is dead. So a declared group that loses its last member is judged on that topic again.
//
// The time in which only the other listeners ran does not count toward the page. Otherwise an ordinary
// restart would page at once for a topic that was removed ten minutes earlier.

// suspendWaits notes how long a topic had waited when a declared group dropped it.
func (c *classifier) suspendWaits(topic *topicCommitsTracker) {
	for m := range c.tracked.partitionsOf(topic) {
		m.suspended += m.waited - min(m.busy, m.waited)
	}
}

// recall returns a dropped topic to a declared group without members, unless the topic's ticket is due.
// After a failed run, its waits continue where they were suspended, so the rounds of a crash loop add up.
func (c *classifier) recall(topic *topicCommitsTracker) {
	var waited, suspended time.Duration
	failed := c.tracked.lastRunFailedOn(topic, c.sample.Ended)
	for m := range c.tracked.partitionsOf(topic) {
		if !failed {
			m.suspended = 0
		}
		waited = max(waited, m.waited+m.unassigned)
		suspended = max(suspended, m.suspended)
	}
	threshold := c.tracker.settings.Policy.GroupStopped.value
	pagedFirst := suspended >= c.overall.LateAfter+threshold
	if waited >= cadence.ListenerTicketAfter(c.overall.LateAfter, topic.usualPause, threshold) && !pagedFirst {
		return
	}
	topic.readership = ReadershipAssigned
	for m := range c.tracked.partitionsOf(topic) {
		m.waited += m.suspended
		m.unassigned -= m.suspended
		m.suspended = 0
	}
}

// lastRunFailedOn reports whether the group's last run with members was assigned a dropped topic, or was a
// brief one without any commit. Any other run has worked without the topic, which may have been removed.
func (m *groupTracker) lastRunFailedOn(topic *topicCommitsTracker, now time.Time) bool {
	wasAssigned := topic.assignedUntil.After(m.lastRun.first)
	committed := m.quiet <= now.Sub(m.lastRun.first)
	return wasAssigned || m.lastRun.length() < startingUp && !committed
}
