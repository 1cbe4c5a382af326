package collector

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// before30 are the API versions of Kafka 2.8 and Redpanda, where a request
// covers one group.
var before30 = map[kmsg.Key]int16{kmsg.OffsetFetch: 7, kmsg.FindCoordinator: 3}

// Brokers without batched group APIs get one request per group, and none is
// wasted. The number of other requests is unchanged.
func TestGroupsOfBrokersBefore30(t *testing.T) {
	for _, serial := range []bool{true, false} {
		sim := newCluster(t, 3)
		sim.highest = before30
		sim.topic("orders", 3)
		for i := range 200 {
			sim.group(fmt.Sprintf("g%03d", i), int32(i%2+1)).commit("orders", int32(i%3), int64(i%5))
		}
		s := NewSweeper(sim, Options{NoPendingCommits: true, Serial: serial, Disabled: noLookUps})
		for n := range 2 {
			sample := s.Sweep(t.Context())
			want := map[string]int{
				"Metadata": 1, "ListGroups": 3, "DescribeGroups": 2, "OffsetFetch": 200,
				"log start offset": 3, "high watermark": 3, "last stable offset": 3, "log end offset": 3,
			}
			if got := count(sim.take()); !maps.Equal(got, want) {
				t.Errorf("sweep %d: requests %v, want %v", n, got, want)
			}
			if len(sample.Groups) != 200 || len(sample.Missed) > 0 {
				t.Errorf("sweep %d: %d groups, missed %s", n, len(sample.Groups), missed(sample))
			}
			for i := range 200 {
				want := fmt.Sprintf("classic/consumer Stable at %d, 1 members, assigned [], commits orders-%d@%d", i%2+1, i%3, i%5)
				if got := showGroup(groupNamed(sample, fmt.Sprintf("g%03d", i))); got != want {
					t.Errorf("sweep %d: %s, want %s", n, got, want)
				}
			}
		}
	}
}

// Unbatched requests are capped and rotate through the groups. The remaining
// groups are reported as collection errors.
func TestGroupsBeyondTheUnbatchedLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.highest = before30
		sim.topic("orders", 1)
		for i := range groups.MaxUnbatched + 100 {
			sim.group(fmt.Sprintf("g%04d", i), 1).commit("orders", 0, 3)
		}
		s := NewSweeper(sim, Options{NoPendingCommits: true, Serial: true, Disabled: noLookUps})
		for n := range 2 {
			sample := s.Sweep(t.Context())
			if got := count(sim.take())["OffsetFetch"]; got != groups.MaxUnbatched {
				t.Errorf("sweep %d: %d requests, want %d", n, got, groups.MaxUnbatched)
			}
			if got, want := missed(sample), "[broker 1: deadline 100]"; got != want {
				t.Errorf("sweep %d: missed %s, want %s", n, got, want)
			}
			for i := range sample.Groups {
				if g := &sample.Groups[i]; g.CommitsRead != (i < groups.MaxUnbatched-100*n || i >= groups.MaxUnbatched+100-100*n) {
					t.Errorf("sweep %d: the commits of %s were read: %v", n, g.Name, g.CommitsRead)
				}
			}
		}
	})
}

// Coordinator failovers and deleted groups are detected as with batched
// requests.
func TestGroupsOfBrokersBefore30Move(t *testing.T) {
	sim := newCluster(t, 3)
	sim.highest = before30
	sim.topic("orders", 1)
	for i := range 50 {
		sim.group(fmt.Sprintf("g%02d", i), 1).commit("orders", 0, 3)
	}
	s := NewSweeper(sim, Options{Serial: true, Disabled: noLookUps})
	s.Sweep(t.Context())
	for _, g := range sim.groups {
		g.move(2).unlist()
	}
	for _, g := range sim.groups[:10] {
		g.delete()
	}
	sim.take()
	sample := s.Sweep(t.Context())
	calls := count(sim.take())
	if calls["FindCoordinator"] != 50 || calls["OffsetFetch"] != 50 {
		t.Errorf("%d FindCoordinator and %d OffsetFetch requests, want one a group", calls["FindCoordinator"], calls["OffsetFetch"])
	}
	if len(sample.Groups) != 40 || len(sample.Missed) > 0 {
		t.Errorf("%d groups, missed %s", len(sample.Groups), missed(sample))
	}
	for i := range sample.Groups {
		if g := &sample.Groups[i]; !g.CommitsRead || g.Coordinator != 2 {
			t.Errorf("%s: %s", g.Name, showGroup(g))
		}
	}
}

// If more groups move at once than the unbatched limit allows, the rest are
// reported with that reason. They are found after the first ones.
func TestMovedGroupsBeyondTheUnbatchedLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.highest = map[kmsg.Key]int16{kmsg.FindCoordinator: 3}
		sim.topic("orders", 1)
		for i := range groups.MaxUnbatched + 100 {
			sim.group(fmt.Sprintf("g%04d", i), 1).commit("orders", 0, 3)
		}
		s := NewSweeper(sim, Options{Serial: true, Disabled: noLookUps})
		s.Sweep(t.Context())
		var relists []func()
		for _, g := range sim.groups {
			relists = append(relists, g.move(2).unlist())
		}
		sim.take()
		sample := s.Sweep(t.Context())
		if got := count(sim.take())["FindCoordinator"]; got != groups.MaxUnbatched {
			t.Errorf("%d requests, want %d", got, groups.MaxUnbatched)
		}
		if got, want := missed(sample), "[broker 2: deadline 100]"; got != want || sample.Missed[0].API != lag.APIFindCoordinator || !strings.Contains(sample.Missed[0].Detail, "groups.include") {
			t.Errorf("missed %v, want %v", sample.Missed, want)
		}
		if len(sample.Groups) != groups.MaxUnbatched {
			t.Errorf("%d groups, want %d", len(sample.Groups), groups.MaxUnbatched)
		}
		for _, relist := range relists[:groups.MaxUnbatched] {
			relist()
		}
		sample = s.Sweep(t.Context())
		if len(sample.Groups) != groups.MaxUnbatched+100 || len(sample.Missed) > 0 {
			t.Errorf("then: %d groups, missed %s", len(sample.Groups), missed(sample))
		}
	})
}

