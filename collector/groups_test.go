package collector

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// showGroup renders a group of a sample.
func showGroup(g *lag.Group) string {
	if g == nil {
		return "none"
	}
	text := fmt.Sprintf("%s/%s %s at %d", g.Type, g.ProtocolType, g.State, g.Coordinator)
	if n, ok := g.Members.Get(); ok {
		text += fmt.Sprintf(", %d members", n)
	}
	if topics, ok := g.Assignment.Get(); ok {
		text += fmt.Sprintf(", assigned %v", showAssignment(g, topics))
	}
	if !g.CommitsRead {
		return text
	}
	text += ", commits"
	for _, t := range g.Commits {
		for _, c := range t.Partitions {
			offset, ok := c.Offset.Get()
			text += fmt.Sprintf(" %s-%d@%d", t.Topic, c.Partition, offset)
			if !ok {
				text += "?"
			}
		}
	}
	return text
}

// showAssignment renders the assignments. It shows only topic names if the
// first member has partition 0 of each.
func showAssignment(g *lag.Group, topics []lag.TopicAssignment) []string {
	var list []string
	for _, t := range topics {
		text := t.Topic
		for i, p := range t.Partitions {
			switch {
			case p.Member < 0:
				text += fmt.Sprintf(" %d on its way", p.Partition)
			case i > 0 || p.Partition > 0 || p.Member > 0:
				text += fmt.Sprintf(" %d at %s", p.Partition, g.MemberList[p.Member].ID)
			}
		}
		list = append(list, text)
	}
	return list
}

func TestGroups(t *testing.T) {
	for _, c := range []struct {
		reason string
		build  func(*cluster)
		want   string
		missed string
	}{
		{"a classic group", func(sim *cluster) {
			sim.group("g", 1, "orders").commit("orders", 0, 3)
		}, "classic/consumer Stable at 1, 1 members, assigned [orders], commits orders-0@3", "[]"},
		{"a KIP-848 group", func(sim *cluster) {
			sim.topic("payments", 1)
			g := sim.emptyGroup("g", 2).commit("orders", 0, 3)
			g.joinConsumer("m0", "payments", "orders")
			for i := 1; i < 7; i++ {
				g.joinConsumer(fmt.Sprint("m", i))
			}
		}, "consumer/consumer Stable at 2, 7 members, assigned [orders 1 at m0 payments], commits orders-0@3", "[]"},
		{"a broker before ListGroups v5 reports no type", func(sim *cluster) {
			sim.group("g", 1)
			edit(sim, func(r *kmsg.ListGroupsResponse) {
				for i := range r.Groups {
					r.Groups[i].GroupType = ""
				}
			})
		}, "/consumer Stable at 1, 1 members, assigned [], commits", "[]"},
		{"a share group has no commits", func(sim *cluster) {
			sim.emptyGroup("g", 1).joinShare("absent")
		}, "share/share Stable at 1, 1 members, assigned []", "[]"},
		{"a streams group has commits", func(sim *cluster) {
			sim.emptyGroup("g", 1).commit("orders", 1, 4).joinStreams("orders")
		}, "streams/streams Stable at 1, 1 members, assigned [orders 1 at m0], commits orders-1@4", "[]"},
		{"a group that only commits", func(sim *cluster) {
			sim.emptyGroup("g", 1).commit("orders", 1, 4)
		}, "classic/ Empty at 1, 0 members, assigned [], commits orders-1@4", "[]"},
		{"Connect assigns connectors, not partitions", func(sim *cluster) {
			g := sim.emptyGroup("g", 1)
			g.protocol = "connect"
			g.join().assign("orders")
		}, "classic/connect Stable at 1, 1 members, assigned [], commits", "[]"},
		{"no assignment is known in a rebalance", func(sim *cluster) {
			sim.group("g", 1).join()
		}, "classic/consumer PreparingRebalance at 1, 2 members, commits", "[]"},
		{"a committed offset for a nonexistent partition is included", func(sim *cluster) {
			sim.topic("wide", 73).editMetadata(keepPartitionZero)
			sim.group("g", 1).commit("wide", 72, 500).commit("wide", 0, 4)
		}, "classic/consumer Stable at 1, 1 members, assigned [], commits wide-0@4 wide-72@500", "[]"},
		{"a negative offset means no committed offset", func(sim *cluster) {
			sim.group("g", 1).commit("orders", 0, -1).commit("orders", 1, 4)
		}, "classic/consumer Stable at 1, 1 members, assigned [], commits orders-1@4", "[]"},
		{"unusual group names", func(sim *cluster) {
			sim.group("a:\"\\\n", 2)
			sim.group("g", 2)
			sim.emptyGroup("", 1).commit("orders", 0, 1)
		}, "classic/consumer Stable at 2, 1 members, assigned [], commits", "[]"},
		{"not authorized", func(sim *cluster) {
			sim.group("g", 1)
			sim.fail(1, simkafka.ErrGroupAuthorizationFailed, kmsg.OffsetFetch)
		}, "classic/consumer Stable at 1, 1 members, assigned []", "[group g: unauthorized 1]"},
		{"its coordinator is loading", func(sim *cluster) {
			sim.group("g", 1)
			sim.fail(1, simkafka.ErrCoordinatorLoadInProgress, kmsg.OffsetFetch)
		}, "classic/consumer Stable at 1, 1 members, assigned []", "[group g: no_coordinator 1]"},
		{"deleted since it was listed", func(sim *cluster) {
			sim.group("g", 1)
			sim.fail(1, simkafka.ErrGroupIDNotFound, kmsg.OffsetFetch)
		}, "none", "[]"},
	} {
		for _, versions := range []map[kmsg.Key]int16{nil, before30} {
			t.Run(fmt.Sprint(c.reason, versions), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					sim := newCluster(t, 2)
					sim.highest = versions
					sim.topic("orders", 2)
					c.build(sim)
					sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
					if got := showGroup(groupNamed(sample, "g")); got != c.want {
						t.Errorf("got  %s\nwant %s", got, c.want)
					}
					if got := missed(sample); got != c.missed {
						t.Errorf("missed %s, want %s", got, c.missed)
					}
					if !slices.IsSortedFunc(sample.Groups, func(a, b lag.Group) int { return slices.Compare([]byte(a.Name), []byte(b.Name)) }) {
						t.Errorf("groups are not in order")
					}
				})
			})
		}
	}
}

