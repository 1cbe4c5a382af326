package condition

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

func TestFaultsThatAreCloseTogetherAddUp(t *testing.T) {
	for reason, c := range map[string]struct {
		faults  spans
		counted time.Duration
		due     bool
	}{
		"a broker's restart":        {spans{{0, 4}}, 4 * minute, false},
		"a lasting fault":           {spans{{0, 5}}, 5 * minute, true},
		"two close faults":          {spans{{0, 3}, {8, 10}}, 5 * minute, true},
		"the pause does not count":  {spans{{0, 2}, {7, 9}}, 4 * minute, false},
		"two faults that are apart": {spans{{0, 3}, {9, 11}}, 2 * minute, false},
	} {
		tracker := NewTracker(Policy{})
		var got *Condition
		for _, fault := range c.faults {
			for now := time.Duration(fault[0]) * minute; now <= time.Duration(fault[1])*minute; now += sweepInterval {
				view := &lag.View{Ended: origin.Add(now), Period: sweepInterval, Outages: outage.Set{Fault: &outage.Fault{}}}
				got = tracker.Judge(view).Find(Unavailable, Subject{})
			}
		}
		if got.Counted() != c.counted || got.Due() != c.due {
			t.Errorf("%s: counted %v, due %t", reason, got.Counted(), got.Due())
		}
	}
}
