package collector

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// noLookUps disables the transactions collector, for tests of other collectors'
// requests.
var noLookUps = []Collector{Transactions}

// unreplicated creates the topic orders on brokers 1 and 2, which lead its four partitions
// in turn. The followers do not fetch, so each has log start 0, LSO 5, HWM 7 and LEO 9.
func unreplicated(sim *cluster) *testTopic {
	orders := sim.placed("orders", []int32{1, 2}, []int32{2, 1}, []int32{1, 2}, []int32{2, 1})
	orders.write(batchOf{last: 4}).block()
	sim.simulator.Install(simbroker.HoldFetches{Topic: "orders"})
	return orders.write(batchOf{last: 1})
}

func TestSweepReadsInCausalOrder(t *testing.T) {
	sim := newCluster(t, 2)
	unreplicated(sim)
	sim.group("a", 1).commit("orders", 0, 3)
	sim.emptyGroup("b", 2).joinConsumer("m0")
	s := NewSweeper(sim, Options{NoPendingCommits: true, Serial: true, Disabled: noLookUps})
	sample := s.Sweep(t.Context())
	want := strings.Join([]string{
		"-100 Metadata", "1 log start offset", "2 log start offset",
		"1 ListGroups", "1 DescribeGroups", "1 OffsetFetch",
		"2 ListGroups", "2 ConsumerGroupDescribe", "2 OffsetFetch",
		"1 high watermark", "1 last stable offset", "1 log end offset",
		"2 high watermark", "2 last stable offset", "2 log end offset",
	}, "\n")
	if got := names(sim.take()); got != want {
		t.Errorf("requests\n%s\nwant\n%s", got, want)
	}
	if got, want := showOffsets(partition(t, sample, "orders", 1)), "0 5 7 9"; got != want {
		t.Errorf("offsets %s, want %s", got, want)
	}
	if len(sample.Missed) > 0 {
		t.Errorf("missed %s", missed(sample))
	}
}

// With brokers queried in parallel, each step for a partition starts after the
// previous response. All committed offsets are read before any HWM.
func TestStepsNeverOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 3)
		sim.latency = time.Millisecond
		sim.topic("orders", 6)
		for i := range 9 {
			sim.group(fmt.Sprint("g", i), int32(i%3+1)).commit("orders", int32(i%6), 3)
		}
		commits := make(chan time.Time, 100)
		sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
			if _, ok := req.(*kmsg.OffsetFetchRequest); ok {
				time.Sleep(time.Duration(broker) * 5 * time.Millisecond)
				commits <- time.Now()
			}
			return nil, nil
		}
		sample := NewSweeper(sim, Options{NoPendingCommits: true}).Sweep(t.Context())
		close(commits)
		var last time.Time
		for at := range commits {
			if at.After(last) {
				last = at
			}
		}
		for i := range 6 {
			p := partition(t, sample, "orders", i)
			before := last
			for _, s := range []step{highWatermark, lastStable, logEnd} {
				r := s.reading(p)
				if r.Within.Sent.Before(before) {
					t.Errorf("partition %d: %v sent %v before the step before it was answered", i, s, before.Sub(r.Within.Sent))
				}
				before = r.Within.Answered
			}
			if p.LogStart.Within.Answered.After(p.HighWatermark.Within.Sent) {
				t.Errorf("partition %d: the log start was read after the high watermark", i)
			}
		}
	})
}

