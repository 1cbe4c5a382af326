package condition

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// sameOnset is how far apart a group's stop and its producer's failures can seem to begin. A
// Fetch can find the first timeout two minutes late.
const sameOnset = 3 * time.Minute

// joinProducer makes one incident of a group's stop and its own producer that commits nothing. The
// group's page then names the cause, and the producer has no page.
func (s *evaluation) joinProducer(stop *Condition, g *lag.GroupView) {
	if s.policy.OnlyTransactions || stop.Dormant() || !shouldRun(g) {
		return
	}
	// A group without any commit is not excused here, because its producer may abort every offset commit.
	if stop.Excused && !NeverCommitted(g) {
		return
	}
	failure := s.ownFailure(stop, &s.notCommitting)
	if failure == nil {
		return
	}
	dueAfter := s.stoppedAlertsAfter(g)
	if failure.Due() || failure.Application != g.Application {
		dueAfter = s.stoppedBeforeLoss(g) // the group's page_after must not delay the producer's page
	}
	failure.delay(delay.SameApplication, delay.Open)
	stop.Delays = stop.Delays.EndingBy(dueAfter)
	stop.Handover = handover.Request{}
	stop.Excused = false
	stop.Producer = failure.Application
	s.blame(stop, failure)
	stop.Detail = strings.TrimSpace(stop.Detail + " " + failure.describeTopics())
}

// blameSeries names the aborts of a waiting group's own producer, if they come in a row. A group can page before they
// have lasted long enough for joinProducer.
func (s *evaluation) blameSeries(wait *Condition) {
	if failure := s.ownFailure(wait, &s.aborting); failure != nil {
		s.blame(wait, failure)
	}
}

// ownFailure returns the NotCommitting of a stopped group's application, if that is among some applications.
func (s *evaluation) ownFailure(stop *Condition, applications *identity.Index[string]) *Condition {
	related := applications.Related(stop.Group, s.ApplicationOfGroup(stop.Group))
	slices.Sort(related)
	for _, application := range related {
		if failure := s.set.Find(NotCommitting, Subject{Application: application}); s.sameIncident(stop, failure) {
			return failure
		}
	}
	return nil
}

// sameIncident reports whether a stopped group and a failing producer are one application. Kafka
// does not link them, so that takes a declaration or their names. A name that is only similar counts if both began to fail together.
func (s *evaluation) sameIncident(stop, failure *Condition) bool {
	if s.DeclaredApart(stop.Group, failure.Application) {
		return false
	}
	likeness := s.Likeness(stop.Group, failure.Application, "") // one page covers all IDs of the application
	stoppedFor, failingFor := stop.For+s.policy.StillAfter, failure.For+failure.lead
	if likeness == identity.Similar {
		return (stoppedFor - failingFor).Abs() <= sameOnset
	}
	return likeness == identity.Equal
}
