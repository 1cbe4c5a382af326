package alert

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestAStuckApplicationPagesOnce(t *testing.T) {
	for name, c := range map[string]struct {
		application             string
		stopsAfter, stopPagesIn time.Duration
		stop, stall             State
	}{
		"the stop is due first":      {application: "billing", stop: Due, stall: Superseded},
		"the stall is due first":     {application: "billing", stopPagesIn: 15 * time.Minute, stop: Superseded, stall: Due},
		"the group stops much later": {application: "billing", stopsAfter: 12 * time.Minute, stop: Due, stall: Due},
		"the names are only similar": {application: "billing-reports", stop: Due, stall: Due},
	} {
		s := working()
		s.policy.StoppedAlertsAfter = c.stopPagesIn
		s.conditions.Reconfigure(s.policy)
		s.open(c.application, lag.OngoingTransaction, time.Hour)
		s.run(c.stopsAfter, s.catchUp)
		s.run(40*time.Minute - c.stopsAfter)
		stop, stall, deadline := s.find(condition.Stopped).State, s.find(condition.Stalled).State, s.find(condition.NearTimeout).State
		if stop != c.stop || stall != c.stall || deadline != Due {
			t.Errorf("%s: the stop is %s, the stall %s and the deadline %s", name, stop, stall, deadline)
		}
	}
}

func TestAStallThatOutlastsItsGroupsStopPages(t *testing.T) {
	s := working()
	s.open("billing", lag.OngoingTransaction, time.Hour)
	s.run(12 * time.Minute)
	s.run(delay.Settle-sweepInterval, s.catchUp)
	s.expect(t, "LSOStalled pending, GroupStopped ended")
	s.run(2*sweepInterval, s.catchUp)
	s.expect(t, "LSOStalled due, GroupStopped ended")
}
