package collector

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/records"
	"github.com/lso-exporter/lso-exporter/lag"
)

// lagging returns a broker with 400 partitions on which a group is behind.
func lagging(t *testing.T, remoteStorage string) *cluster {
	sim := newCluster(t, 1)
	sim.reportConfig(onTopics, "remote.storage.enable", remoteStorage)
	orders := sim.emptyTopic("orders", 400)
	for _, age := range []time.Duration{9000, 8000, 7000, 30, 20, 10, 1} {
		orders.write(batchOf{time: time.Now().Add(-age * time.Minute)})
	}
	sim.group("g", 1).commitEach("orders", orders.orAll(nil), 5)
	return sim
}

func TestLookupsAvoidRemoteStorage(t *testing.T) {
	for property, want := range map[string]int{"true": records.RemoteBatch, "": records.RemoteBatch, "false": 400} {
		inBubble(t, "remote.storage.enable="+property, func(t *testing.T) {
			sim := lagging(t, property)
			largest, oldest := 0, time.Now().UnixMilli()
			sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
				if r, ok := req.(*kmsg.ListOffsetsRequest); ok && stepOf(r) == timeIndex {
					largest, oldest = max(largest, len(r.Topics[0].Partitions)), min(oldest, r.Topics[0].Partitions[0].Timestamp)
				} else if r, ok := req.(*kmsg.FetchRequest); ok {
					largest = max(largest, len(r.Topics[0].Partitions))
				}
				return nil, nil
			}
			r := NewRunner(sim, Options{Serial: true})
			for range 9 {
				r.Sweep(t.Context())
				time.Sleep(10 * time.Second)
			}
			if age := time.Since(time.UnixMilli(oldest)); largest != want || property != "false" && age > 24*time.Hour {
				t.Errorf("up to %d partitions per request, want %d; looked back %v", largest, want, age)
			}
			for _, p := range r.View().Groups[0].Topics[0].Partitions {
				if p.HWMLagFor != lag.KnownInt(10*time.Minute+80*time.Second) {
					t.Fatalf("partition %d: time lag %v", p.Partition, p.HWMLagFor)
				}
			}
		})
	}
}

func TestRefusedLookupsAreCountedAndBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := lagging(t, "true")
		override(sim, func(_ int32, req kmsg.Request, r *kmsg.ListOffsetsResponse) {
			if callName(req) == string(lag.APITimestamps) {
				r.Topics[0].Partitions[0].ErrorCode = kerr.UnknownServerError.Code
			}
		})
		r := NewRunner(sim, Options{Serial: true})
		for sweep, want := range []int{1, 0, 1, 0, 0, 0, 1} {
			r.Sweep(t.Context())
			errors := missed(lag.Sample{Missed: r.View().Missed})
			if got := count(sim.take())[string(lag.APITimestamps)]; got != want || strings.Count(errors, "topic orders: other 1") != want {
				t.Errorf("sweep %d: %d requests, want %d; missed %s", sweep, got, want, errors)
			}
		}
	})
}

// Brokers log every denied group and transactional ID.
func TestDeniedResourcesAreRarelyRequested(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.stateTopic()
		sim.hide(onIDs, "*")
		sim.hide(onGroups, "*")
		for i := range 100 {
			sim.group(fmt.Sprint("g", i), 1)
		}
		s := NewSweeper(sim, Options{Serial: true, CensusPeriod: time.Nanosecond})
		s.Sweep(t.Context())
		described := 0
		sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
			if r, ok := req.(*kmsg.DescribeGroupsRequest); ok {
				described += len(r.Groups)
			}
			return nil, nil
		}
		if n, lists := len(s.Sweep(t.Context()).Missed), count(sim.take())["ListTransactions"]; n != 100 || described != 5 || lists != 0 {
			t.Errorf("%d errors, %d groups described, %d ListTransactions; want 100, 5, 0", n, described, lists)
		}
		sim.reveal(onGroups, "*")
		s.Sweep(t.Context())
		if got := missed(s.Sweep(t.Context())); got != "[]" {
			t.Errorf("two sweeps after the grant: missed %s", got)
		}
	})
}

func TestUnbatchedGroupsWithMembersComeFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.highest = before30
		sim.calm("orders", 1)
		for i := range groups.MaxUnbatched + 10 {
			sim.group(fmt.Sprint("console-consumer-", i), 1).leave()
		}
		sim.group("g", 1).commit("orders", 0, 3)
		s := NewSweeper(sim, Options{Serial: true})
		for sweep := range 2 {
			if !groupNamed(s.Sweep(t.Context()), "g").CommitsRead {
				t.Errorf("sweep %d: the only active group was not read", sweep)
			}
		}
	})
}

// Event Hubs does not list groups without members.
func TestNamedGroupNeedNotBeListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.calm("orders", 1)
		sim.group("g", 2).commit("orders", 0, 3).unlist()
		s := NewSweeper(sim, Options{Serial: true, GroupNames: []string{"absent", "g"}})
		for range 2 {
			if sample := s.Sweep(t.Context()); len(sample.Groups) != 1 || !strings.HasSuffix(showGroup(&sample.Groups[0]), "orders-0@3") || len(sample.Missed) > 0 {
				t.Errorf("groups %v, missed %s", sample.Groups, missed(sample))
			}
		}
	})
}

