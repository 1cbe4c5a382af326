package condition

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

// A group that a new filter excludes leaves the view just as a deleted one does.
func TestAGroupThatAReloadExcludesIsNotDeleted(t *testing.T) {
	for _, reloads := range []bool{false, true} {
		views, conditions := tracker.New(lag.Settings{Period: sweepInterval}), NewTracker(Policy{})
		behave := service(1, 1, func(c *consumer) { c.deleted = true })
		c := &consumer{members: 1}
		c.partition = c.on(0)
		var set *Set
		for ; c.now < fault+2*time.Minute; c.now += sweepInterval {
			wasListed := !c.deleted
			behave(c)
			if reloads && wasListed && c.deleted {
				conditions.Reconfigure(Policy{})
			}
			set = conditions.Judge(views.Observe(c.sample(views)))
		}
		if removed := set.Holds(OffsetsRemoved, reader); removed == reloads {
			t.Errorf("with a reload: %t; its offsets count as removed: %t", reloads, removed)
		}
	}
}
