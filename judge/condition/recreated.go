package condition

import (
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

const recreatedHint = "The topic was deleted and created again, which removed the group's offsets, and the group has not returned. " +
	"Do not restore the old offsets. With auto.offset.reset=latest, its consumers will skip the new topic's records so far."

// doubtRecreation records the ticket on a group that has not returned to a re-created topic. If the group's
// stop had lasted long enough to page, the ticket takes the page's place at once.
func (s *evaluation) doubtRecreation(r history.Recreation) {
	late := max(s.policy.StillAfter, r.LateAfter)
	wait := r.WaitedBefore + r.WaitedSince
	if wait < late || s.policy.Exempt(r.Group) {
		return
	}
	c := Condition{Group: r.Group, Topic: r.Topic, For: wait - s.policy.StillAfter}
	if threshold := s.stoppedAlertsAfter(s.Group(r.Group)); r.WaitedBefore < late+threshold {
		c.delay(delay.Doubt, cadence.TicketAfter(late, threshold)-s.policy.StillAfter)
	}
	c.Excused = !c.Due()
	c.hint(recreatedHint)
	s.put(c)
}