func TestOffsetFetchPartitionErrorGivesNoOffset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 2)
		sim.group("g", 1)
		edit(sim, func(resp *kmsg.OffsetFetchResponse) {
			resp.Groups = []kmsg.OffsetFetchResponseGroup{{Group: "g", Topics: []kmsg.OffsetFetchResponseGroupTopic{{
				Topic: "orders", Partitions: []kmsg.OffsetFetchResponseGroupTopicPartition{{Partition: 1, Offset: -1, ErrorCode: 29}, {Partition: 0, Offset: 3}},
			}}}}
		})
		sample := NewSweeper(sim, Options{NoPendingCommits: true, Serial: true}).Sweep(t.Context())
		if got, want := showGroup(groupNamed(sample, "g")), "classic/consumer Stable at 1, 1 members, assigned [], commits orders-0@3 orders-1@0?"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if got, want := missed(sample), "[group g: unauthorized 1]"; got != want {
			t.Errorf("missed %s, want %s", got, want)
		}
	})
}

// Kafka may return a partition twice if OffsetFetch for all partitions races
// with a commit. A duplicate series would fail the scrape.
func TestDuplicateCommittedOffsets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 2)
		sim.topic("parcels", 1)
		sim.group("g", 1)
		edit(sim, func(resp *kmsg.OffsetFetchResponse) {
			topic := func(name string, partitions ...kmsg.OffsetFetchResponseGroupTopicPartition) kmsg.OffsetFetchResponseGroupTopic {
				return kmsg.OffsetFetchResponseGroupTopic{Topic: name, Partitions: partitions}
			}
			at := func(partition int32, offset int64) kmsg.OffsetFetchResponseGroupTopicPartition {
				return kmsg.OffsetFetchResponseGroupTopicPartition{Partition: partition, Offset: offset}
			}
			resp.Groups = []kmsg.OffsetFetchResponseGroup{{Group: "g", Topics: []kmsg.OffsetFetchResponseGroupTopic{
				topic("parcels", at(0, 7)),
				topic("orders", at(1, 4), at(0, 3), at(1, 6), at(1, 5)),
				topic("parcels", at(0, 7)),
			}}}
		})
		sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
		if got, want := showGroup(groupNamed(sample, "g")), "classic/consumer Stable at 1, 1 members, assigned [], commits orders-0@3 orders-1@6 parcels-0@7"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func TestGroupMovesInTheSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.topic("orders", 1)
		g := sim.group("g", 1).commit("orders", 0, 3)
		sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
			if req.Key() == kmsg.OffsetFetch.Int16() {
				g.move(2).unlist() // after it was listed and described at 1
			}
			return nil, nil
		}
		sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
		if got, want := showGroup(groupNamed(sample, "g")), "classic/consumer Stable at 2, 1 members, assigned [], commits orders-0@3"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if len(sample.Missed) > 0 {
			t.Errorf("missed %s", missed(sample))
		}
		calls := sim.take()
		if n := count(calls)["FindCoordinator"]; n != 1 {
			t.Errorf("%d FindCoordinator requests, want 1", n)
		}
		read := slices.IndexFunc(calls, func(c call) bool { return c.name == "high watermark" })
		fetched := slices.IndexFunc(calls, func(c call) bool { return c == call{2, "OffsetFetch"} })
		if fetched < 0 || read < fetched {
			t.Errorf("the commits were not read before the high watermark:\n%s", names(calls))
		}
	})
}

