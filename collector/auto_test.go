package collector

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

func at(host string) func(lag.Member) bool {
	return func(m lag.Member) bool { return m.Host == "/"+host }
}

func TestAutoRecognizesMembers(t *testing.T) {
	rules := (&AutoScope{AtAddress: at("10.0.0.1"), Pod: "app-1", ClientID: regexp.MustCompile("^shared$")}).members().Rules
	for m, want := range map[lag.Member]string{
		{Host: "/10.0.0.1", ClientID: "app-1"}:             "its address",
		{Host: "/10.0.0.1", InstanceID: "app-1"}:           "the pod's name",
		{Host: "/10.0.0.1", InstanceID: "app-0"}:           "a static member's address, which may be stale, so all members count",
		{ClientID: "app-1"}:                                "the pod's name",
		{ClientID: "app-10.app-1-StreamThread-2-consumer"}: "the pod's name",
		{InstanceID: "app-1_0"}:                            "the pod's name",
		{ClientID: "shared"}:                               "its client ID",
		{ClientID: "app-10"}:                               "",
		{ClientID: "myapp-1"}:                              "",
		{ClientID: "consumer-app-1"}:                       "", // Java's default in the group app
	} {
		got := ""
		for _, rule := range slices.Backward(rules) {
			if rule.Accepts("app", m) {
				got = rule.By
			}
		}
		if got != want {
			t.Errorf("%+v is recognized by %q, want %q", m, got, want)
		}
	}
}

// autoOptions returns the options of a pod at an address, with literal names.
func autoOptions(host string, groups, topics []string) Options {
	o := Options{Serial: true, Disabled: noLookUps, NoPendingCommits: true, GroupNames: groups, TopicNames: topics,
		Auto: &AutoScope{AtAddress: at(host), NamedGroups: groups != nil, NamedTopics: topics != nil}}
	if groups != nil {
		o.Groups = func(name string) bool { return slices.Contains(groups, name) }
	}
	if topics != nil {
		o.Topics = func(name string) bool { return slices.Contains(topics, name) }
	}
	return o
}

func watched(s lag.Sample) string {
	watches, _ := s.Scope.Get()
	var lines []string
	for _, w := range watches {
		lines = append(lines, w.String())
	}
	return strings.Join(lines, "; ")
}

func TestAutoFollowsANamedGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.topic("orders", 2)
		sim.topic("out", 1)
		g := sim.group("billing", 1, "orders").commit("orders", 0, 3).commit("orders", 1, 4)
		const (
			own, ownShown = `orders 0: assigned to a member of group "billing", recognized by its address; out 0: the topic is named`, "orders-0 0 5 7 7, out-0 0 5 7 7, billing orders-0@3; "
			topics, all   = `; orders 0-1: the topic is named; out 0: the topic is named`, "orders-0 0 5 7 7, orders-1 0 5 7 7, out-0 0 5 7 7, billing orders-0@3 orders-1@4; "
		)
		start := func(host string) *Sweeper {
			return NewSweeper(sim, autoOptions(host, []string{"billing"}, []string{"orders", "out"}))
		}
		s := start("127.0.0.1")
		for _, step := range []struct {
			change      func()
			want, shown string
		}{
			{func() {}, own, ownShown},
			{func() { g.join() }, own, ownShown},
			{func() { s = start("127.0.0.1") }, `orders 0-1: group "billing" is named and is rebalancing` + topics, all},
			{func() { g.assign("orders") }, own, ownShown},
			{func() { g.leave() }, `orders 0-1: group "billing" is named and has no members` + topics, all},
			{func() { s = start("10.0.0.1") }, `orders 0-1: group "billing" is named and has no members` + topics, all},
			{func() { g.join().assign("orders") }, `orders 0-1: group "billing" is named and none of its members is recognized` + topics, all},
		} {
			step.change()
			sample := s.Sweep(t.Context())
			if got, shown := watched(sample), shownBy(sample); got != step.want || shown != step.shown || len(sample.Missed)+len(sample.Unmatched) > 0 {
				t.Errorf("got  %s\nwant %s\nshown %s\nmissed %s, unmatched %v", got, step.want, shown, missed(sample), sample.Unmatched)
			}
		}
	})
}

