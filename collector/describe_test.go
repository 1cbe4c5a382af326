package collector

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// TestGroupKinds checks that each group type is described with its own API.
func TestGroupKinds(t *testing.T) {
	for _, c := range []struct {
		reason string
		build  func(*cluster)
		want   string
		missed string
	}{
		{"members and their assignments", func(sim *cluster) {
			sim.group("g", 1).join().assign("orders")
		}, "classic/consumer Stable at 1, 2 members, assigned [orders], commits", "[]"},
		{"a KIP-848 member's target assignment is not reconciled yet", func(sim *cluster) {
			sim.emptyGroup("g", 1).joinConsumer("m0", "orders", "payments")
			edit(sim, func(r *kmsg.ConsumerGroupDescribeResponse) {
				a := &r.Groups[0].Members[0].Assignment
				a.TopicPartitions = slices.DeleteFunc(a.TopicPartitions, func(p kmsg.AssignmentTopicPartition) bool { return p.Topic == "payments" })
			})
		}, "consumer/consumer Stable at 1, 1 members, assigned [orders 1 at m0 payments 0 on its way], commits", "[]"},
		{"ConsumerGroupDescribe refuses a whole group for one hidden topic", func(sim *cluster) {
			sim.emptyGroup("g", 1).commit("orders", 0, 3).joinConsumer("m0", "payments")
			sim.hide(onTopics, "payments")
		}, "consumer/consumer Stable at 1, commits orders-0@3", "[group g: unauthorized 1]"},
		{"a share group", func(sim *cluster) {
			sim.emptyGroup("g", 1).joinShare("orders")
			edit(sim, func(r *kmsg.DescribeShareGroupOffsetsResponse) {
				partitions := r.Groups[0].Topics[0].Partitions
				partitions[0].StartOffset, partitions[0].Lag = 5, 6
				slices.Reverse(partitions)
			})
		}, "share/share Stable at 1, 1 members, assigned [orders 1 at m0], shares orders-0@5+6 orders-1@-", "[]"},
		{"a streams group is assigned tasks: partitions of all source topics of a subtopology", func(sim *cluster) {
			sim.emptyGroup("g", 1).commit("orders", 1, 4).joinStreams("orders", "payments")
			edit(sim, func(r *kmsg.StreamsGroupDescribeResponse) {
				r.Groups[0].Topology.Subtopologies[0].RepartitionSourceTopics = []kmsg.TopicInfo{{Topic: "orders-repartition"}}
				r.Groups[0].Members[0].Assignment.ActiveTasks[0].Partitions = []int32{1}
				r.Groups[0].Members[0].TargetAssignment.ActiveTasks = nil
			})
		}, "streams/streams Stable at 1, 1 members, assigned [orders 1 at m0 orders-repartition 1 at m0], commits orders-1@4", "[]"},
		{"a subtopology that the topology does not have", func(sim *cluster) {
			sim.emptyGroup("g", 1).joinStreams("orders")
			edit(sim, func(r *kmsg.StreamsGroupDescribeResponse) { r.Groups[0].Topology.Subtopologies[0].SubtopologyID = "7" })
		}, "streams/streams Stable at 1, 1 members, assigned [], commits", "[]"},
		{"StreamsGroupDescribe is refused", func(sim *cluster) {
			sim.emptyGroup("g", 1).commit("orders", 1, 4).joinStreams("payments")
			sim.hide(onTopics, "payments")
		}, "streams/streams Stable at 1, commits orders-1@4", "[group g: unauthorized 1]"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				sim := newCluster(t, 2)
				sim.topic("orders", 2)
				sim.topic("payments", 1)
				sim.topic("orders-repartition", 2)
				c.build(sim)
				sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
				g := groupNamed(sample, "g")
				got := showGroup(g)
				if shares, ok := g.Shares.Get(); ok {
					got += ", shares" + showShares(shares)
				}
				if got != c.want {
					t.Errorf("got  %s\nwant %s", got, c.want)
				}
				if got := missed(sample); got != c.missed {
					t.Errorf("missed %s, want %s", got, c.missed)
				}
				for _, m := range g.MemberList {
					if m.ClientID != "client" || m.Host != "/127.0.0.1" {
						t.Errorf("member %+v", m)
					}
				}
			})
		})
	}
}

// showShares renders a share group's offsets.
func showShares(topics []lag.TopicShares) (text string) {
	for _, t := range topics {
		for _, p := range t.Partitions {
			start, known := p.Start.Get()
			if !known {
				text += fmt.Sprintf(" %s-%d@-", t.Topic, p.Partition)
				continue
			}
			lag, _ := p.Lag.Get()
			text += fmt.Sprintf(" %s-%d@%d+%d", t.Topic, p.Partition, start, lag)
		}
	}
	return text
}