// During a coordinator failover, every broker briefly responds without an error
// and none lists the group.
func TestUnlistedGroupDuringFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.topic("orders", 1)
		g := sim.group("g", 1).commit("orders", 0, 3)
		s := NewSweeper(sim, Options{Serial: true})
		s.Sweep(t.Context())

		sim.simulator.Install(simbroker.DelayLoading{Loading: time.Second})
		relist := edit(sim, func(r *kmsg.ListGroupsResponse) { r.ErrorCode, r.Groups = 0, nil })
		g.move(2)
		for _, c := range []struct {
			reason string
			after  time.Duration
			want   string
			missed string
		}{
			{"the new coordinator loads", 0, "none", "[group g: no_coordinator 1]"},
			{"the new coordinator knows it", time.Second, "classic/consumer  at 2, commits orders-0@3", "[]"},
		} {
			sim.simulator.Advance(c.after)
			sample := s.Sweep(t.Context())
			if got := showGroup(groupNamed(sample, "g")); got != c.want {
				t.Errorf("%s: got %s, want %s", c.reason, got, c.want)
			}
			if got := missed(sample); got != c.missed {
				t.Errorf("%s: missed %s, want %s", c.reason, got, c.missed)
			}
		}

		relist()
		if got, want := showGroup(groupNamed(s.Sweep(t.Context()), "g")), "classic/consumer Stable at 2, 1 members, assigned [], commits orders-0@3"; got != want {
			t.Errorf("listed again: got %s, want %s", got, want)
		}
	})
}

// A broker that is loading groups returns an error instead of its list. The
// previous sweep's groups are then requested by name.
func TestBrokerLoadingGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.topic("orders", 2)
		sim.group("elsewhere", 2).commit("orders", 0, 1)
		sim.group("loaded", 1).commit("orders", 0, 3)
		sim.group("empty", 1)
		sim.emptyGroup("modern", 1).commit("orders", 1, 4).joinConsumer("m0")
		sim.emptyGroup("sharing", 1).joinShare("absent")
		loads := sim.group("loads", 1).commit("orders", 0, 5)
		deleted := sim.group("deleted", 1).commit("orders", 1, 6)
		moving := sim.group("mover", 1).commit("orders", 1, 7)
		s := NewSweeper(sim, Options{NoPendingCommits: true, Serial: true, Disabled: noLookUps})
		if sample := s.Sweep(t.Context()); len(sample.Groups) != 8 || len(sample.Missed) > 0 {
			t.Fatalf("%d groups, missed %s", len(sample.Groups), missed(sample))
		}
		sim.take()

		deleted.delete()
		relist := moving.move(2).unlist()
		sim.group("unheard of", 1)
		sim.simulator.Install(simbroker.DelayLoading{Broker: 1, Loading: time.Second})
		loads.move(2).move(1)
		for i := range 2 {
			sample := s.Sweep(t.Context())
			for name, want := range map[string]string{
				"elsewhere":  "classic/consumer Stable at 2, 1 members, assigned [], commits orders-0@1",
				"loaded":     "classic/consumer Stable at 1, 1 members, assigned [], commits orders-0@3",
				"empty":      "classic/consumer Stable at 1, 1 members, assigned [], commits",
				"modern":     "consumer/consumer Stable at 1, 1 members, assigned [], commits orders-1@4",
				"sharing":    "share/share Stable at 1, 1 members, assigned []",
				"mover":      "classic/consumer  at 2, commits orders-1@7",
				"loads":      "none",
				"deleted":    "none",
				"unheard of": "none",
			} {
				if got := showGroup(groupNamed(sample, name)); got != want {
					t.Errorf("sweep %d: %s is %s, want %s", i, name, got, want)
				}
			}
			wantMissed := "[broker 1: no_coordinator 1 group loads: no_coordinator 1 group mover: no_coordinator 1]"
			if i > 0 {
				wantMissed = "[broker 1: no_coordinator 1 group loads: no_coordinator 1]"
			}
			if got := missed(sample); got != wantMissed {
				t.Errorf("sweep %d: missed %s, want %s", i, got, wantMissed)
			}
			if n := len(sim.take()); n > 2+8*2+2 { // and the share group's description and offsets
				t.Errorf("sweep %d: %d requests", i, n)
			}
		}
		relist()
		sim.simulator.Advance(time.Second)
		if sample := s.Sweep(t.Context()); len(sample.Groups) != 8 || len(sample.Missed) > 0 {
			t.Errorf("loaded: %d groups, missed %s", len(sample.Groups), missed(sample))
		}
	})
}

