package incident

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/alert"
)

// own is the state of an incident that consists of alerts and stops, because their cause is no incident. It lasts
// from the start of their earliest problem until the last of them ends.
type own struct {
	traits []trait
	// first has only the subject of what began the incident.
	first Alert
	// end and ending are those of the alert that has ended last so far.
	end    time.Time
	ending Ending
}

// OfAlerts reports whether an incident consists of its alerts and stops.
func (i Incident) OfAlerts() bool { return i.own != nil }

// Subject returns the subject of an incident that consists of alerts and stops: that of its first alert, or
// else of the stop with which it began.
func (i Incident) Subject() Alert {
	if len(i.Alerts) > 0 {
		return i.Alerts[0]
	}
	return i.own.first
}

// traitsOf returns what an alert shares with the other alerts on its problem.
//
// For example, billing lags on orders, and then stops there and on refunds. The stop on orders joins the
// lag by its topic, and the stop on refunds joins by its name. A ticket of another name on a third topic is
// another problem.
func traitsOf(a *alert.Alert) (traits []trait) {
	if a.Group != "" {
		traits = []trait{{sort: groupOnTopic, name: a.Group, topic: a.Topic}, {sort: groupWithAlert, name: a.Group, alert: a.Name}}
	}
	if application := a.Application(); application != "" {
		t := trait{sort: ofApplication, name: application}
		if a.Subject.Application != "" {
			t.topic = a.Topic // it is set if unrelated producers share the application
		}
		traits = append(traits, t)
	}
	if traits == nil {
		return []trait{{sort: ofPlace, name: a.Broker, topic: a.Topic}}
	}
	return traits
}

// ownIncident returns the incident of an alert whose cause is none. That can be an ended one, which then
// resumes: the ticket on a backlog is due only some time after the page on its stop has ended.
func (s *homes) ownIncident(a *alert.Alert) *Incident {
	traits := traitsOf(a)
	var i *Incident
	if at := slices.IndexFunc(traits, func(t trait) bool { return s.newest[t].lastedUntil(a.Since) }); at >= 0 {
		i = s.newest[traits[at]]
	} else if i = s.ofOtherSymptom(a); i == nil {
		s.lastID++
		i = &Incident{ID: s.lastID, Start: a.Since, Partitions: []Partition{}, Groups: []string{}, own: &own{first: subjectOf(a)}}
		s.begun = append(s.begun, i)
	}
	if !i.End.IsZero() {
		i.End, i.Ending = time.Time{}, ""
		s.begun = append(s.begun, i)
	}
	if a.Since.Before(i.Start) {
		i.Start = a.Since
	}
	if a.Partition != "" {
		i.Partitions = appendNew(i.Partitions, partitionOf(a))
	}
	s.link(i, a)
	return i
}

// link lets further alerts find an incident by the traits of an alert, which can learn its application late.
func (s *homes) link(i *Incident, a *alert.Alert) {
	if i.own == nil {
		return
	}
	for _, t := range traitsOf(a) {
		if s.newest != nil {
			s.newest[t] = i
		}
		i.own.traits = appendNew(i.own.traits, t)
	}
}

// noteEnd applies the end of an alert. Of alerts that end together, all must show a recovery.
func (i *Incident) noteEnd(at time.Time, ending Ending) {
	if o := i.own; o != nil && (at.After(o.end) || at.Equal(o.end) && ending != GroupRecovered) {
		o.end, o.ending = at, ending
	}
}

// settleOwn opens the incidents that have begun with a view, and ends those without a due alert or a stop.
func (h *History) settleOwn(begun []*Incident, now time.Time, changes *Changes) {
	for _, i := range begun {
		changes.Incidents = append(changes.Incidents, *i)
	}
	if len(begun) > 0 {
		h.ended = slices.DeleteFunc(h.ended, func(i *Incident) bool { return i.End.IsZero() }) // they have resumed
	}
	h.ofAlerts = append(h.ofAlerts, begun...)
	for _, i := range h.ofAlerts {
		switch {
		case i.due > 0:
			continue
		case len(i.Alerts)+len(i.Stops) == 0:
			i.End, i.Ending = now, Merged
		default:
			i.End, i.Ending = i.own.end, i.own.ending
			h.ended = append(h.ended, i)
		}
		changes.Incidents = append(changes.Incidents, *i)
	}
	h.ofAlerts = slices.DeleteFunc(h.ofAlerts, func(i *Incident) bool { return i.due == 0 })
}
