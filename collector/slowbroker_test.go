package collector

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// staysFresh checks every second for a while that the view has some partitions, that its sweep began
// at most a minute ago, and that no broker counts as down.
func staysFresh(t *testing.T, r *Runner, d time.Duration, partitions int) {
	t.Helper()
	for began := time.Now(); time.Since(began) < d; time.Sleep(time.Second) {
		v := r.View()
		if age := time.Since(v.Started); v.Expired(time.Now()) || v.PartitionsRead() < partitions || age > time.Minute || v.Outages.Outdated() {
			t.Fatalf("after %v: %s, %v old, brokers %v down; missed %s", time.Since(began), summary(v), age, v.Outages.MissingBrokers(), showMisses(v.Missed))
		}
	}
}

// readsInTurn checks that all partitions are read at least every 70 s, which is in every second sweep.
func readsInTurn(t *testing.T, r *Runner, d time.Duration, healthy, all int) {
	t.Helper()
	for began, read := time.Now(), time.Now(); time.Since(began) < d; {
		staysFresh(t, r, time.Second, healthy)
		if r.View().PartitionsRead() == all {
			read = time.Now()
		} else if time.Since(read) > 70*time.Second {
			t.Fatalf("after %v: %s; missed %s", time.Since(began), summary(r.View()), showMisses(r.View().Missed))
		}
	}
}

// jittered runs a runner whose sweeps start as early and as late as they can, in turn.
func jittered(t *testing.T, sim *cluster) *Runner {
	var turn float64
	r := NewRunner(new(wired).client(t, sim), Options{CensusPeriod: time.Minute, Random: func() float64 {
		turn = 1 - turn
		return turn
	}})
	go r.Run(t.Context())
	time.Sleep(15 * time.Second)
	return r
}

func TestSlowBrokersCostOnlyTheirOwnData(t *testing.T) {
	for _, slow := range [][]int32{{2}, {2, 3}} {
		for _, millis := range []time.Duration{600, 900, 1500, 3000, 5000, 7000, 11_000, 13_000, 18_000, 23_000, 28_000} {
			delay := millis * time.Millisecond
			inBubble(t, fmt.Sprint(slow, " ", delay), func(t *testing.T) {
				sim := troubled(t)
				r := jittered(t, sim)
				sim.delay(delay, func(broker int32, _ kmsg.Request) bool { return slices.Contains(slow, broker) })
				staysFresh(t, r, 5*time.Minute, 6-2*len(slow))
				for _, m := range r.View().Missed {
					if m.Kind != lag.MissDeadline || !slices.ContainsFunc(slow, func(id int32) bool { return m.Resource == lag.BrokerResource(id) }) {
						t.Errorf("missed %+v", m)
					}
				}
				sim.set(func() { sim.before = nil })
				staysFresh(t, r, time.Minute, 6-2*len(slow))
				holds(t, r, time.Minute, allData, true)
			})
		}
	}
}

func TestSlowAPIOfOneBrokerLeavesItsPartitions(t *testing.T) {
	for _, delay := range []time.Duration{9 * time.Second, 20 * time.Second, 25 * time.Second} {
		inBubble(t, delay.String(), func(t *testing.T) {
			sim := troubled(t)
			r := jittered(t, sim)
			sim.delay(delay, func(broker int32, req kmsg.Request) bool { return broker == 2 && isAPI(kmsg.OffsetFetch)(broker, req) })
			staysFresh(t, r, 5*time.Minute, 6)
		})
	}
}

func TestSlowListOffsetsOfOneBrokerStillGivesItsEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := troubled(t)
		r := jittered(t, sim)
		sim.delay(9*time.Second, func(broker int32, req kmsg.Request) bool { return broker == 2 && isAPI(kmsg.ListOffsets)(broker, req) })
		staysFresh(t, r, 2*time.Minute, 4)
		readsInTurn(t, r, 5*time.Minute, 4, 6)
		sim.set(func() { sim.before = nil })
		staysFresh(t, r, time.Minute, 4)
		holds(t, r, time.Minute, allData, true)
	})
}

// The third broker responds at once, but only because it has no offsets to return.
func TestSlowListOffsetsOfAllLeadersGivesCompleteData(t *testing.T) {
	for _, delay := range []time.Duration{9 * time.Second, 15 * time.Second} {
		inBubble(t, delay.String(), func(t *testing.T) {
			sim := newCluster(t, 3)
			sim.calm("orders", 2)
			r := jittered(t, sim)
			sim.delay(delay, isAPI(kmsg.ListOffsets))
			time.Sleep(5 * time.Minute)
			holds(t, r, 5*time.Minute, "2 partitions", true)
		})
	}
}

// In a scope, a sweep reads the groups before it knows the leaders.
func TestSlowCoordinatorLeavesTimeForItsPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := troubled(t)
		r := started(t, new(wired).client(t, sim), Options{Auto: &AutoScope{NamedGroups: true, NamedTopics: true}, Topics: func(name string) bool { return name == "orders" }})
		time.Sleep(15 * time.Second)
		sim.delay(9*time.Second, func(broker int32, _ kmsg.Request) bool { return broker == 2 })
		staysFresh(t, r, 2*time.Minute, 2)
		readsInTurn(t, r, 5*time.Minute, 2, 3)
	})
}

func TestSlowBrokerThatStopsRespondingIsDown(t *testing.T) {
	for _, delay := range []time.Duration{2 * time.Second, 9 * time.Second, 25 * time.Second} {
		inBubble(t, delay.String(), func(t *testing.T) {
			sim := troubled(t)
			r := jittered(t, sim)
			sim.delay(delay, func(broker int32, _ kmsg.Request) bool { return broker == 2 })
			staysFresh(t, r, 2*time.Minute, 4)
			sim.set(func() { sim.hung[2] = true })
			for range 150 {
				time.Sleep(time.Second)
				if v := r.View(); v.Expired(time.Now()) || v.PartitionsRead() < 4 || time.Since(v.Started) > time.Minute {
					t.Fatalf("while it hangs: %s, %v old", summary(v), time.Since(v.Started))
				}
			}
			if down := r.View().Outages.MissingBrokers(); !slices.Equal(down, []int32{2}) {
				t.Errorf("the brokers %v are down", down)
			}
		})
	}
}

// The view of a frozen exporter is one that no sweep replaces.
func TestViewWithASlowBrokerExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := troubled(t)
		r := jittered(t, sim)
		sim.delay(9*time.Second, func(broker int32, _ kmsg.Request) bool { return broker == 2 })
		time.Sleep(3 * time.Minute)
		if v := r.View(); !v.Expired(v.Ended.Add(91 * time.Second)) {
			t.Errorf("the view lasts for three times %v", v.Period)
		}
	})
}