func TestRequestsDoNotGrowWithPartitionsAndGroups(t *testing.T) {
	want := map[string]int{
		"Metadata": 1, "ListGroups": 3, "DescribeGroups": 3, "ConsumerGroupDescribe": 3, "OffsetFetch": 3,
		"log start offset": 3, "high watermark": 3, "last stable offset": 3, "log end offset": 3,
	}
	for _, c := range []struct{ topics, partitions, groups int }{{2, 10, 6}, {200, 10, 6}, {2, 10, 120}, {1000, 20, 6000}} {
		t.Run(fmt.Sprintf("%d partitions, %d groups", c.topics*c.partitions, c.groups), func(t *testing.T) {
			if c.topics >= 1000 {
				matrix.SkipUnlessFull(t)
			}
			synctest.Test(t, func(t *testing.T) {
				sim := newCluster(t, 3)
				for i := range c.topics {
					sim.emptyTopic(fmt.Sprint("t", i), c.partitions)
				}
				for i := range c.groups {
					g := sim.emptyGroup(fmt.Sprint("g", i), int32(i%10%3+1)).commit("t0", 0, 3)
					if i%6 < 3 {
						g.joinConsumer("m0")
					} else {
						g.join().assign()
					}
				}
				s := NewSweeper(sim, Options{NoPendingCommits: true, Disabled: noLookUps})
				for range 3 {
					s.Sweep(t.Context())
					calls := sim.take()
					if got := count(calls); !maps.Equal(got, want) {
						t.Errorf("requests %v, want %v", got, want)
					}
					if limit := 2 + 8*3; len(calls) > limit {
						t.Errorf("%d requests, above %d", len(calls), limit)
					}
				}
			})
		})
	}
}

func TestRequestsAreSplitBySize(t *testing.T) {
	matrix.SkipUnlessFull(t)
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		topic := sim.emptyTopic("big", kafka.MaxPartitions+1)
		written := []int32{0, kafka.MaxPartitions - 1, kafka.MaxPartitions} // at the edges of the requests
		topic.write(batchOf{last: 4}, written...).block(written...)
		sample := NewSweeper(sim, Options{Serial: true, Disabled: noLookUps}).Sweep(t.Context())
		calls := sim.take()
		if got := count(calls)["high watermark"]; got != 2 {
			t.Errorf("%d requests for the high watermark, want 2", got)
		}
		if len(sample.Missed) > 0 {
			t.Errorf("missed %s", missed(sample))
		}
		for i := range topic.leaders {
			want := "0 0 0 0"
			if slices.Contains(written, int32(i)) {
				want = "0 5 7 7"
			}
			if got := showOffsets(partition(t, sample, "big", i)); got != want {
				t.Fatalf("partition %d: offsets %s", i, got)
			}
		}
		steps := slices.DeleteFunc(calls, func(c call) bool { return c.name != "high watermark" && c.name != "last stable offset" })
		for i, c := range steps {
			if want := []string{"high watermark", "last stable offset"}[i%2]; c.name != want {
				t.Errorf("request %d is for the %s, want the %s back to back", i, c.name, want)
			}
		}
	})
}

func TestPreparedRequestsFollowMetadata(t *testing.T) {
	sim := newCluster(t, 2)
	topic := sim.topic("orders", 2)
	s := NewSweeper(sim, Options{Serial: true})
	var prepared []*kmsg.ListOffsetsRequestTopic
	sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
		if r, ok := req.(*kmsg.ListOffsetsRequest); ok && broker == 1 && stepOf(r) == highWatermark {
			prepared = append(prepared, &r.Topics[0])
		}
		return nil, nil
	}
	s.Sweep(t.Context())
	s.Sweep(t.Context())
	if prepared[0] != prepared[1] {
		t.Error("requests were prepared again though nothing had changed")
	}
	topic.move(0, 2)
	sample := s.Sweep(t.Context())
	if p := partition(t, sample, "orders", 0); p.Leader != 2 || showOffsets(p) != "0 5 7 7" {
		t.Errorf("leader %d, offsets %s after the leader changed", p.Leader, showOffsets(p))
	}
	added := sim.topic("added", 1)
	sample = s.Sweep(t.Context())
	if got := showOffsets(partition(t, sample, "added", 0)); got != "0 5 7 7" {
		t.Errorf("offsets %s of an added topic", got)
	}
	added.delete()
	sample = s.Sweep(t.Context())
	if len(sample.Topics) != 1 || len(sample.Missed) > 0 {
		t.Errorf("topics %v, missed %s after a topic was deleted", sample.Topics, missed(sample))
	}
}

