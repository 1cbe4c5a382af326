package incident

import (
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// An application that fails on a record has two symptoms: its group stops, and its transactions abort or time
// out. A stop's alert gets the label of that application only once it has failed for long enough to page, and by
// then each symptom would have an incident. Alert.Aborting links them from the first abort.

// ofOtherSymptom returns the open incident of a stopped group's producer, or of a failing producer's group. It
// returns nil if there is none.
func (s *homes) ofOtherSymptom(a *alert.Alert) (found *Incident) {
	consider := func(i *Incident) {
		if i != nil && i.OfAlerts() && i.End.IsZero() && (found == nil || i.ID > found.ID) {
			found = i
		}
	}
	switch {
	case a.Name == condition.Stopped.Alert && a.Aborting != "":
		consider(s.newest[trait{sort: ofApplication, name: a.Aborting}])
	case a.Kind.Level == condition.Application:
		for subject, stop := range s.stops {
			if stop.aborting != a.Application() {
				continue
			}
			consider(stop.home)
			if due := s.due[stopKey(subject)]; due != nil {
				consider(due.incident())
			}
		}
	}
	return found
}