// metered counts the bytes that a serial sweeper exchanges with a cluster.
type metered struct {
	*cluster
	bytes int
}

func (m *metered) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	resp, err := m.cluster.Request(ctx, broker, req)
	if err == nil {
		m.bytes += len(resp.AppendTo(req.AppendTo(nil)))
	}
	return resp, err
}

// sidecarOf returns a cluster with many applications, and the options of a sidecar for
// the only group that has a member.
func sidecarOf(t *testing.T, applications int) (*cluster, Options) {
	sim := newCluster(t, 3)
	sim.calm("orders", 10)
	sim.group("g", 2, "orders").commit("orders", 0, 3)
	for i := range applications {
		sim.emptyTopic(fmt.Sprint("t", i), 10)
		sim.group(fmt.Sprint("o", i), int32(i%10%3+1)).leave()
	}
	return sim, Options{Serial: true, Assigned: func(lag.Member) bool { return true }}
}

func TestSidecarCostIsIndependentOfTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cost := func(applications int) int {
			sim, options := sidecarOf(t, applications)
			options.Groups, options.GroupNames = func(name string) bool { return name == "g" }, []string{"g"}
			client := &metered{cluster: sim}
			s := NewSweeper(client, options)
			for sweep := range 10 {
				if sweep == 2 {
					client.bytes = 0
				}
				if sample := s.Sweep(t.Context()); showOffsets(partition(t, sample, "orders", 0)) != "0 5 5 5" || len(sample.Groups) != 1 {
					t.Fatalf("sweep %d: %+v", sweep, sample)
				}
			}
			return client.bytes
		}
		if small, large := cost(100), cost(1000); small != large {
			t.Errorf("%d bytes beside 100 applications, %d beside 1000", small, large)
		}
	})
}

func TestSidecarListsGroupsLessAndLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, options := sidecarOf(t, 100)
		s := NewSweeper(sim, options)
		var listings []int
		for sweep := 1; sweep <= 24; sweep++ {
			switch sweep {
			case 12:
				sim.group("second", 1, "t0")
			case 21:
				sim.groups[0].move(3)
			}
			sample := s.Sweep(t.Context())
			if count(sim.take())["ListGroups"] > 0 {
				listings = append(listings, sweep)
			}
			if g := groupNamed(sample, "g"); g == nil || !g.CommitsRead || len(sample.Topics) != 1+sweep/16 {
				t.Errorf("sweep %d: %s, %d topics", sweep, showGroup(g), len(sample.Topics))
			}
		}
		if want := []int{1, 2, 4, 8, 16, 17, 19, 22, 24}; !slices.Equal(listings, want) {
			t.Errorf("listed in sweeps %v, want %v", listings, want)
		}
	})
}

func TestSidecarKeepsPartitionsUntilAnotherMemberOwnsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, options := sidecarOf(t, 0)
		ours := true
		options.Assigned = func(lag.Member) bool { return ours }
		s := NewSweeper(sim, options)
		for sweep, c := range []struct{ members, topics int }{{1, 1}, {0, 1}, {0, 1}, {1, 0}, {0, 0}} {
			ours = sweep == 0
			if g := sim.groups[0].leave(); c.members > 0 {
				g.join().assign("orders")
			}
			if sample := s.Sweep(t.Context()); len(sample.Topics) != c.topics || len(sample.Groups) != c.topics {
				t.Errorf("sweep %d: %d topics and %d groups, want %d", sweep, len(sample.Topics), len(sample.Groups), c.topics)
			}
		}
	})
}

func TestUnmatchedSelections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		matches := func(pattern string) func(string) bool { return regexp.MustCompile(pattern).MatchString }
		for i, c := range []struct {
			options Options
			want    string
		}{
			{Options{}, ""},
			{Options{Topics: matches("^order$")}, "topics [orders]"},
			{Options{Topics: matches("^order$"), TopicNames: []string{"order"}}, "topics [orders]"},
			{Options{Topics: matches("^[^o]")}, "topics [orders]"},
			{Options{Topics: matches("^__"), ACLProbeTopic: "__x"}, ""},
			{Options{Topics: matches("^order$|^__")}, "topics [orders]"},
			{Options{Groups: matches("h")}, "groups [g]"},
			{Options{Assigned: func(lag.Member) bool { return false }}, "scope [client@127.0.0.1]"},
			{Options{TransactionalIDs: regexp.MustCompile("^x$")}, "scope []"},
		} {
			got := ""
			for _, u := range NewSweeper(troubled(t), c.options).Sweep(t.Context()).Unmatched {
				got += fmt.Sprint(u.Selection, " ", u.Examples)
			}
			if got != c.want {
				t.Errorf("case %d: %q, want %q", i, got, c.want)
			}
		}
	})
}