// A pod that brokers see by its address can tell that a named group is another pod's.
func TestAutoSkipsTheGroupsOfOtherPods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		sim.topic("refunds", 1)
		ours := sim.group("a", 1).commit("orders", 0, 3).join().assign("orders")
		theirs := sim.group("b", 1, "refunds").commit("refunds", 0, 4)
		options := autoOptions("", []string{"a", "b"}, []string{"orders", "refunds"})
		options.Auto.AtAddress = func(m lag.Member) bool { return m.ID == ours.members[1] } // it is idle
		s := NewSweeper(sim, options)
		if got := shownBy(s.Sweep(t.Context())); got != "" {
			t.Errorf("beside other pods: %s", got)
		}
		theirs.leave()
		if got, want := shownBy(s.Sweep(t.Context())), "refunds-0 0 5 7 7, b refunds-0@4; "; got != want {
			t.Errorf("without members: %s, want %s", got, want)
		}
	})
}

// Kafka keeps a static member's first address. Here the pod has since got that of the member
// "books-1", and its own member is listed elsewhere.
func TestAutoDistrustsTheAddressOfAStaticMember(t *testing.T) {
	static := func(id, host string) lag.Member { return lag.Member{InstanceID: id, Host: "/" + host} }
	dynamic := func(host string) lag.Member { return lag.Member{Host: "/" + host} }
	for name, c := range map[string]struct {
		members []lag.Member
		want    []bool
	}{
		"instance IDs are pod names":    {[]lag.Member{static("books-0", "10.0.0.40"), static("books-1", "10.0.0.41")}, []bool{true, false}},
		"instance IDs are others":       {[]lag.Member{static("a", "10.0.0.40"), static("b", "10.0.0.41")}, []bool{true, true}},
		"the own member has not joined": {[]lag.Member{static("books-1", "10.0.0.41"), static("books-2", "10.0.0.42")}, []bool{true, true}},
		"static and dynamic members":    {[]lag.Member{static("books-0", "10.0.0.40"), dynamic("10.0.0.41"), dynamic("10.0.0.42")}, []bool{true, true, false}},
		"a dynamic member of the pod":   {[]lag.Member{static("books-1", "10.0.0.41"), dynamic("10.0.0.41")}, []bool{false, true}},
	} {
		inBubble(t, name, func(t *testing.T) {
			sim := newCluster(t, 1)
			sim.topic("calm", 1)
			g := sim.group("books", 1).commit("calm", 0, 3)
			for range c.members[1:] {
				g.join()
			}
			g.assign("calm").reportMembers(c.members...)
			options := autoOptions("10.0.0.41", []string{"books"}, nil)
			options.Auto.Pod = "books-0"
			sample := NewSweeper(sim, options).Sweep(t.Context())
			// The first member has the partition.
			if watches := shownBy(sample) != ""; watches != c.want[0] {
				t.Fatalf("watches %s", watched(sample))
			}
			for _, group := range sample.Groups {
				for i, m := range group.MemberList {
					mayBeOwn := !slices.Contains(c.want, false) // all are watched, because none is known to be the pod's
					if m.OutOfScope == c.want[i] || m.Recognized != (c.want[i] && !mayBeOwn) {
						t.Errorf("member %d: %+v", i, m)
					}
				}
			}
		})
	}
}

// A pod that is recognized by address in one group may be any static member of another.
func TestAutoKeepsAGroupOfStaticMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		sim.topic("refunds", 1)
		sim.group("a", 1, "orders").commit("orders", 0, 3)
		sim.group("b", 1, "refunds").commit("refunds", 0, 4).reportMembers(lag.Member{InstanceID: "first", Host: "/10.0.0.9"})
		sample := NewSweeper(sim, autoOptions("127.0.0.1", []string{"a", "b"}, nil)).Sweep(t.Context())
		if got := watched(sample); !strings.Contains(got, `refunds 0: group "b" is named and none of its members is recognized`) {
			t.Errorf("watches %s", got)
		}
	})
}