func TestPartitionErrorsAreLocal(t *testing.T) {
	for _, c := range []struct {
		reason string
		change func(*testTopic)
		want   string // offsets of partition 1
		missed string
	}{
		{"no leader", func(t *testTopic) { t.reportLeader(1, -1) }, "- - - -", "[topic orders: no_leader 1]"},
		{"not authorized", func(t *testTopic) {
			t.failOffsets(1, kerr.TopicAuthorizationFailed, logStart, highWatermark, lastStable, logEnd)
		}, "- - - -", "[topic orders: unauthorized 1]"},
		{"a new leader without high watermark", func(t *testTopic) {
			t.failOffsets(1, kerr.OffsetNotAvailable, highWatermark, lastStable)
		}, "0 - - 7", "[topic orders: offset_not_available 1]"},
		{"the last stable offset alone fails: the pair is not known", func(t *testTopic) {
			t.failOffsets(1, kerr.OffsetNotAvailable, lastStable)
		}, "0 - - 7", "[topic orders: offset_not_available 1]"},
		{"the broker returns no log end offset", func(t *testTopic) {
			t.failOffsets(1, kerr.UnsupportedVersion, logEnd)
		}, "0 5 7 -", "[broker 2: api_missing 1]"},
		{"an unexpected error", func(t *testTopic) {
			t.failOffsets(1, kerr.UnknownServerError, lastStable)
		}, "- - - -", "[topic orders: other 1]"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			sim := newCluster(t, 2)
			c.change(sim.topic("orders", 3))
			sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
			if got := showOffsets(partition(t, sample, "orders", 1)); got != c.want {
				t.Errorf("offsets %s, want %s", got, c.want)
			}
			if got := missed(sample); got != c.missed {
				t.Errorf("missed %s, want %s", got, c.missed)
			}
			for _, i := range []int{0, 2} {
				if got := showOffsets(partition(t, sample, "orders", i)); got != "0 5 7 7" {
					t.Errorf("partition %d beside it: offsets %s", i, got)
				}
			}
		})
	}
}

func TestTopicErrorInMetadata(t *testing.T) {
	sim := newCluster(t, 1)
	sim.topic("orders", 1)
	sim.topic("hidden", 1).editMetadata(func(topic *kmsg.MetadataResponseTopic) {
		topic.ErrorCode, topic.Partitions = kerr.TopicAuthorizationFailed.Code, nil
	})
	sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
	if got, want := missed(sample), "[topic hidden: unauthorized 1]"; got != want {
		t.Errorf("missed %s, want %s", got, want)
	}
	if !sample.Topics[0].Unreadable || sample.Topics[1].Unreadable {
		t.Errorf("topics %+v", sample.Topics)
	}
}

// changeLeader changes the leader when the first request of the given step
// reaches its broker.
func changeLeader(sim *cluster, when step, change func()) {
	done := false
	sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
		if r, ok := req.(*kmsg.ListOffsetsRequest); ok && !done && stepOf(r) == when {
			done = true
			change()
		}
		return nil, nil
	}
}