// An assignment of another protocol type is never decoded, even if it looks
// like a consumer assignment.
func TestAssignmentsAreNotGuessed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		g := sim.emptyGroup("g", 1)
		g.protocol = "connect"
		g.join().assign("orders")
		sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
		if a, known := groupNamed(sample, "g").Assignment.Get(); !known || len(a) > 0 {
			t.Errorf("assignment %v, known %v", a, known)
		}
	})
}

// A broker gets no describe request for a group type that it does not host.
func TestRequestsForKindsOfGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 3)
		sim.topic("orders", 1)
		sim.group("g0", 1)
		sim.emptyGroup("g1", 2).joinConsumer("m0")
		sim.emptyGroup("g2", 3).joinShare("orders")
		sim.emptyGroup("g3", 1).joinStreams("orders")
		sim.emptyGroup("g4", 2).joinShare("orders")
		s := NewSweeper(sim, Options{Serial: true, NoPendingCommits: true, Disabled: noLookUps})
		s.Sweep(t.Context())
		got := count(sim.take())
		for _, offsets := range []string{"log start offset", "high watermark", "last stable offset", "log end offset", "Metadata"} {
			delete(got, offsets)
		}
		want := map[string]int{
			"ListGroups": 3, "DescribeGroups": 1, "ConsumerGroupDescribe": 1, "ShareGroupDescribe": 2, "StreamsGroupDescribe": 1,
			"DescribeConfigs": 1,                                 // the isolation level of the share groups
			"OffsetFetch":     2, "DescribeShareGroupOffsets": 2, // the third coordinates a share group alone
		}
		if !maps.Equal(got, want) {
			t.Errorf("requests %v, want %v", got, want)
		}
	})
}

// An assigned topic that the principal may not describe is counted as hidden. A
// deleted topic is not. Neither is requested twice.
func TestHiddenTopics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		sim.topic("secret", 1)
		sim.hide(onTopics, "secret")
		sim.group("g", 1, "secret", "gone", "left-out").commit("orders", 0, 3).commit("secret", 0, 3)
		sim.group("h", 1, "orders")
		s := NewSweeper(sim, Options{Serial: true, Topics: func(name string) bool { return name != "left-out" }})
		for i, metadata := range []int{2, 1, 1} {
			sample := s.Sweep(t.Context())
			if got, want := missed(sample), "[group g: unauthorized 1]"; got != want {
				t.Errorf("sweep %d: missed %s, want %s", i, got, want)
			}
			if got := count(sim.take())["Metadata"]; got != metadata {
				t.Errorf("sweep %d: %d Metadata requests, want %d", i, got, metadata)
			}
		}
		sim.reveal(onTopics, "secret")
		if sample := s.Sweep(t.Context()); len(sample.Missed) > 0 {
			t.Errorf("missed %s", missed(sample))
		}
	})
}

// TestPendingCommits checks which requests are sent, and for which groups.
func TestPendingCommits(t *testing.T) {
	build := func(t *testing.T) *cluster {
		sim := newCluster(t, 2)
		sim.topic("orders", 3)
		sim.topic("payments", 2)
		sim.topic("refunds", 1)
		sim.reveal(onTopics, kafka.ConsumerOffsetsTopic)
		return sim
	}
	// The groups g and gg share a partition of __consumer_offsets.
	for _, c := range []struct {
		reason   string
		change   func(sim *cluster, g *testGroup)
		options  Options
		want     string
		requests int
		missed   string
	}{
		{reason: "no transaction is open on its partition", want: "[]", missed: "[]"},
		{reason: "one is, and nothing is pending", requests: 1, want: "[]", missed: "[]",
			change: func(sim *cluster, g *testGroup) { sim.group("gg", 2).commitPending("orders", 0) }},
		{reason: "one is, on the partition of another group", want: "[]", missed: "[]",
			change: func(sim *cluster, g *testGroup) {
				sim.group("h", 2).commitPending("orders", 0)
			}},
		{reason: "pending, with a commit and without one, on a topic with a commit and on one that is assigned", requests: 1,
			want: "[{orders [0 2]} {payments [1]}]", missed: "[]",
			change: func(sim *cluster, g *testGroup) {
				g.commitPending("orders", 2).commitPending("orders", 0).commitPending("payments", 1).commitPending("refunds", 0)
			}},
		{reason: "switched off", want: "unknown", missed: "[]", options: Options{NoPendingCommits: true},
			change: func(sim *cluster, g *testGroup) { g.commitPending("orders", 0) }},
		{reason: "its partition has no leader", want: "unknown", missed: "[topic __consumer_offsets: no_leader 1]",
			change: func(sim *cluster, g *testGroup) { sim.topics[kafka.ConsumerOffsetsTopic].reportLeader(g.partition, -1) }},
		{reason: "__consumer_offsets is left out", want: "unknown", missed: "[]",
			options: Options{Topics: func(name string) bool { return name != kafka.ConsumerOffsetsTopic }},
			change:  func(sim *cluster, g *testGroup) { g.commitPending("orders", 0) }},
	} {
		for _, versions := range []map[kmsg.Key]int16{nil, before30} {
			t.Run(fmt.Sprint(c.reason, versions), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					sim := build(t)
					sim.highest = versions
					g := sim.group("g", 2, "payments").commit("orders", 0, 3)
					if c.change != nil {
						c.change(sim, g)
					}
					options := c.options
					options.Serial, options.Disabled = true, noLookUps
					sample := NewSweeper(sim, options).Sweep(t.Context())
					if got := pendingOf(sample, "g"); got != c.want {
						t.Errorf("pending %s, want %s", got, c.want)
					}
					if n := count(sim.take())[string(lag.APIPendingOffsets)]; n != c.requests {
						t.Errorf("%d requests, want %d", n, c.requests)
					}
					if got := missed(sample); got != c.missed {
						t.Errorf("missed %s, want %s", got, c.missed)
					}
				})
			})
		}
	}
}