// A broker that hangs midway costs its timeout once, and its groups' committed
// offsets.
func TestBrokerBefore30Hangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.highest = before30
		sim.topic("orders", 2)
		for i := range 100 {
			sim.group(fmt.Sprintf("g%02d", i), int32(i%2+1)).commit("orders", 0, 3)
		}
		fetched := 0
		sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
			sim.set(func() {
				if broker == 1 && req.Key() == kmsg.OffsetFetch.Int16() {
					fetched++
					if fetched > 20 {
						sim.hung[1] = true
					}
				}
			})
			return nil, nil
		}
		s := NewSweeper(sim, Options{Disabled: noLookUps})
		begun := time.Now()
		sample := s.Sweep(t.Context())
		if took := time.Since(begun); took > 1100*time.Millisecond {
			t.Errorf("the sweep took %v", took)
		}
		if got, want := missed(sample), "[broker 1: timeout 1]"; got != want {
			t.Errorf("missed %s, want %s", got, want)
		}
		for i := range sample.Groups {
			if g := &sample.Groups[i]; g.Coordinator == 2 && !g.CommitsRead {
				t.Errorf("the commits of %s were not read", g.Name)
			}
		}
		s.brokers.Wait()
	})
}

// If a broker is too slow to query all its groups, the responses so far are
// kept and the next sweep queries other groups. Its other data is still read.
func TestSlowBrokerBefore30(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.highest = before30
		sim.topic("orders", 2)
		for i := range 1000 {
			sim.group(fmt.Sprintf("g%03d", i), int32(i%2+1)).commit("orders", 0, 3)
		}
		sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
			if broker == 1 && req.Key() == kmsg.OffsetFetch.Int16() {
				time.Sleep(800 * time.Millisecond)
			}
			return nil, nil
		}
		s := NewSweeper(sim, Options{NoPendingCommits: true, Disabled: noLookUps, BrokerTimeout: time.Second, Deadline: 9 * time.Second})
		const fetched = 1 + 4*broker.PipelineDepth // until three quarters of 4.5 s are over
		for n := range 2 {
			sample := s.Sweep(t.Context())
			if got, want := missed(sample), fmt.Sprintf("[broker 1: deadline %d]", 500-fetched); got != want {
				t.Errorf("sweep %d: missed %s, want %s", n, got, want)
			}
			if len(sample.Groups) != 1000 {
				t.Fatalf("sweep %d: %d groups", n, len(sample.Groups))
			}
			for i := range sample.Groups {
				if g := &sample.Groups[i]; g.CommitsRead != (i%2 == 1 || i == 0 || (i/2-1)/(fetched-1) == n) {
					t.Errorf("sweep %d: the commits of %s were read: %v", n, g.Name, g.CommitsRead)
				}
			}
			if got, want := showOffsets(partition(t, sample, "orders", 0)), "0 5 7 7"; got != want {
				t.Errorf("sweep %d: offsets %s, want %s", n, got, want)
			}
		}
		s.brokers.Wait()
	})
}

// Pending commits are also requested unbatched, and never from a broker that
// would always report none.
func TestPendingCommitsOfOldBrokers(t *testing.T) {
	for _, c := range []struct {
		version  int16
		requests int
		want     string
		missed   string
	}{
		{9, 1, "[{orders [1]}]", "[]"},
		{8, 1, "[{orders [1]}]", "[]"},
		{7, 3, "[{orders [1]}]", "[]"},
		{6, 0, "unknown", "[broker 2: api_missing 1]"},
	} {
		t.Run(fmt.Sprint("v", c.version), func(t *testing.T) {
			sim := newCluster(t, 2)
			sim.highest = map[kmsg.Key]int16{kmsg.OffsetFetch: c.version}
			sim.calm("orders", 2)
			sim.reveal(onTopics, kafka.ConsumerOffsetsTopic)
			for i := range 3 {
				sim.group(fmt.Sprint("g", i), 2).commit("orders", 0, 3).commitPending("orders", 1)
			}
			sample := NewSweeper(sim, Options{Serial: true, Disabled: noLookUps}).Sweep(t.Context())
			if n := count(sim.take())[string(lag.APIPendingOffsets)]; n != c.requests {
				t.Errorf("%d requests, want %d", n, c.requests)
			}
			for i := range 3 {
				if got := pendingOf(sample, fmt.Sprint("g", i)); got != c.want {
					t.Errorf("g%d: pending %s, want %s", i, got, c.want)
				}
			}
			if got := missed(sample); got != c.missed {
				t.Errorf("missed %s, want %s", got, c.missed)
			}
		})
	}
}
