package alert

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestOnlyAProblemAfterTheStartIsWitnessed(t *testing.T) {
	watching := func(s *scene, length time.Duration, partitions ...int32) {
		s.amend = func(v *lag.View) { v.Scope = lag.Known([]lag.Watch{{Topic: "orders", Partitions: partitions}}) }
		s.run(length, s.catchUp)
	}
	for name, c := range map[string]struct {
		before    func(*scene)
		witnessed bool
	}{
		"a new exporter":          {func(s *scene) { s.run(condition.StartPeriod-2*time.Minute, s.catchUp) }, false},
		"an established exporter": {func(s *scene) { s.run(condition.StartPeriod, s.catchUp) }, true},
		"an exporter that has been blind": {func(s *scene) {
			s.failed = true
			s.run(time.Hour, s.catchUp)
			s.failed = false
			s.run(condition.StartPeriod-2*time.Minute, s.catchUp)
		}, false},
		"a sidecar gains a partition": {func(s *scene) {
			watching(s, condition.StartPeriod, 0)
			watching(s, time.Minute, 0, 1)
		}, false},
		"a sidecar loses a partition": {func(s *scene) {
			watching(s, condition.StartPeriod, 0, 1)
			watching(s, time.Minute, 1)
		}, true},
	} {
		s := newScene()
		c.before(s)
		s.run(10 * time.Minute)
		if a := s.find(condition.Stopped); a.State != Due || a.Witnessed() != c.witnessed {
			t.Errorf("%s: the stop is %q, witnessed %t", name, a.State, a.Witnessed())
		}
	}
}

func TestOnlyAReloadThatRaisesTheThresholdOutranksEarlierExporters(t *testing.T) {
	s := newScene()
	s.run(7 * time.Minute)
	for _, threshold := range []time.Duration{5 * time.Minute, time.Hour} {
		s.policy.StoppedAlertsAfter = threshold
		s.conditions.Reconfigure(s.policy)
		s.alerts.Reconfigure(options)
		s.run(time.Minute)
		if a := s.find(condition.Stopped); a.Witnessed() != (threshold == time.Hour) {
			t.Errorf("with a threshold of %v, the stop has witnessed %t", threshold, a.Witnessed())
		}
	}
}

// The rules would otherwise take the second wait for the first, whose ticket is still firing.
func TestALaterWaitOfAnUnlearnedGroupIsWitnessed(t *testing.T) {
	s := newScene()
	s.run(20 * time.Minute)
	s.run(sweepInterval, s.catchUp)
	s.run(40 * time.Minute)
	if a := s.find(condition.MayBeStopped); a.Handover.Unlearned == "" || !a.Witnessed() {
		t.Errorf("the ticket is %q, asks for the limit %q and has witnessed %t", a.State, a.Handover.Unlearned, a.Witnessed())
	}
}

func TestAGapDoesNotMakeAProblemOfTheStartWitnessed(t *testing.T) {
	for name, gap := range map[string]func(*scene, bool){
		"a failed sweep":       func(s *scene, on bool) { s.failed = on },
		"a group is not found": func(s *scene, on bool) { s.groupMissing, s.incomplete = on, on },
	} {
		s := newScene()
		s.run(condition.StartPeriod + 5*time.Minute)
		gap(s, true)
		s.run(2 * sweepInterval)
		gap(s, false)
		s.run(time.Minute)
		if a := s.find(condition.Stopped); a.State != Pending || a.Witnessed() {
			t.Errorf("%s: the stop is %q, witnessed %t", name, a.State, a.Witnessed())
		}
	}
}
