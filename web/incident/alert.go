package incident

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Alert is one stretch of time in which an alert was due.
type Alert struct {
	Name     string `json:"alert"`
	Severity string `json:"severity"`
	// Summary is the title with which the alert became due.
	Summary string `json:"summary"`

	// The subject. Fields that do not apply are absent.
	Group           string        `json:"group,omitempty"`
	Topic           string        `json:"topic,omitempty"`
	Partition       *int32        `json:"partition,omitempty"`
	Application     string        `json:"application,omitempty"`
	TransactionalID string        `json:"transactional_id,omitempty"`
	Broker          *lag.BrokerID `json:"broker,omitempty"`
	Affects         string        `json:"affects,omitempty"`
	Team            string        `json:"team,omitempty"`

	// Start is when the problem began, and Due when the alert became due. End is zero while it is due. An
	// event, such as a timeout, ends with its last occurrence, which is earlier than its alert ends.
	Start time.Time `json:"start"`
	Due   time.Time `json:"due"`
	End   time.Time `json:"end,omitzero"`

	page bool
}

// IsPage reports whether the alert is a page, and not a ticket.
func (a Alert) IsPage() bool { return a.page }

// PagesFirst returns a copy of some alerts, with the pages before the tickets.
func PagesFirst[A interface{ IsPage() bool }](alerts []A) []A {
	var pages, tickets []A
	for _, a := range alerts {
		if a.IsPage() {
			pages = append(pages, a)
		} else {
			tickets = append(tickets, a)
		}
	}
	return append(pages, tickets...)
}

func newAlert(a *alert.Alert, now time.Time) Alert {
	out := subjectOf(a)
	out.Name, out.Severity, out.Summary, out.page = a.Name, a.Severity(), a.Title, a.Critical()
	out.Start, out.Due = a.Since, now
	return out
}

// subjectOf returns an Alert that has only a subject.
func subjectOf(a *alert.Alert) Alert {
	out := Alert{Group: a.Group, Topic: a.Topic, Application: a.Application(), Affects: string(a.Affects), Team: a.Team}
	out.Partition, out.Broker = a.Numbers()
	if a.Transaction != nil {
		out.TransactionalID = a.Transaction.TransactionalID
	}
	return out
}

func partitionOf(a *alert.Alert) Partition {
	n, _ := strconv.ParseInt(a.Partition, 10, 32) // a condition wrote it
	return Partition{a.Topic, int32(n)}
}

// dueIn returns the due alerts of a set, pages first.
func dueIn(alerts *alert.Set) []alert.Alert {
	if n := slices.IndexFunc(alerts.All, func(a alert.Alert) bool { return a.State != alert.Due }); n >= 0 {
		return alerts.All[:n]
	}
	return alerts.All
}

// dueAlert is an alert that was due in the last view.
type dueAlert struct {
	Alert
	// entries has one element, unless the alert has outlasted a stall or a fault and continues for the next.
	entries []entry
	// occurred is the last occurrence of an event. It is zero for any other alert.
	occurred time.Time
}

// entry is the place of an alert in Incident.Alerts.
type entry struct {
	*Incident
	index int // or omitted
}

const omitted = -1

func (d *dueAlert) incident() *Incident { return d.entries[len(d.entries)-1].Incident }

// observeAlerts enters the alerts that have become due into their incidents, and ends those that are not
// due any more. It runs after the view's other incidents are known.
func (h *History) observeAlerts(result judge.Result, homes *homes, changes *Changes) {
	due, before := dueIn(result.Alerts), maps.Clone(h.due)
	if len(due)+len(before) == 0 {
		return
	}
	titled := make(map[*Incident]bool)
	for n := range due {
		a := &due[n]
		d := before[a.Key]
		if d == nil {
			d = &dueAlert{Alert: newAlert(a, result.View.Ended)}
			d.enter(homes.of(a))
			changes.Alerts = append(changes.Alerts, AlertChange{d.incident().ID, d.Alert})
		} else if next := h.ongoingCause(a); next != nil && next != d.incident() {
			d.enter(next)
		}
		d.occurred = time.Time{}
		if a.Kind.Event {
			d.occurred = a.Since
		}
		h.due[a.Key] = d
		delete(before, a.Key)
		d.incident().noteFailures(a.Failed)
		if i := d.incident(); !titled[i] {
			titled[i] = true
			i.setTitle(a)
		}
	}
	h.endAlerts(before, result, changes)
}

// enter adds a due alert to an incident.
func (d *dueAlert) enter(i *Incident) {
	i.due++
	i.urgency = max(i.urgency, urgencyOf(d.Alert))
	if !i.hasRoomFor(d.Alert) {
		i.OmittedAlerts++
		d.entries = append(d.entries, entry{i, omitted})
		return
	}
	d.entries = append(d.entries, entry{i, len(i.Alerts)})
	i.Alerts = append(i.Alerts, d.Alert)
}

// setTitle names the most urgent alert of a view. No ticket replaces a page, and a stall or a fault keeps
// the alert with which it ended.
func (i *Incident) setTitle(a *alert.Alert) {
	if i.Alert == "" || i.End.IsZero() && (a.Critical() || i.urgency < paged) {
		i.Alert, i.Summary = a.Name, a.Title
	}
}

// noteFailures remembers the transactional IDs and topics behind an alert on an application.
func (i *Incident) noteFailures(failed condition.FailedIDs) {
	for id := range failed {
		i.FailedIDs = appendNew(i.FailedIDs, id)
		for _, topic := range failed.TopicsOf(id) {
			i.FailedTopics = appendNew(i.FailedTopics, topic)
		}
	}
}

// endAlerts ends the alerts that were due in the previous view, but are not in this one. A new judge, which
// a reload with other brokers makes, ends none by its silence until it has read the cluster.
func (h *History) endAlerts(missing map[alert.Key]*dueAlert, result judge.Result, changes *Changes) {
	if len(missing) == 0 {
		return
	}
	copied := make(map[*Incident]bool)
	end := func(key alert.Key, ending Ending) {
		d := missing[key]
		delete(missing, key)
		delete(h.due, key)
		d.End = result.View.Ended
		if !d.occurred.IsZero() {
			d.End = lag.Later(d.occurred, d.Start)
		}
		for _, e := range d.entries {
			e.due--
			e.noteEnd(d.End, ending)
			if !copied[e.Incident] { // callers hold the old list
				copied[e.Incident], e.Alerts = true, slices.Clone(e.Alerts)
			}
			if e.index != omitted {
				e.Alerts[e.index].End = d.End
			}
		}
		changes.Alerts = append(changes.Alerts, AlertChange{d.incident().ID, d.Alert})
	}
	for n := range result.Alerts.All {
		switch a := &result.Alerts.All[n]; {
		case missing[a.Key] == nil:
		case a.Recovered:
			end(a.Key, GroupRecovered)
		default:
			end(a.Key, AlertEnded)
		}
	}
	if !result.Alerts.Current {
		return
	}
	for key := range missing {
		end(key, AlertEnded)
	}
}