func TestLeaderChangeStartsAgainAtTheHighWatermark(t *testing.T) {
	for _, when := range []step{logStart, highWatermark, lastStable, logEnd} {
		t.Run(when.String(), func(t *testing.T) {
			sim := newCluster(t, 3)
			topic := sim.calm("orders", 3)
			sim.group("g", 1).commit("orders", 0, 3)
			s := NewSweeper(sim, Options{Serial: true, Disabled: noLookUps})
			s.Sweep(t.Context())
			sim.take()
			changeLeader(sim, when, func() {
				topic.move(0, 2)
				topic.write(batchOf{last: 9}, 0).block(0)
			})
			sample := s.Sweep(t.Context())
			p := partition(t, sample, "orders", 0)
			if got, want := showOffsets(p), "0 15 17 17"; got != want || p.Leader != 2 || p.LeaderEpoch != 1 {
				t.Errorf("offsets %s of leader %d in epoch %d; want %s of leader 2 in epoch 1", got, p.Leader, p.LeaderEpoch, want)
			}
			if len(sample.Missed) > 0 {
				t.Errorf("missed %s", missed(sample))
			}
			if p.LastStable.Within.Sent.Before(p.HighWatermark.Within.Answered) {
				t.Error("the last stable offset was requested before the high watermark was known")
			}
			calls := sim.take()
			if len(calls) > 2+8*3 {
				t.Errorf("%d requests, above the budget", len(calls))
			}
			var metadata []int32
			for _, c := range calls {
				if c.name == "Metadata" {
					metadata = append(metadata, c.broker)
				}
			}
			if len(metadata) != 2 || metadata[0] == metadata[1] {
				t.Errorf("Metadata was sent to brokers %v, want two of them: the first was wrong", metadata)
			}
			sample = s.Sweep(t.Context())
			if got, want := showOffsets(partition(t, sample, "orders", 0)), "0 15 17 17"; got != want || len(sample.Missed) > 0 {
				t.Errorf("the sweep after it: offsets %s, missed %s; want %s", got, missed(sample), want)
			}
		})
	}
}

// If the new leader fails, the old leader's offsets are not attributed to it.
func TestSuccessorThatFails(t *testing.T) {
	sim := newCluster(t, 3)
	topic := sim.topic("orders", 1)
	changeLeader(sim, lastStable, func() {
		topic.move(0, 3)
		sim.dead[3] = true
	})
	sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
	if got, want := showOffsets(partition(t, sample, "orders", 0)), "0 - - -"; got != want {
		t.Errorf("offsets %s, want %s", got, want)
	}
	if got, want := missed(sample), "[broker 3: unreachable 1]"; got != want {
		t.Errorf("missed %s, want %s", got, want)
	}
}

// A topic recreated during a sweep is a different topic, and is read in the
// next sweep.
func TestTopicRecreatedInTheSweep(t *testing.T) {
	sim := newCluster(t, 2)
	topic := sim.topic("orders", 1)
	changeLeader(sim, lastStable, func() {
		topic.delete()
		topic = sim.topic("orders", 1)
		topic.move(0, 2)
	})
	s := NewSweeper(sim, Options{Serial: true})
	sample := s.Sweep(t.Context())
	if got, want := showOffsets(partition(t, sample, "orders", 0)), "- - - -"; got != want {
		t.Errorf("offsets %s, want %s", got, want)
	}
	sample = s.Sweep(t.Context())
	if got, want := showOffsets(partition(t, sample, "orders", 0)), "0 5 7 7"; got != want || sample.Topics[0].ID != topic.id {
		t.Errorf("offsets %s of topic %v, want %s of the new one", got, sample.Topics[0].ID, want)
	}
}

// Offsets from a broker that does not lead the partition are ignored.
func TestOffsetsFromNonLeadersAreIgnored(t *testing.T) {
	sim := newCluster(t, 2)
	topic := sim.topic("orders", 2)
	override(sim, func(broker int32, _ kmsg.Request, r *kmsg.ListOffsetsResponse) {
		if broker == 2 {
			r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ListOffsetsResponseTopicPartition{Partition: 0, Offset: 1000})
		}
	})
	sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
	for i := range topic.leaders {
		if got, want := showOffsets(partition(t, sample, "orders", i)), "0 5 7 7"; got != want {
			t.Errorf("partition %d: offsets %s, want %s", i, got, want)
		}
	}
}