// Describing both group types takes nearly the whole request budget. A group that moved is still
// read, a deleted one is forgotten, and no broker's offsets are lost.
func TestDisputedGroupsAreSettledBeyondTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		topic := sim.topic("orders", 4)
		for i, broker := range sim.brokers {
			sim.group(fmt.Sprint("c", i), broker).commit("orders", 0, 3)
			sim.emptyGroup(fmt.Sprint("m", i), broker).joinConsumer("m0")
		}
		moved := sim.group("moved", 1).commit("orders", 1, 3)
		deleted := sim.group("deleted", 1).commit("orders", 1, 3)
		s := NewSweeper(sim, Options{NoPendingCommits: true, Serial: true, Disabled: noLookUps})
		s.Sweep(t.Context())

		moved.move(2).unlist()
		deleted.delete()
		for sweep := range 3 {
			sample := s.Sweep(t.Context())
			for i := range topic.leaders {
				if got := showOffsets(partition(t, sample, "orders", i)); got != "0 5 7 7" {
					t.Errorf("sweep %d: partition %d has offsets %s", sweep, i, got)
				}
			}
			if len(sample.Groups) != 5 || len(sample.Missed) > 0 {
				t.Errorf("sweep %d: %d groups, missed %s; want 5 and nothing", sweep, len(sample.Groups), missed(sample))
			}
		}
	})
}

// TestDeletedGroup checks that a deleted group is gone at the next sweep and is
// requested only once.
func TestDeletedGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.topic("orders", 1)
		sim.group("g", 2).commit("orders", 0, 3)
		sim.group("other", 1)
		s := NewSweeper(sim, Options{Serial: true})
		s.Sweep(t.Context())
		sim.groups[0].delete()
		sim.take()
		for i, want := range []int{1, 0} {
			sample := s.Sweep(t.Context())
			if got := showGroup(groupNamed(sample, "g")); got != "none" || len(sample.Missed) > 0 {
				t.Errorf("sweep %d: got %s, missed %s", i, got, missed(sample))
			}
			if got := count(sim.take())["FindCoordinator"]; got != want {
				t.Errorf("sweep %d: %d FindCoordinator requests, want %d", i, got, want)
			}
		}
	})
}

// A former coordinator that has not learned of the change still lists the
// group.
func TestGroupListedTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, stale := range []int32{1, 2} {
			sim := newCluster(t, 2)
			sim.topic("orders", 1)
			sim.group("g", 3-stale).commit("orders", 0, 3)
			edit(sim, func(r *kmsg.ListGroupsResponse) {
				r.Groups = []kmsg.ListGroupsResponseGroup{{Group: "g", ProtocolType: "consumer", GroupState: "Stable", GroupType: "classic"}}
			})
			sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
			if len(sample.Groups) != 1 || sample.Groups[0].Coordinator != lag.BrokerID(3-stale) || !sample.Groups[0].CommitsRead {
				t.Errorf("broker %d is stale: groups %+v", stale, sample.Groups)
			}
		}
	})
}

// The previous sweep's offset and member counts determine how many groups go
// into one request.
func TestGroupBatchSizeFollowsThePreviousSweep(t *testing.T) {
	matrix.SkipUnlessFull(t)
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		topic := sim.emptyTopic("orders", 30_000)
		for i := range 4 {
			g := sim.group(fmt.Sprint("g", i), 1)
			for partitions := range slices.Chunk(topic.orAll(nil), 10_000) {
				g.commitEach("orders", partitions, 3)
			}
		}
		edit(sim, func(r *kmsg.DescribeGroupsResponse) {
			for i := range r.Groups {
				r.Groups[i].Members = slices.Repeat(r.Groups[i].Members, 15_000)
			}
		})
		s := NewSweeper(sim, Options{NoPendingCommits: true, Serial: true, Disabled: noLookUps})
		s.Sweep(t.Context())
		sim.take()
		sample := s.Sweep(t.Context())
		got := count(sim.take())
		want := map[string]int{
			"Metadata": 1, "ListGroups": 1, "DescribeGroups": 4, "OffsetFetch": 2,
			"log start offset": 1, "high watermark": 1, "last stable offset": 1, "log end offset": 1,
		}
		if !maps.Equal(got, want) {
			t.Errorf("requests %v, want %v", got, want)
		}
		for i := range sample.Groups {
			if g := &sample.Groups[i]; !g.CommitsRead || g.Members != lag.KnownInt(15_000) {
				t.Errorf("group %s was not read whole", g.Name)
			}
		}
	})
}
