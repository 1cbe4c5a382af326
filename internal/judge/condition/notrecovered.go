package condition

import (
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// NotRecovered continues Stopped for a group that has committed again but is not well. A
// consumer in a crash loop commits once per restart, which ends each wait before it alerts.
// The duration is the time since the group first stopped.
var NotRecovered = &Kind{
	Name: "not_recovered", Alert: Stopped.Alert, Level: GroupTopic, Critical: true,
	Setting:  Stopped.Setting,
	Summary:  "has not recovered since it stopped",
	Impact:   "It commits now and then, but its backlog grows or it stops again.",
	NextStep: "Look for a crash loop or repeated rebalances. If it is slow by design, add it to groups.commit_intervals.",
	Runbook:  Stopped.Runbook,
	finder:   func() func(*sweep) { return make(outages).find },
}

// longestRun is the longest time between two stops that can be part of a crash loop.
const longestRun = 5 * time.Minute

// outages holds the groups and topics that stopped and have not recovered.
type outages map[Subject]*outage

type outage struct {
	since, seen time.Time
	stopped     bool       // in the last sweep
	position    lag.Offset // the sum of the committed offsets
	resumed     time.Time  // when a commit last ended a stop; zero before the first
	backlog     lag.Count  // at measured
	measured    time.Time
	// drained is when a commit last caught up, or zero. The outage is over unless the next
	// commit is late too.
	drained  time.Time
	over     bool
	reported time.Time // when the condition last held

	first    lag.Count     // the backlog when the group first stopped
	caughtUp bool          // since its last stop
	longest  time.Duration // of the runs that ended in a relapse, with the wait that showed it
}

func (m outages) find(s *sweep) {
	maps.DeleteFunc(m, func(_ Subject, o *outage) bool { return s.Ended.Sub(o.seen) > memory })
	for g, t := range s.groupTopics() {
		subject := Subject{Group: g.Name, Topic: t.Topic}
		o, stop := m[subject], s.set.Find(Stopped, subject)
		stopped := stop != nil && stop.Holds()
		if (o == nil || o.over) && stopped && t.HWMLag.IsKnown() {
			late := max(0, stop.For-s.set.Allowances[stop.Allowance])
			if o == nil || !o.relapses(s, s.Ended.Add(-late), value(t.HWMLag)) {
				o = &outage{since: s.Ended.Add(-late), first: value(t.HWMLag), reported: m.reported(subject)}
				m[subject] = o
			}
			o.position, o.backlog, o.measured = position(t), value(t.HWMLag), s.Ended
		}
		if o == nil || t.State == "" || !t.HWMLag.IsKnown() {
			continue
		}
		if o.caughtUp = !stopped && (o.caughtUp || caughtUp(s, g, t)); !o.over {
			o.seen, o.over = s.Ended, !o.lasts(s, g, t, stopped)
		}
		c := Condition{Subject: subject, Detail: owners(g, nil)}
		fast := s.lateAfter(g) == s.policy.StillAfter
		if fast {
			c.Allowance = s.allowanceOf(g, ofSlowness) // its commits may be in time by a cadence that only the rules remember
		}
		// The next commit of a slow group is too far off to report it until then.
		if !o.over && !o.resumed.IsZero() && (o.drained.IsZero() || fast) {
			c.For, o.reported = s.Ended.Sub(o.since), s.Ended
			s.add(c)
		} else if s.Ended.Sub(o.reported) < endedFor {
			s.add(Condition{Subject: subject, Ended: true})
		}
	}
}

// reported returns when a subject's condition last held, or the zero time.
func (m outages) reported(subject Subject) time.Time {
	if o := m[subject]; o != nil {
		return o.reported
	}
	return time.Time{}
}

// relapses continues an outage that seemed to be over, if the group stopped again at a time
// without having caught up. One run of a crash loop can look like a recovery, so only the
// backlog over the whole cycle counts. The run is not part of the outage's duration.
func (o *outage) relapses(s *sweep, at time.Time, backlog lag.Count) bool {
	ran := at.Sub(o.resumed)
	if o.caughtUp || o.resumed.IsZero() || ran > longestRun+s.policy.StillAfter || backlog <= o.first+o.first/2 {
		return false
	}
	o.since, o.longest, o.over = o.since.Add(ran), max(o.longest, ran), false
	return true
}

// caughtUp reports whether a group has no more to read than its cadence explains.
func caughtUp(s *sweep, g *lag.GroupView, t *lag.GroupTopicView) bool {
	age, aged := t.LSOLagFor.Get()
	return t.State != lag.StateConsuming && t.State != lag.StateUndetermined || aged && age <= s.lateAfter(g)+usualTransaction(s, t.Topic)
}

// lasts applies a sweep and reports whether the outage continues.
func (o *outage) lasts(s *sweep, g *lag.GroupView, t *lag.GroupTopicView, stopped bool) bool {
	committed, wasStopped := position(t) != o.position, o.stopped
	if o.position, o.stopped = position(t), stopped; wasStopped && committed && !stopped {
		o.resumed = s.Ended
	}
	alerted := s.Ended.Sub(o.since) > s.policy.StoppedAlertsAfter
	late := s.lateAfter(g)
	switch {
	case stopped:
		o.drained = time.Time{}
		return true
	case Dormant(g), left(t):
		return false
	case alerted && !o.caughtUp && s.Ended.Sub(o.resumed) < o.longest:
		return true // it has run for this long before, and stopped again
	case !o.drained.IsZero():
		return !committed && s.Ended.Sub(o.drained) < late+s.policy.StillAfter
	case committed && !alerted && s.Ended.Sub(o.resumed) >= s.policy.StillAfter:
		return false // it commits in time again, and a slow consumer has its own alert
	case !committed:
		return t.State == lag.StateConsuming || t.State == lag.StateUndetermined
	}
	if !o.caughtUp && s.Ended.Sub(o.measured) < s.policy.StillAfter {
		return true // too early for a trend
	}
	if !o.caughtUp && value(t.HWMLag) > o.backlog {
		o.backlog, o.measured = value(t.HWMLag), s.Ended
		return true
	}
	// Without a cadence, a late commit that drains the backlog may be the group's normal run.
	o.drained = s.Ended
	return alerted && wasStopped && g.CommitInterval.IsKnown()
}

// position returns the sum of a group's committed offsets on a topic.
func position(t *lag.GroupTopicView) (sum lag.Offset) {
	for i := range t.Partitions {
		sum += value(t.Partitions[i].Committed)
	}
	return sum
}