// A producer's principal may lack every ACL on groups.
func TestAutoNeedsNoGroupACLUnlessOneIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		hideGroups(sim)
		for _, groups := range [][]string{nil, {"billing"}} {
			if sample := NewSweeper(sim, autoOptions("", groups, []string{"orders"})).Sweep(t.Context()); len(sample.Missed) != len(groups) || len(sample.Topics) != 1 {
				t.Errorf("groups %v: missed %s", groups, missed(sample))
			}
		}
	})
}

func TestAutoReportsWrongNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		sim.group("billing", 1).commit("orders", 0, 3)
		sample := NewSweeper(sim, autoOptions("10.0.0.1", []string{"biling"}, []string{"order"})).Sweep(t.Context())
		want := `no partition: group "biling" is named, but does not exist or is hidden by ACLs; no partition: topic "order" is named, but does not exist or is hidden by ACLs`
		if got := watched(sample); got != want || len(sample.Unmatched) != 1 || sample.Unmatched[0].Selection != lag.SelectScope {
			t.Errorf("%s\nunmatched %v", got, sample.Unmatched)
		}
	})
}

// Naming only an application's output hides its input, and the reason says so.
func TestAutoExplainsAMemberWithoutPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		sim.topic("out", 1)
		sim.group("billing", 1, "orders").commit("orders", 0, 3)
		sample := NewSweeper(sim, autoOptions("127.0.0.1", []string{"billing"}, []string{"out"})).Sweep(t.Context())
		want := `no partition: a member of group "billing" is recognized by its address, but it is idle or the topic filters hide its topics; out 0: the topic is named`
		if got := watched(sample); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}

// A pattern or a missing group needs listings. In a large cluster they become rare.
func TestAutoRarelyListsALargeCluster(t *testing.T) {
	pattern := autoOptions("10.0.0.1", []string{"billing"}, nil)
	pattern.Auto.NamedTopics, pattern.Topics = true, regexp.MustCompile("^ord").MatchString
	for name, c := range map[string]struct {
		options        Options
		groups, topics int // listings in 300 sweeps
	}{
		"literal names":   {autoOptions("10.0.0.1", []string{"billing"}, []string{"orders"}), 2, 0},
		"a missing topic": {autoOptions("10.0.0.1", []string{"billing"}, []string{"none"}), 2, 0},
		"a missing group": {autoOptions("10.0.0.1", []string{"none"}, []string{"orders"}), 8, 0},
		"only a topic":    {autoOptions("10.0.0.1", nil, []string{"orders"}), 8, 0},
		"a topic pattern": {pattern, 2, 9},
	} {
		inBubble(t, name, func(t *testing.T) {
			sim := newCluster(t, 1)
			sim.topic("orders", 1)
			sim.group("billing", 1).commit("orders", 0, 3)
			for i := range 60 {
				sim.topic(fmt.Sprint("t", i), 1)
				sim.group(fmt.Sprint("g", i), 1)
			}
			groups, topics := 0, 0
			sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
				if _, ok := req.(*kmsg.ListGroupsRequest); ok {
					groups++
				} else if r, ok := req.(*kmsg.MetadataRequest); ok && r.Topics == nil {
					topics++
				}
				return nil, nil
			}
			s := NewSweeper(sim, c.options)
			for i := range 300 {
				if sample := s.Sweep(t.Context()); len(sample.Missed) > 0 || c.options.Topics("orders") && len(sample.Topics) != 1 {
					t.Fatalf("sweep %d: %s, missed %s", i, watched(sample), missed(sample))
				}
			}
			if groups != c.groups || topics != c.topics {
				t.Errorf("%d listings of groups and %d of topics, want %d and %d", groups, topics, c.groups, c.topics)
			}
		})
	}
}

// The same holds for a group without a recognized member.
func TestAutoExplainsAGroupWithoutPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		sim.topic("out", 1)
		sim.group("billing", 1, "orders").commit("orders", 0, 3)
		sample := NewSweeper(sim, autoOptions("10.0.0.1", []string{"billing"}, []string{"out"})).Sweep(t.Context())
		want := `no partition: group "billing" is named, but the topic filters hide its topics or it has none yet; out 0: the topic is named`
		if got := watched(sample); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}
