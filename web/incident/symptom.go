package incident

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// An application that fails on a record has two symptoms: its group stops, and its transactions abort or time
// out. The judge names the producer on a stop only once it has failed for long enough to page, and by then
// each symptom would have an incident.

// sameOnset is how far apart the two symptoms can seem to begin. A commit is late only after a minute, and a
// Fetch can find the first timeout two minutes late.
const sameOnset = 3 * time.Minute

// A symptom is a stopped group or a failing application, with its incident.
type symptom struct {
	name  string
	since time.Time
	*Incident
}

// ofOtherSymptom returns the open incident of a stopped group's producer, or of a failing producer's group. It
// returns nil if there is none.
func (s *homes) ofOtherSymptom(a *alert.Alert) (found *Incident) {
	consider := func(group, producer symptom, i *Incident) {
		if i != nil && i.OfAlerts() && s.oneFailure(group, producer) && (found == nil || i.ID > found.ID) {
			found = i
		}
	}
	switch {
	case a.Name == condition.Stopped.Alert:
		for _, producer := range s.failing.Related(a.Group, "") {
			consider(symptom{name: a.Group, since: a.Since}, producer, producer.Incident)
		}
	case a.Kind.Level == condition.Application:
		for subject, stop := range s.stops {
			group := symptom{subject.Group, stop.Start, stop.home}
			if due := s.due[stopKey(subject)]; due != nil {
				group.since, group.Incident = due.Start, due.incident()
			}
			consider(group, symptom{name: a.Application(), since: a.Since}, group.Incident)
		}
	}
	return found
}

// oneFailure reports whether two symptoms belong together. Names that are only similar count if both began together.
func (s *homes) oneFailure(group, producer symptom) bool {
	likeness := s.view.Likeness(group.name, producer.name, "")
	together := likeness == identity.Similar && group.since.Sub(producer.since).Abs() <= sameOnset
	return !s.view.DeclaredApart(group.name, producer.name) && (likeness == identity.Equal || together)
}
