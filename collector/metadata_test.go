package collector

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/simbroker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// stale makes broker 1, and any brokers partitioned with it, report the state
// from before the network partition: it leads orders-0, which is blocked at
// offset 5. The other brokers report the next broker as leader and the
// transaction as ended.
func stale(sim *cluster, others ...int32) {
	next := int32(len(others) + 2)
	orders := sim.placed("orders", []int32{1, next}, []int32{2, 3}, []int32{3, 2}).write(batchOf{last: 4})
	y := sim.transaction("y", orders, 0)
	for _, id := range append(others, 1) {
		sim.simulator.Install(simbroker.CutOff{Broker: simkafka.BrokerID(id)})
	}
	orders.move(0, next)
	y.end(kgo.TryCommit)
}

// A network-partitioned broker keeps acting as leader and returns stale
// metadata. It is never the source in two consecutive sweeps, so its partitions
// never get a hanging verdict. Once another broker reports newer state, its
// metadata is ignored.
func TestNetworkPartitionedBroker(t *testing.T) {
	for _, oneAddress := range []bool{false, true} {
		t.Run(fmt.Sprintf("one address %v", oneAddress), func(t *testing.T) {
			sim := newCluster(t, 3)
			sim.oneAddress = oneAddress
			stale(sim)
			s := NewSweeper(sim, Options{Serial: true, LookUpAfter: time.Nanosecond})
			tracker := tracker.New(lag.Settings{Period: 10 * time.Second})
			for n := range 9 {
				sample := s.Sweep(t.Context())
				v := tracker.Observe(sample)
				want := "-"
				if n == 0 { // no other broker has been queried
					want = "unknown not_yet_confirmed y"
				}
				if got := blocker(v, "orders", 0); got != want {
					t.Errorf("sweep %d: %s, want %s", n, got, want)
				}
				if calls := sim.take(); len(calls) > 2+8*3 {
					t.Errorf("sweep %d: %d requests", n, len(calls))
				}
				if p := partition(t, sample, "orders", 0); n > 0 && p.Leader != 2 {
					t.Errorf("sweep %d: led by %d", n, p.Leader)
				}
			}
		})
	}
}

// A network-partitioned broker without stale leaderships still misses topics
// that are created, deleted or recreated. Those topics must not flap as the
// metadata source rotates, unless the next broker is partitioned too.
func TestStaleTopicListsDoNotFlap(t *testing.T) {
	for _, c := range []struct {
		brokers int
		cutOff  []int32
		want    string
	}{
		{4, []int32{4}, "shown"},
		{4, []int32{2, 3}, "comes and goes"},
		{4, []int32{1, 4}, "comes and goes"},
		{4, []int32{2, 4}, "not shown"},
		{5, []int32{2, 4}, "not shown"},
	} {
		t.Run(fmt.Sprint(c.cutOff, " of ", c.brokers), func(t *testing.T) {
			if got := newsOf(t, c.brokers, c.cutOff); got != c.want {
				t.Errorf("changes: %s, want %s", got, c.want)
			}
		})
	}
}

// newsOf reports whether changes that some brokers have missed appear within
// one rotation and then stay visible.
func newsOf(t *testing.T, brokers int, cutOff []int32) string {
	sim := newCluster(t, brokers)
	orders, deleted, again := sim.topic("orders", 3), sim.topic("old", 1), sim.topic("again", 1)
	s := NewSweeper(sim, Options{Serial: true, Disabled: noLookUps})
	shows := func(want ...*testTopic) bool {
		sample := s.Sweep(t.Context())
		if calls := sim.take(); len(calls) > 2+8*brokers {
			t.Errorf("%d requests", len(calls))
		}
		return slices.EqualFunc(sample.Topics, want, func(got lag.Topic, want *testTopic) bool {
			return got.Name == want.name && got.ID == want.id
		})
	}
	for range 2 {
		if !shows(again, deleted, orders) {
			t.Fatal("the first sweeps do not show the original topics")
		}
	}
	original := sim.metadata()
	override(sim, func(broker int32, _ kmsg.Request, r *kmsg.MetadataResponse) {
		if slices.Contains(cutOff, broker) {
			r.Topics = slices.Clone(original.Topics)
		}
	})
	deleted.delete()
	again.delete()
	again, fresh := sim.topic("again", 1), sim.topic("fresh", 1)
	first, old := -1, 0
	for n := range 12 {
		isNew := shows(again, fresh, orders)
		switch {
		case isNew && first < 0:
			first = n
		case !isNew && first >= 0:
			old++
		}
	}
	switch {
	case first < 0 || first > brokers-2:
		return "not shown"
	case old > 0:
		return "comes and goes"
	}
	return "shown"
}

// If every broker reports older state, as after a restore from backup, that
// state is accepted.
func TestClusterThatIsRestored(t *testing.T) {
	sim, backup := newCluster(t, 3), newCluster(t, 3) // with the same cluster and topic IDs
	sim.topic("orders", 3).reelect(0)
	backup.topic("orders", 3)
	s := NewSweeper(sim, Options{Serial: true})
	s.Sweep(t.Context())
	sim.simulator = backup.simulator
	for n := range 3 {
		sim.take()
		sample := s.Sweep(t.Context())
		if got, want := showOffsets(partition(t, sample, "orders", 0)), "0 5 7 7"; got != want || len(sample.Missed) > 0 {
			t.Errorf("sweep %d: offsets %s, want %s; missed %s", n, got, want, missed(sample))
		}
		if n, requested := n, count(sim.take())["Metadata"]; n > 0 && requested != 1 {
			t.Errorf("sweep %d: Metadata was requested %d times", n, requested)
		}
	}
}

// An unresponsive broker affects only its own data, for any request timeout.
// The cases are: it is the first seed, its turn in the rotation comes, or it is
// the second source after a topic change.
func TestUnresponsiveBrokerDoesNotBlockMetadata(t *testing.T) {
	const period = time.Second
	for _, timeout := range []time.Duration{0, 750 * time.Millisecond} {
		for silent := int32(1); silent <= 3; silent++ {
			for _, since := range []int{0, 3, 4, 5} {
				t.Run(fmt.Sprintf("%v, broker %d since sweep %d", timeout, silent, since), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						ctx, cancel := context.WithCancel(t.Context())
						sim := newCluster(t, 3)
						sim.latency = time.Millisecond
						sim.topic("orders", 3)
						s := NewSweeper(sim, Options{Period: period, BrokerTimeout: timeout})
						for n := range 8 {
							if n == since {
								sim.set(func() {
									sim.hung[silent] = true
									sim.placed("refunds", []int32{silent%3 + 1})
								})
							}
							begun := time.Now()
							sample := s.Sweep(ctx)
							for id := range int32(3) {
								if p := partition(t, sample, "orders", int(id)); id+1 != silent && showOffsets(p) != "0 5 7 7" {
									t.Errorf("sweep %d: orders-%d has %s; missed %s", n, id, showOffsets(p), missed(sample))
								}
							}
							time.Sleep(period - time.Since(begun))
						}
						cancel()
						s.brokers.Wait()
					})
				})
			}
		}
	}
}
