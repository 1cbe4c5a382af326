package groupstate

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// A declared service has a listener for orders and one for refunds. The first fails, and ten seconds later a
// health check ends the pod. Orders has lost its member like a topic that a deployment has removed, but the
// whole service is dead. So a declared group without members recalls its dropped topics: it is judged on them
// again.
//
// Such a topic may also have been removed, or its listener may run on a schedule. Two rules keep an ordinary
// restart from paging for it:
//
//   - The time in which only other listeners run does not count. The topic's waits are suspended meanwhile.
//   - Unless the topic lost its member just before the group did, it is recalled only when its page is due.
//     Its old records would otherwise raise the alerts on lag and retention during each restart.

// countBriefRuns applies the sweep in which a group has lost its last member. A job's runs are brief too,
// but they follow each other within its declared interval.
func (c *classifier) countBriefRuns() {
	m := c.tracked
	if m.seen.LastRun.Length < activity.StartingUp && m.seen.LastRun.Cycle > cadence.LateAfter(0, c.overall.Usual) {
		m.briefRuns++
	} else {
		m.briefRuns = 0
	}
}

// hasJustLeft reports whether this sweep is the first without members.
func (c *classifier) hasJustLeft() bool { return c.tracked.seen.Emptied.Equal(c.sample.Ended) }

// followAbsence applies a sweep in which a declared group has no members, to a topic that it has dropped.
//
// The rounds of a crash loop add up if each run is shorter than activity.StartingUp. If the listener fails before
// it gets its partitions, the page comes no sooner than the third crash. A topic whose ticket was already
// due keeps only that ticket.
func (c *classifier) followAbsence(topic *topicCommitsTracker) {
	m := c.tracked
	wasAssigned := topic.assignedUntil.After(m.seen.LastRun.Began)
	if workedWithout := !wasAssigned && m.briefRuns == 0; workedWithout && c.hasJustLeft() {
		for p := range m.partitionsOf(topic) {
			p.suspended = 0
		}
	}
	var waited, besideOthers time.Duration // toward the page, and only toward the ticket
	for p := range m.partitionsOf(topic) {
		waited = max(waited, p.waited+p.suspended)
		besideOthers = max(besideOthers, p.unassigned-p.suspended)
	}
	threshold := c.stoppedAlertsAfter()
	pagesAfter := c.overall.LateAfter + threshold
	ticketCameFirst := waited < pagesAfter && besideOthers >= cadence.ListenerTicketAfter(c.overall.LateAfter, topic.guesses.UsualPause(), threshold)
	lostJustBefore := wasAssigned && m.seen.Emptied.Sub(topic.assignedUntil) < activity.StartingUp
	// Without an assignment, it takes a crash loop for several absences to add up. Two may be restarts.
	addsUp := wasAssigned || m.briefRuns >= activity.CrashLoop
	pageIsDue := waited >= pagesAfter && (addsUp || c.sample.Ended.Sub(m.seen.Emptied) >= pagesAfter)
	switch {
	case ticketCameFirst:
	case lostJustBefore, pageIsDue:
		c.recall(topic)
	default:
		c.suspendWaits(topic)
	}
}

// suspendWaits ends a dropped topic's present waits, and keeps their length for recall.
func (c *classifier) suspendWaits(topic *topicCommitsTracker) {
	for p := range c.tracked.partitionsOf(topic) {
		p.suspended += p.waited - min(p.busy, p.waited)
		p.waitWithoutMember()
	}
}

// recall returns a topic to its group, and continues its suspended waits.
func (c *classifier) recall(topic *topicCommitsTracker) {
	topic.readership = lag.ReadershipAssigned
	for p := range c.tracked.partitionsOf(topic) {
		p.waited += p.suspended
		p.unassigned -= p.suspended
		p.suspended = 0
	}
}
