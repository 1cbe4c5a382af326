package condition

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// A commit ends a series of aborts only for its own transactional ID. An application that is fixed and
// restarted can come back with another ID, and the series of the old one then lasts for minutes. If the
// application's group had stopped too, the end of that stop shows the recovery. The old series then begins
// a page only if its producer is seen to fail again.
//
// Without such a group, or with alerts.only_transactions, the last timeout of the old ID can still begin the page.
// A transaction that the old ID has left open pages as a stall in any case, because the new ID does not end it.

// abortDelay is how long after its deadline a transaction is aborted. Coordinators look for timeouts every
// ten seconds by default, and the markers take a moment.
const abortDelay = 30 * time.Second

// noteStops tells each series of aborts whether its application's group is stopped. It must follow the
// finders of the stops.
func (s *evaluation) noteStops() {
	if s.policy.OnlyTransactions {
		return // no page on a group stands for the producer
	}
	for i := range s.set.All {
		stop := &s.set.All[i]
		if commitIsLate := stop.Holds() || stop.ExcusedUntil > 0; stop.Kind.Alert != Stopped.Alert || !commitIsLate {
			continue
		}
		for _, a := range s.failing.Related(stop.Group, s.ApplicationOfGroup(stop.Group)) {
			if s.stopsWith(stop, a) {
				a.stopped = s.Ended
			}
		}
	}
}

// stopsWith reports whether the end of a stop would be the recovery of a related producer.
func (s *evaluation) stopsWith(stop *Condition, a *series) bool {
	if s.Likeness(stop.Group, a.Application, "") != identity.Equal {
		return stop.Due() && stop.Producer == a.Application // the group's page has named the producer
	}
	// A group can stop briefly with each failure. The end of such a stop is no recovery.
	stoppedFor, failingFor := stop.For+s.policy.StillAfter, s.Ended.Sub(a.first)+a.lasted
	return stop.Due() || stoppedFor >= failingFor-sameOnset
}

// withholdOutdatedPages keeps NotCommitting from beginning while all its evidence is older than a recovery.
func (s *evaluation) withholdOutdatedPages() {
	for subject, all := range s.lasting {
		if slices.ContainsFunc(all, s.mayStillFail) {
			continue
		}
		c := s.set.Find(NotCommitting, subject)
		c.delay(delay.FewFailures, delay.Open)
		c.outdated = true
	}
}

// mayStillFail reports whether a series has seen no recovery, or has gone on since. The replaced instance
// can leave a transaction open, which times out after the recovery, so only a later transaction counts.
// So does one that is still open delay.Settle after the recovery.
func (s *evaluation) mayStillFail(a *series) bool {
	if a.stopped.IsZero() || a.stopped.Equal(s.Ended) {
		return true
	}
	recovered := a.stopped.Add(s.Period) // at the latest
	lastBegan := a.last.Add(-a.lasted - s.Period)
	if timedOut := a.lasted == a.timeout; timedOut {
		lastBegan = lastBegan.Add(-abortDelay)
	}
	if lastBegan.After(recovered) {
		return true
	}
	// This page stands for those on an open transaction, so it must not wait for a long timeout.
	stall, settled := s.stallOf(a.producer), s.Ended.Sub(a.stopped) >= delay.Settle
	switch {
	case stall == nil:
		return false
	case a.id == "": // the transaction can be a healthy one of the new ID, whose quick commits no Fetch shows
		return settled && stall.For >= Brief
	}
	return settled || s.Ended.Add(-stall.For).After(recovered)
}

// stallOf returns the stall of a producer's open transaction, or nil.
func (s *evaluation) stallOf(p producer) *Condition {
	for i := range s.set.All {
		c := &s.set.All[i]
		if c.Kind == Stalled && p.includes(c.Cause, c.Topic) {
			return c
		}
	}
	return nil
}

// hasRecovered reports whether the previous view found a subject's NotCommitting outdated.
func (s *evaluation) hasRecovered(subject Subject) bool {
	if s.previous == nil {
		return false
	}
	c := s.previous.Find(NotCommitting, subject)
	return c != nil && c.outdated
}