func TestLeaderChangeWithoutASuccessorIsLeftOut(t *testing.T) {
	sim := newCluster(t, 2)
	topic := sim.topic("orders", 2)
	changeLeader(sim, lastStable, func() {
		topic.move(0, 2)
		topic.reportLeader(0, -1)
	})
	sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
	if got, want := showOffsets(partition(t, sample, "orders", 0)), "- - - -"; got != want {
		t.Errorf("offsets %s, want %s", got, want)
	}
	if got, want := missed(sample), "[topic orders: leader_changed 1]"; got != want {
		t.Errorf("missed %s, want %s", got, want)
	}
}

func TestTopicDeletedInTheSweep(t *testing.T) {
	sim := newCluster(t, 2)
	sim.topic("orders", 2)
	sim.topic("payments", 2)
	changeLeader(sim, highWatermark, sim.topics["orders"].delete)
	sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
	if got, want := missed(sample), "[topic orders: topic_gone 2]"; got != want {
		t.Errorf("missed %s, want %s", got, want)
	}
	if got := showOffsets(partition(t, sample, "payments", 0)); got != "0 5 7 7" {
		t.Errorf("offsets %s of the other topic", got)
	}
}

// New leaders are queried as far as the request budget allows, each for all its
// steps.
func TestBudgetHoldsWhenEveryLeaderChanges(t *testing.T) {
	for _, c := range []struct {
		reason         string
		modern         bool // there are KIP-848 groups, whose description costs 4 requests
		requests, read int
	}{
		{"with all kinds of groups only an identity check is left", true, 34, 0},
		{"with only classic groups, one new leader can be queried", false, 34, 10},
	} {
		t.Run(c.reason, func(t *testing.T) {
			sim := newCluster(t, 4)
			topic := sim.topic("orders", 40)
			for i := range 8 {
				sim.group(fmt.Sprint("c", i), int32(i%4+1))
				if c.modern {
					sim.emptyGroup(fmt.Sprint("n", i), int32(i%4+1)).joinConsumer("m0")
				}
			}
			changeLeader(sim, highWatermark, func() {
				for p, leader := range topic.leaders {
					topic.move(int32(p), leader%4+1)
				}
			})
			sample := NewSweeper(sim, Options{Serial: true, Disabled: noLookUps}).Sweep(t.Context())
			if n := len(sim.take()); n != c.requests || n > 2+8*4 {
				t.Errorf("%d requests, want %d of at most %d", n, c.requests, 2+8*4)
			}
			read := 0
			for i := range topic.leaders {
				switch got := showOffsets(partition(t, sample, "orders", i)); got {
				case "0 5 7 7":
					read++
				case "- - - -":
				default:
					t.Errorf("partition %d: offsets %s are neither whole nor left out", i, got)
				}
			}
			if read != c.read {
				t.Errorf("%d partitions were read, want %d", read, c.read)
			}
			if got, want := missed(sample), fmt.Sprintf("[topic orders: leader_changed %d]", 40-c.read); got != want {
				t.Errorf("missed %s, want %s", got, want)
			}
		})
	}
}

func TestBrokerThatIgnoresTheReplicaIDHasNoLogEnd(t *testing.T) {
	sim := newCluster(t, 2)
	topic := unreplicated(sim)
	sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
		if r, ok := req.(*kmsg.ListOffsetsRequest); ok && broker == 2 {
			r.ReplicaID = kafka.ReplicaConsumer
		}
		return nil, nil
	}
	s := NewSweeper(sim, Options{Serial: true})
	for i, want := range []string{"0 5 7 -", "0 7 7 -"} {
		sample := s.Sweep(t.Context())
		for _, n := range []int{1, 3} {
			if got := showOffsets(partition(t, sample, "orders", n)); got != want {
				t.Errorf("sweep %d, partition %d: offsets %s, want %s", i, n, got, want)
			}
		}
		if got := showOffsets(partition(t, sample, "orders", 0)); !strings.HasSuffix(got, " 9") {
			t.Errorf("sweep %d: offsets %s of the broker beside it", i, got)
		}
		if got, want := missed(sample), "[broker 2: api_missing 1]"; got != want {
			t.Errorf("sweep %d: missed %s, want %s", i, got, want)
		}
		for p := range int32(4) {
			topic.reportOffset(p, 7, lastStable) // responses no longer show that the broker ignores the replica ID
		}
	}
	sim.dead[2] = true
	s.Sweep(t.Context())
	sim.dead[2], sim.before = false, nil // it was replaced by a broker that supports the replica ID
	if got, want := showOffsets(partition(t, s.Sweep(t.Context()), "orders", 1)), "0 7 7 9"; got != want {
		t.Errorf("after its outage: offsets %s, want %s", got, want)
	}
}

