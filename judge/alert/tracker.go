package alert

import (
	"encoding/base64"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

const (
	// outcomeWait is how long the page on a hang waits for its outcome. Alertmanager sends no notification
	// for a changed text, so the first notification must have the outcome. A read takes about a second.
	outcomeWait = time.Minute

	// warmUp is how long a new exporter may go without a complete sweep before it counts as current
	// anyway. A missing ACL must not keep its predecessor's alerts firing for good.
	warmUp = 10 * time.Minute

	// resolving is the time that a scrape and a rule evaluation add to Options.KeepFiring.
	resolving = 2 * time.Minute
)

// Tracker decides the alerts of consecutive views. It is not safe for concurrent use.
type Tracker struct {
	options  Options
	previous map[Key]*Alert
	// reconfigured means that the settings have changed since the last view.
	reconfigured bool
	// hasReadAll means that some view was complete, with every partition available.
	hasReadAll bool
	start      start

	view *lag.View // the last view
	set  *Set
}

// NewTracker returns a tracker that has seen no view.
func NewTracker(o Options) *Tracker {
	return &Tracker{options: o, start: start{unobserved: make(map[Key]Alert)}}
}

// Reconfigure replaces the options from the next view on. A due alert ends only if that view raises
// its threshold, which is how an operator ends it.
func (t *Tracker) Reconfigure(o Options) {
	t.options = o
	t.reconfigured = true
}

// Decide returns the alerts of the next view and its conditions.
func (t *Tracker) Decide(view *lag.View, conditions *condition.Set) *Set {
	t.start.observe(t.view, view, t.set != nil && t.set.Current)
	w := newWriter(view, conditions, &t.options)
	chosen, present := candidates(conditions, len(t.previous))
	alerts := make([]Alert, 0, len(chosen))
	for _, c := range chosen {
		alerts = append(alerts, t.alertOf(w, c))
	}
	alerts = append(alerts, t.carryOverMissing(present, view)...)
	t.start.noteMissing(t.previous, present, view)
	t.awaitStops(alerts)
	t.withholdRepeats(alerts, conditions)
	t.supersede(alerts)
	joinSymptoms(alerts, t.was)
	t.shareAlerts(alerts)
	alerts = slices.DeleteFunc(alerts, func(a Alert) bool { return a.State == incomplete })
	t.noteLastDue(alerts, view.Ended)
	sortByUrgency(alerts)

	if view.Complete() && len(view.Outages.Impaired()) == 0 {
		t.hasReadAll = true
	}
	reads := view.Complete() || view.PartitionsRead() > 0
	watchedWorkingCluster := conditions.Observed >= warmUp && view.Outages.SeenWorking
	warm := t.hasReadAll || watchedWorkingCluster
	t.set = &Set{All: alerts, Commands: w.commands(), Current: reads && warm}
	t.previous = make(map[Key]*Alert, len(alerts))
	for i := range alerts {
		t.previous[alerts[i].Key] = &alerts[i]
	}
	t.view = view
	t.reconfigured = false
	return t.set
}

// candidates returns the conditions that can lead to an alert. If several conditions have the same
// alert, the condition that is due first is chosen. index has the position of each chosen condition,
// and capacity for the expected number.
func candidates(conditions *condition.Set, expected int) (chosen []*condition.Condition, index map[Key]int) {
	index = make(map[Key]int, expected)
	for i := range conditions.All {
		c := &conditions.All[i]
		if !canAlert(c) {
			continue
		}
		switch at, found := index[keyOf(c)]; {
		case !found:
			index[keyOf(c)] = len(chosen)
			chosen = append(chosen, c)
		case c.DueAfter()-c.Counted() < chosen[at].DueAfter()-chosen[at].Counted():
			chosen[at] = c
		}
	}
	return chosen, index
}

func keyOf(c *condition.Condition) Key { return Key{c.Kind.Alert, c.Subject} }

// canAlert reports whether this exporter or the rules can make an alert of a condition. Ordinary
// transactions are open all the time, and must cost nothing.
func canAlert(c *condition.Condition) bool {
	switch {
	case c.Ended, c.Dormant() && c.Handover.Unlearned == "":
		return false
	case c.Due():
		return true
	}
	excusedTransaction := c.Kind.OfTransaction && c.Excused
	return c.Concern == condition.Trouble && !excusedTransaction
}

// alertOf returns the alert of a condition, before other alerts are considered.
func (t *Tracker) alertOf(w *writer, c *condition.Condition) Alert {
	a := Alert{
		Key: keyOf(c), Kind: c.Kind, Since: w.view.Ended.Add(-c.For), For: c.Counted(), Interrupted: c.Interrupted,
		Episode: episodeOf(c), Handover: c.Handover, Objective: c.Objective, Configured: c.Configured(),
		Transaction: w.transaction(c), seen: w.view.Ended, partitions: make([]int32, len(c.Rows)),
		newerThanExporter: newerThanExporter(w, c), standing: t.start.standing(keyOf(c)),
		producer: w.producerOf(c), MissedDeadline: c.MissedDeadline, NeverSeen: c.NeverSeen, Failed: c.Failed,
		Aborting: c.Aborts.Application, ownObjective: c.OwnObjective, leavesTime: c.LeavesTime(),
	}
	for i, row := range c.Rows {
		a.partitions[i] = row.Partition
	}
	a.setOwner(w.view, c, t.options.ApplicationOfGroup)
	a.decide(c.Delays.Without(delay.KafkaFault))
	a.threshold = a.DueAfter
	if before := t.previous[a.Key]; before != nil && before.continuesAs(&a) {
		t.resume(before, &a)
	}
	if c.Kind == condition.Unavailable {
		a.standing = standingOfFault(&w.view.Outages)
	}
	dueBefore := t.was(a.Key, Due) && !t.previous[a.Key].ofOutage
	a.ofOutage = c.Service != outage.Served && !dueBefore
	switch {
	case t.options.OnlyTransactions && ofConsumer(c):
		a.turnOff()
	case t.was(a.Key, Due):
	case c.AwaitsKafka():
		a.withhold(delay.KafkaFault)
	case t.awaitsOutcome(w, c):
		a.delay(delay.Outcome, outcomeWait)
	}
	a.Text = w.text(&a, c)
	return a
}

// ofConsumer reports whether a condition is about a group, and no transaction is its cause.
func ofConsumer(c *condition.Condition) bool {
	return c.Group != "" && !c.Kind.OfTransaction && c.Kind != condition.PendingCommit
}

// newerThanExporter reports whether the alert of a condition cannot have been due before this exporter
// started. Only a coordinator's time of a transaction proves that.
func newerThanExporter(w *writer, c *condition.Condition) bool {
	earliest := c.DueAfter()
	if c.Kind == condition.NearTimeout {
		timeout := c.For + c.Cause.Deadline.Sub(w.view.Ended)
		earliest = timeout / 2 // the condition never begins sooner
	}
	return c.Cause.Verdict == lag.OngoingTransaction && c.For-w.conditions.Observed < earliest
}

// episodeOf adds the topic's ID to a condition's episode, because offsets recur in a re-created topic.
func episodeOf(c *condition.Condition) string {
	if c.Episode == "" || c.TopicID == (lag.TopicID{}) {
		return c.Episode
	}
	return c.Episode + "/" + base64.RawURLEncoding.EncodeToString(c.TopicID[:])
}

// continuesAs reports whether an alert of the next view is about the same problem. A group's episode
// changes with every commit of a crash loop, so only the episode of a transaction counts.
func (a *Alert) continuesAs(next *Alert) bool {
	lapses := a.Handover.Unlearned != handover.Lapsed && next.Handover.Unlearned == handover.Lapsed
	if a.State == Ended || lapses {
		return false
	}
	return a.Transaction == nil || a.Episode == next.Episode
}

// resume carries over to an alert what was decided for the same problem in the previous view.
func (t *Tracker) resume(before, a *Alert) {
	startWasAnnounced := before.State == Due && !a.Kind.Event
	if startWasAnnounced || a.Since.Sub(before.Since).Abs() < sameStart {
		a.Since = before.Since
	}
	if before.notBefore > 0 && a.For >= before.For {
		a.notBefore = before.notBefore
		a.delay(delay.Settling, a.notBefore)
		a.Handover.Unlearned = ""
	}
	a.standing = before.standing
	a.printedLoss = before.printedLoss
	a.figures = before.figures
	raised := t.reconfigured && a.threshold > max(before.threshold, a.For)
	if raised {
		a.standing = postponed
	}
	if a.standing == postponed {
		a.Handover.Unlearned = ""
	}
	if before.State == Due && !raised {
		a.decide(a.delays.EndingBy(a.For))
	}
}

// was reports whether an alert had a state in the previous view.
func (t *Tracker) was(k Key, s State) bool { return t.previous[k] != nil && t.previous[k].State == s }

// awaitsOutcome reports whether a condition is a hang whose outcome is still being read. If an ACL
// hides it, another exporter may be reading it.
func (t *Tracker) awaitsOutcome(w *writer, c *condition.Condition) bool {
	if !t.options.ReadsOutcomes || !c.Kind.OfHang() {
		return false
	}
	b := w.blocker(c.Subject)
	if b == nil {
		return false
	}
	return b.Evidence == nil || b.Evidence.Reason == lag.OutcomeNotAuthorized
}

// carryOverMissing returns what becomes of the previous alerts that have no condition any more. An
// alert that was due stays so until the view shows its subject.
func (t *Tracker) carryOverMissing(present map[Key]int, view *lag.View) (kept []Alert) {
	if t.set == nil {
		return nil
	}
	for _, a := range t.set.All {
		a.reconfigured = a.reconfigured || t.reconfigured
		switch _, found := present[a.Key]; {
		case found:
			continue
		case a.State == Due && !observes(view, &a):
			a.For += view.Ended.Sub(t.view.Ended)
			a.Text = a.Text.lastKnown()
		case a.State == Due:
			a.State = Ended
			a.ended = view.Ended
			a.Recovered = !a.reconfigured && groupWorks(view, &a)
		case a.State != Ended, view.Ended.Sub(a.ended) > t.options.KeepFiring+resolving:
			continue
		}
		kept = append(kept, a)
	}
	return kept
}
