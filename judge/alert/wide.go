package alert

import (
	"strings"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
)

// wideIncident is how many due or pending alerts the partitions of open transactions get before
// further partitions share an alert. The alerts of one transaction have one text and are one
// notification, but a ruler expands each alert in every evaluation.
const wideIncident = 100

// sharedAlert ends the detail of an alert that stands for other partitions.
const sharedAlert = "It blocks further partitions of this topic, which the report lists."

// shareAlerts keeps the alerts of a wide incident from beginning on further partitions of a topic, if
// their transaction has that alert there. It ends no alert. A hang shares no alert, because each of
// its partitions needs its own repair.
func (t *Tracker) shareAlerts(alerts []Alert) {
	type problem struct {
		name, transaction, topic, step string
		state                          State
	}
	first, count := make(map[problem]*Alert), t.countPrevious()
	shared := make(map[*Alert]bool)
	for i := range alerts {
		a := &alerts[i]
		active := a.State == Due || a.State == Pending
		if !active || !a.ofOpenTransaction() {
			continue
		}
		continues := t.was(a.Key, a.State)
		if !continues {
			count[a.State]++
		}
		p := problem{a.Name, a.Transaction.TransactionalID, a.Topic, a.Step, a.State}
		switch {
		case first[p] == nil:
			first[p] = a
		case continues:
		case count[a.State] > wideIncident, t.was(a.Key, Superseded): // the alert must not begin as other partitions recover
			a.withhold(delay.SameTransaction)
			shared[first[p]] = true
		}
	}
	for a := range shared {
		a.markShared()
	}
}

// countPrevious counts the previous alerts on open transactions by state. They use the limit first,
// wherever they are in the list.
func (t *Tracker) countPrevious() map[State]int {
	count := make(map[State]int)
	for _, before := range t.previous {
		if before.ofOpenTransaction() {
			count[before.State]++
		}
	}
	return count
}

// markShared says in an alert's text that it stands for other partitions.
func (a *Alert) markShared() {
	if !strings.HasSuffix(a.Detail, sharedAlert) { // an unreadable partition keeps its text
		a.Detail = sentences(a.Detail, sharedAlert)
	}
}

// ofOpenTransaction reports whether an alert is on a partition that an ongoing transaction holds.
func (a *Alert) ofOpenTransaction() bool {
	return a.Kind.Level == condition.Partition && a.Transaction != nil && a.Transaction.Verdict == lag.OngoingTransaction
}