// pendingOf renders the partitions for which a group has pending commits.
func pendingOf(s lag.Sample, group string) string {
	pending, known := groupNamed(s, group).Pending.Get()
	if !known {
		return "unknown"
	}
	return fmt.Sprint(pending)
}

// Timestamp lookups run in rounds, batched per leader. Each round uses the
// results of the previous one.
func TestTimestampLookupsRunInRounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		topic := sim.emptyTopic("orders", 4)
		for offset := range 100 {
			topic.write(batchOf{time: milli(1000 * offset)})
		}
		topic.failOffsets(3, kerr.NotLeaderForPartition, timeIndex)
		seen := map[int]int{}
		advisor := fixed{dates: func(s *lag.Sample) []lag.WantedDate {
			var wants []lag.WantedDate
			for i := range s.Topics[0].Partitions {
				p := &s.Topics[0].Partitions[i]
				seen[i] = len(p.Datings)
				if i == 0 && len(p.Datings) == 2 {
					continue // it knows enough
				}
				wants = append(wants, lag.WantedDate{Topic: "orders", Partition: p.Number, Timestamp: milli(10_500 + 1000*len(p.Datings))})
			}
			return wants
		}}
		s := NewSweeper(sim, Options{Serial: true, Disabled: noLookUps})
		s.advisor = advisor
		sample := s.Sweep(t.Context())
		if n := count(sim.take())[string(lag.APITimestamps)]; n != 2*4 {
			t.Errorf("%d requests, want %d", n, 2*4)
		}
		for i, want := range []int{2, 4, 4, 0} {
			p := partition(t, sample, "orders", i)
			if len(p.Datings) != want {
				t.Errorf("partition %d: %d responses, want %d", i, len(p.Datings), want)
			}
			for n, d := range p.Datings {
				if offset, ok := d.Offset.Get(); !ok || int(offset) != 11+n || !d.Dated.Equal(milli(11_000+1000*n)) {
					t.Errorf("partition %d: response %d is %+v", i, n, d)
				}
			}
		}

		s = NewSweeper(sim, Options{Serial: true, Disabled: noLookUps, NoTimeIndex: true})
		s.advisor = advisor
		sim.take()
		s.Sweep(t.Context())
		if n := count(sim.take())[string(lag.APITimestamps)]; n != 0 {
			t.Errorf("%d requests although switched off", n)
		}
	})
}

// Optional requests are counted under their own names, so that they are not
// mistaken for the base cost of a sweep.
func TestOptionalRequestsAreCountedSeparately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		sim.reveal(onTopics, kafka.ConsumerOffsetsTopic)
		sim.group("g", 1).commit("orders", 0, 3).commitPending("orders", 0)
		o := &recorder{}
		s := NewSweeper(sim, Options{Serial: true, Observer: o, Disabled: noLookUps})
		s.advisor = fixed{
			fetches: []lag.WantedFetch{{Topic: "orders", From: 3}},
			dates: func(s *lag.Sample) []lag.WantedDate {
				return []lag.WantedDate{{Topic: "orders", Timestamp: milli(0)}}
			},
		}
		s.Sweep(t.Context())
		for _, api := range []string{string(lag.APIPendingOffsets), string(lag.APITimestamps), "Fetch"} {
			found := 0
			for request, n := range o.requests {
				if len(request) > len(api) && request[:len(api)+1] == api+" " && request[len(api)+1] == '1' {
					found += n
				}
			}
			if want := map[string]int{string(lag.APIPendingOffsets): 1, string(lag.APITimestamps): 4, "Fetch": 1}[api]; found != want {
				t.Errorf("%d requests %q, want %d: %v", found, api, want, o.requests)
			}
		}
	})
}

// milli returns a time in milliseconds.
func milli(ms int) time.Time { return time.UnixMilli(int64(ms)) }