func TestMissingAPICostsItsOwnMetric(t *testing.T) {
	for _, c := range []struct {
		api     kmsg.Key
		missed  string
		commits bool
	}{
		{kmsg.DescribeGroups, "[broker 1: api_missing 1]", true},
		{kmsg.OffsetFetch, "[broker 1: api_missing 1]", false},
	} {
		t.Run(c.api.Name(), func(t *testing.T) {
			sim := newCluster(t, 1)
			sim.topic("orders", 1)
			sim.group("g", 1).commit("orders", 0, 3)
			sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
				if req.Key() == c.api.Int16() {
					return nil, fmt.Errorf("ask: %w", ErrAPIMissing)
				}
				return nil, nil
			}
			o := &recorder{}
			sample := NewSweeper(sim, Options{Serial: true, Observer: o, Now: func() time.Time { return time.Time{} }}).Sweep(t.Context())
			if got := missed(sample); got != c.missed {
				t.Errorf("missed %s, want %s", got, c.missed)
			}
			if got, want := fmt.Sprint(o.collectors), "[replicas true 0s offsets true 0s transactions true 0s groups true 0s]"; got != want {
				t.Errorf("collectors %s, want %s: what a broker lacks is no failure", got, want)
			}
			g := groupNamed(sample, "g")
			if g == nil || g.CommitsRead != c.commits || g.Members.IsKnown() == (c.api == kmsg.DescribeGroups) {
				t.Errorf("group %+v", g)
			}
			if got := showOffsets(partition(t, sample, "orders", 0)); got != "0 5 7 7" {
				t.Errorf("offsets %s", got)
			}
		})
	}
}

func TestOutdatedResponseVersionsCountAsMissing(t *testing.T) {
	sim := newCluster(t, 1)
	sim.topic("orders", 1)
	sim.group("g", 1).commit("orders", 0, 3)
	sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
		if req.Key() == kmsg.OffsetFetch.Int16() {
			req.SetVersion(1) // this version cannot return all committed offsets of a group
		}
		return nil, nil
	}
	sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
	if got, want := missed(sample), "[broker 1: api_missing 1]"; got != want {
		t.Errorf("missed %s, want %s", got, want)
	}
	if groupNamed(sample, "g").CommitsRead {
		t.Error("commits were taken from a response that lacks some")
	}
}

func TestNoBrokerResponds(t *testing.T) {
	sim := newCluster(t, 2)
	sim.dead[1], sim.dead[2] = true, true
	s := NewSweeper(sim, Options{Serial: true})
	sample := s.Sweep(t.Context())
	if sample.Cluster.IsKnown() || sample.Failure != errRefused.Error() || len(sample.Topics) > 0 {
		t.Errorf("got %+v", sample)
	}
	if got, want := missed(sample), "[bootstrap broker: unreachable 2]"; got != want {
		t.Errorf("missed %s, want %s", got, want)
	}
	sim.dead[2] = false
	sample = s.Sweep(t.Context())
	if !sample.Cluster.IsKnown() {
		t.Errorf("failed with %q though a broker answers again", sample.Failure)
	}
}

