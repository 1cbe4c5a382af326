package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Stop is a time in which reports showed a group as stopped on a topic, but no alert on that was due. Once one
// is, the alert takes its place in the incident.
type Stop struct {
	Group       string `json:"group"`
	Topic       string `json:"topic"`
	Application string `json:"application,omitempty"`
	Team        string `json:"team,omitempty"`
	// Start is when the commit became late. End is zero while the stop lasts.
	Start time.Time `json:"start"`
	End   time.Time `json:"end,omitzero"`
}

// openStop is a stop that no view has seen end.
type openStop struct {
	Stop
	// home lists the stop. It is nil once an alert has taken the stop's place.
	home *Incident
	// partitions are those on which reports last showed it. An empty list means all.
	partitions []int32
	// aborting is that field of its alert.
	aborting string
	// seen is when a view last had its condition.
	seen time.Time
}

// stopKey returns the key of the page on a stop.
func stopKey(subject condition.Subject) alert.Key {
	return alert.Key{Name: condition.Stopped.Alert, Subject: subject}
}

// beginStops enters the stops that reports show into their incidents. It runs before the view's alerts look
// for theirs.
func (s *homes) beginStops(result judge.Result) {
	for n := range result.Alerts.All {
		a := &result.Alerts.All[n]
		if a.Name != condition.Stopped.Alert || a.State == alert.Ended {
			continue
		}
		stop := s.stops[a.Subject]
		shown := cmp.Or(holding(result, condition.Stopped, a), holding(result, a.Kind, a))
		switch due := s.due[a.Key]; {
		case due != nil:
			s.link(due.incident(), a)
		case stop != nil && stop.home != nil:
			s.follow(stop, a)
		}
		switch {
		case stop != nil:
		case a.State == alert.Due:
			stop = &openStop{}
		case shown != nil:
			stop = &openStop{Stop: Stop{Group: a.Group, Topic: a.Topic, Application: a.Application(), Team: a.Team, Start: a.Since}}
			stop.enter(s.of(a))
		default:
			continue
		}
		s.stops[a.Subject], stop.seen, stop.aborting = stop, s.view.Ended, a.Aborting
		if shown != nil {
			stop.partitions = stop.partitions[:0]
			for _, row := range shown.Rows {
				stop.partitions = append(stop.partitions, row.Partition)
			}
		}
	}
}

// holding returns the condition of a kind on an alert's subject if reports show it, or else nil.
func holding(result judge.Result, kind *condition.Kind, a *alert.Alert) *condition.Condition {
	if c := result.Conditions.Find(kind, a.Subject); c != nil && c.Holds() {
		return c
	}
	return nil
}

// follow applies what has become known about a stop's application. A stall of its producer, for example, can
// become an incident only after the stop has.
func (s *homes) follow(stop *openStop, a *alert.Alert) {
	if !stop.home.OfAlerts() || a.Application() == "" {
		return
	}
	s.index()
	other := s.cause(a)
	if i := s.newest[trait{sort: ofApplication, name: a.Application()}]; other == nil && i != nil && i.End.IsZero() {
		other = i
	}
	if other != nil && other != stop.home && len(stop.home.Alerts) == 0 {
		stop.leave()
		stop.enter(other)
	}
	s.link(stop.home, a)
}

// endStops applies the stops that an alert has replaced, and those that a view shows to be over.
func (h *History) endStops(view *lag.View) {
	for subject, stop := range h.stops {
		if stop.home != nil && h.due[stopKey(subject)] != nil {
			stop.leave()
		}
		switch {
		case stop.seen.Equal(view.Ended):
		case stop.home == nil:
			delete(h.stops, subject)
		default:
			if ending, over := stop.ending(view); over {
				delete(h.stops, subject)
				stop.end(view.Ended, ending)
			}
		}
	}
}

// ending reports whether and how a stop has ended, in a view without its condition.
func (s *openStop) ending(view *lag.View) (ending Ending, over bool) {
	if view.Failure != "" || view.Hides(s.Topic) || view.Outages.Clock(outage.Group(s.Group)).Paused() {
		return "", false
	}
	var states []lag.GroupState
	if g := view.Group(s.Group); g != nil {
		for t := range g.AllTopics {
			for row := range t.AllPartitions {
				if t.Topic == s.Topic && (len(s.partitions) == 0 || slices.Contains(s.partitions, row.Partition)) {
					states = append(states, row.State)
				}
			}
		}
	}
	fails := func(state lag.GroupState) bool { return state != lag.StateConsuming && state != lag.StateCaughtUp }
	switch {
	case len(states) == 0:
		return Unknown, alert.Deleted(view, s.seen)
	case slices.ContainsFunc(states, fails):
		return Unknown, !slices.Contains(states, lag.StateUnknown)
	}
	return GroupRecovered, true
}

func (s *openStop) enter(i *Incident) {
	s.home = i
	i.due++
	i.Stops = appendNew(i.Stops, s.Stop)
	if i.OfAlerts() && s.Start.Before(i.Start) {
		i.Start = s.Start
	}
}

func (s *openStop) leave() {
	s.home.due--
	s.home.Stops = slices.DeleteFunc(slices.Clone(s.home.Stops), func(listed Stop) bool { return listed == s.Stop })
	s.home = nil
}

func (s *openStop) end(at time.Time, ending Ending) {
	i := s.home
	i.due--
	i.noteEnd(at, ending)
	if n := slices.Index(i.Stops, s.Stop); n >= 0 {
		i.Stops = slices.Clone(i.Stops) // callers hold the old list
		i.Stops[n].End = at
	}
}
