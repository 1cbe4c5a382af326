package condition

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestWhenADeadlineCannotWait(t *testing.T) {
	for reason, c := range map[string]struct {
		stuck, provisional bool
		lasted, left       time.Duration
		want               bool
	}{
		"as long as a stop":           {lasted: 6 * minute, left: hour, want: true},
		"an ordinary pause":           {lasted: 6*minute - 1, left: hour},
		"an unknown group is stuck":   {stuck: true, provisional: true, lasted: 6 * minute, left: hour},
		"an unknown group is slow":    {provisional: true, lasted: 6 * minute, left: hour, want: true},
		"waiting leaves no time":      {lasted: 4 * minute, left: 5 * minute, want: true},
		"waiting leaves time":         {lasted: 4 * minute, left: 5*minute + 1},
		"a third of the time is used": {lasted: minute, left: 5 * minute, want: true},
		"less is used":                {lasted: minute, left: 5*minute + 1},
		"a replay of expired records": {lasted: minute},
	} {
		s := evaluation{policy: &Policy{StillAfter: minute, StoppedAlertsAfter: alertAfter}}
		h := &history.Subject{GroupView: &lag.GroupView{}, TopicView: &lag.GroupTopicView{Expectation: lag.Expectation{Provisional: c.provisional}}}
		if got := s.cannotWait(h, c.stuck, c.lasted, c.left); got != c.want {
			t.Errorf("%s: %t", reason, got)
		}
	}
}

// A new exporter finds a group whose next record has used 59 minutes of an hour. The cleaner
// does not reach the tombstones of one that is blocked.
func TestWhichGroupsNearADeadlineAreStuck(t *testing.T) {
	for state, want := range map[lag.GroupState]bool{
		lag.StateBlocked: false, lag.StateLost: true, lag.StateInactive: true, lag.StateStopped: true, lag.StateConsuming: false,
	} {
		first := behind(50, 59*minute)
		first.State = state
		if state == lag.StateStopped {
			first.WaitingFor = minute
		}
		view := readerView(first, late(lag.StateBlocked, 1, 0))
		view.Retention = map[string]lag.Retention{"t": {Read: true, Tombstones: lag.KnownInt(hour)}}
		for i := range view.Topics[0].Partitions {
			p := &view.Topics[0].Partitions[i]
			p.Below, p.StalledFor = true, hour
		}
		if got := NewTracker(Policy{}).Judge(view).Holds(RetentionImminent, reader); got != want {
			t.Errorf("%s: %t", state, got)
		}
	}
}

// A burst takes 15 or 35 minutes to read, and its first record has 40 minutes left.
func TestABurstMustEndInHalfTheTimeLeft(t *testing.T) {
	for minutes, want := range map[lag.Offset]bool{15: false, 35: true} {
		set := run{length: fault + 8*minute, behave: with(retained(10*hour, 10*hour-40*minute), service(1, 1, bulk(minutes*600, reads(120))))}.last()
		if got := due(set, RetentionImminent); got != want {
			t.Errorf("%d minutes: %t", minutes, got)
		}
	}
}

// The retention alerts wait until a job has missed its run. An objective can warn before that.
func TestAWrittenObjectiveWarnsWithinAJobsInterval(t *testing.T) {
	nightly := run{
		length: 5 * hour, behave: with(retained(6*hour, 0), visits(30*minute, leaves)),
		settings:  lag.Policy{CommitInterval: func(string) time.Duration { return 24 * hour }},
		objective: Objective{Age: 4 * hour, Configured: true},
	}
	var first time.Duration
	nightly.each(func(now time.Duration, set *Set) {
		if first == 0 && due(set, LagSeconds) {
			first = now
		}
	})
	if want := 30*minute + 4*hour + 5*minute; first.Round(minute) != want {
		t.Errorf("the ticket is due after %v, want %v", first, want)
	}
}
