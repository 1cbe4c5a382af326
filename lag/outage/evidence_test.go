package outage

import (
	"testing"
	"time"
)

var (
	coordinator = Key{OffsetsTopic, 0}
	billing     = Group("billing")
)

// withoutLeader and suspect return readings in which only broker 1 is up.
func withoutLeader(k Key) *Reading {
	return &Reading{Brokers: ids(1), Degraded: []Replication{{k, -1, ids(2), ids(2), 0}}, Coordinators: visible}
}

func suspect(k Key) *Reading {
	return &Reading{Brokers: ids(1), Degraded: []Replication{{k, 1, ids(1, 2, 3), ids(1), 0}}, Coordinators: visible}
}

// observed returns a tracker that has made a reading at epoch, and again after some time.
func observed(r *Reading, after time.Duration) *Tracker {
	t := new(Tracker)
	t.Begin(epoch, r)
	t.Begin(epoch.Add(after), r)
	return t
}

func TestACommitShowsThatAClientIsServed(t *testing.T) {
	const now = 10 * time.Minute
	for name, c := range map[string]struct {
		guessed   bool
		committed time.Duration // after the start of the fault
		want      Service
	}{
		"work from before the fault":  {true, inFlight - time.Second, Unserved},
		"one commit against a guess":  {true, inFlight, Served},
		"commits that continue":       {false, now - commitsContinue + time.Second, Served},
		"commits that have ended":     {false, now - commitsContinue, Unserved},
		"one commit against the fact": {false, inFlight, Unserved},
	} {
		tracker := observed(withoutLeader(orders), now)
		tracker.Depend(billing, []Need{{tracker.Impairment(orders), c.guessed}}, epoch.Add(c.committed))
		if got := tracker.Clock(billing).Service(); got != c.want {
			t.Errorf("%s: service %d, want %d", name, got, c.want)
		}
	}
}

func TestOnlyACommitEndsTheRecoveryEarly(t *testing.T) {
	for _, commits := range []bool{true, false} {
		tracker := new(Tracker)
		for minute := range 3 {
			tracker.Begin(epoch.Add(time.Duration(minute)*time.Minute), withoutLeader(orders))
			tracker.Stop(billing)
		}
		now := epoch.Add(3 * time.Minute)
		tracker.Begin(now, withoutLeader(orders))
		var needs []Need
		if commits {
			needs = []Need{{Impairment: tracker.Impairment(orders)}}
		}
		tracker.Depend(billing, needs, now)
		if paused := tracker.Clock(billing).Paused(); paused == commits {
			t.Errorf("commits %t: paused %t", commits, paused)
		}
	}
}

func TestASuspicionExcusesForALimitedTime(t *testing.T) {
	for after, want := range map[time.Duration]bool{benefitOfDoubt - time.Second: true, benefitOfDoubt: false} {
		tracker := observed(suspect(orders), after)
		if got := tracker.Excuses(tracker.Impairment(orders)); got != want {
			t.Errorf("after %v: excuses %t", after, got)
		}
		if tracker.Clock(Readers(orders)).Paused() {
			t.Errorf("after %v: the readers of a partition with a leader are paused", after)
		}
	}
}

func TestOnlyALaterCommitThroughASuspectRefutesIt(t *testing.T) {
	for name, c := range map[string]struct {
		through Key
		after   time.Time
		refutes bool
	}{
		"a later commit":      {coordinator, epoch, true},
		"an earlier commit":   {coordinator, epoch.Add(-time.Second), false},
		"another coordinator": {Key{OffsetsTopic, 1}, epoch, false},
	} {
		tracker := observed(suspect(coordinator), time.Minute)
		tracker.Committed(c.through, c.after)
		if tracker.Suspected() == c.refutes {
			t.Errorf("%s: suspected %t", name, tracker.Suspected())
		}
	}
}

func TestOnlyAWaitForACoordinatorHidesWhetherKafkaWorks(t *testing.T) {
	for key, wide := range map[Key]bool{orders: false, coordinator: true, {TransactionTopic, 0}: true} {
		tracker := observed(withoutLeader(key), time.Minute)
		tracker.Wait(billing, tracker.Impairment(key))
		set := tracker.End()
		if !set.Fault.Affects(SomePartitions) || set.Fault.Affects(Coordinators) != wide || set.SeenWorking == wide {
			t.Errorf("%v: fault %+v, seen working %t", key, set.Fault, set.SeenWorking)
		}
	}
}

func TestOnlyAProvenFaultFromBeforeTheStartIsPresumed(t *testing.T) {
	healthy := &Reading{Brokers: ids(1, 2, 3), Coordinators: visible}
	for name, c := range map[string]struct {
		first, second *Reading
		want          bool
	}{
		"inherited":   {withoutLeader(orders), withoutLeader(orders), true},
		"new":         {healthy, withoutLeader(orders), false},
		"a suspicion": {suspect(orders), suspect(orders), false},
	} {
		tracker := new(Tracker)
		tracker.Begin(epoch, c.first)
		tracker.Begin(epoch.Add(time.Minute), c.second)
		tracker.Presume(billing, tracker.Impairment(orders))
		if got := tracker.End().Presumed != nil; got != c.want {
			t.Errorf("%s: presumed %t", name, got)
		}
	}
}