// Metadata is requested from the broker after the last source, then from the other
// healthy ones, the seeds and the suspended ones.
func TestMetadataSourceRotates(t *testing.T) {
	sim := newCluster(t, 5)
	sim.dead[2] = true
	s := NewSweeper(sim, Options{Serial: true})
	for range 3 { // from brokers 1, 3 and 4
		s.Sweep(t.Context())
	}
	sim.take()
	for _, id := range sim.brokers {
		sim.dead[id] = true
	}
	s.Sweep(t.Context())
	var got []int32
	for _, c := range sim.take() {
		if c.name == "Metadata" {
			got = append(got, c.broker)
		}
	}
	if want := []int32{5, 1, 3, 4, -100, -99, -98, -97, -96, 2}; !slices.Equal(got, want) {
		t.Errorf("requested in the order %v, want %v", got, want)
	}
}

func TestCollectorsCanBeSwitchedOff(t *testing.T) {
	for _, c := range []struct {
		off  []Collector
		want string
	}{
		{[]Collector{Groups, Transactions}, "-100 Metadata 1 log start offset 1 high watermark 1 last stable offset 1 log end offset"},
		{[]Collector{Offsets, Transactions}, "-100 Metadata 1 ListGroups 1 DescribeGroups 1 OffsetFetch 1 log start offset 1 high watermark 1 last stable offset"},
		{[]Collector{Offsets, Groups, Transactions}, "-100 Metadata"},
		{[]Collector{Replicas, Transactions}, "-100 Metadata 1 log start offset 1 ListGroups 1 DescribeGroups 1 OffsetFetch 1 high watermark 1 last stable offset 1 log end offset"},
		{[]Collector{Offsets, Groups}, "-100 Metadata 1 log start offset 1 high watermark 1 last stable offset 1 DescribeProducers 1 ListTransactions 1 last stable offset"},
	} {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		sim.group("g", 1).commit("orders", 0, 3)
		sim.topic("unread", 1)
		NewSweeper(sim, Options{NoPendingCommits: true, Serial: true, Disabled: c.off}).Sweep(t.Context())
		if got := strings.ReplaceAll(names(sim.take()), "\n", " "); got != c.want {
			t.Errorf("without %v: %s, want %s", c.off, got, c.want)
		}
	}
}

func TestOptionsAreChecked(t *testing.T) {
	for _, c := range []struct {
		reason  string
		options Options
		want    string
	}{
		{"defaults", Options{}, ""},
		{"a short period", Options{Period: 100 * time.Millisecond}, ""},
		{"negative period", Options{Period: -1}, "period -1ns is not positive"},
		{"jitter that could let sweeps overlap", Options{Jitter: 0.3}, "jitter 0.3 is above 0.25"},
		{"deadline beyond the period", Options{Deadline: time.Minute}, "deadline 1m0s is not between 0 and the period 10s"},
		{"broker timeout beyond the deadline", Options{BrokerTimeout: 9 * time.Second}, "broker timeout 9s is not between 0 and the deadline 7.5s"},
	} {
		got := ""
		if err := c.options.Validate(); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.reason, got, c.want)
		}
	}
}

func TestSampleDescribesTheCluster(t *testing.T) {
	sim := newCluster(t, 2)
	orders := unreplicated(sim)
	sim.simulator.Advance(time.Minute)                               // the followers leave the ISR
	edit(sim, func(r *kmsg.MetadataResponse) { r.ControllerID = 1 }) // brokers name a random one
	sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
	cluster, ok := sample.Cluster.Get()
	if !ok || cluster.ID != *sim.metadata().ClusterID || cluster.Controller != 1 || len(cluster.Brokers) != 2 || cluster.Brokers[1].Host != "broker-2" || cluster.Brokers[1].Port != 9092 {
		t.Errorf("cluster %+v", cluster)
	}
	p := partition(t, sample, "orders", 1)
	if p.Number != 1 || p.Leader != 2 || p.Replicas != 2 || p.InSync != 1 {
		t.Errorf("partition %+v", p)
	}
	if sample.Topics[0].ID != orders.id {
		t.Errorf("topic id %v", sample.Topics[0].ID)
	}
}
