package collector

import (
	"maps"
	"testing"
	"testing/synctest"
)

// A cluster hidden by ACLs is distinguished from an empty one.
func TestACLProbe(t *testing.T) {
	const (
		noTopics = "topics: unauthorized 1"
		noGroups = "groups: unauthorized 1"
	)
	onlyApp := func(sim *cluster) {
		sim.hide(onCluster, "*")
		sim.allowOnly(onTopics, "app-*")
		sim.allowOnly(onGroups, "app-*")
	}
	for _, c := range []struct {
		reason    string
		build     func(*cluster)
		options   Options
		missed    string
		requested map[string]int // in addition to Metadata and ListGroups, which are always sent
	}{
		{"an empty cluster", func(*cluster) {}, Options{}, "[]", map[string]int{"Metadata": 1}},
		{"no ACLs at all", func(sim *cluster) {
			sim.hide(onTopics, "*")
			hideGroups(sim)
			sim.topic("orders", 1)
			sim.group("g", 1)
		}, Options{}, "[" + noGroups + " " + noTopics + "]", map[string]int{"Metadata": 1, "DescribeGroups": 1}},
		{"no group may be described", func(sim *cluster) {
			hideGroups(sim)
			sim.topic("orders", 1)
			sim.group("g", 1)
		}, Options{}, "[" + noGroups + "]", map[string]int{"DescribeGroups": 1}},
		{"groups are not read", func(sim *cluster) {
			hideGroups(sim)
			sim.topic("orders", 1)
		}, Options{Disabled: []Collector{Groups}}, "[]", nil},
		{"a part of the cluster may be seen", func(sim *cluster) {
			onlyApp(sim)
			sim.topic("app-orders", 1)
			sim.topic("orders", 1)
			sim.group("app-g", 1)
			sim.group("g", 1)
		}, Options{}, "[]", map[string]int{"DescribeGroups": 1, "OffsetFetch": 1}},
		{"a part is watched that may be seen, and is empty", func(sim *cluster) {
			onlyApp(sim)
			sim.topic("orders", 1)
			sim.group("g", 1)
		}, Options{ACLProbeTopic: "app-x", ACLProbeGroup: "app-x"}, "[]", map[string]int{"Metadata": 1, "DescribeGroups": 1}},
		{"a part is watched that may not be seen", func(sim *cluster) {
			onlyApp(sim)
			sim.topic("app-orders", 1)
			sim.group("app-g", 1)
		}, Options{ACLProbeTopic: "web-x", ACLProbeGroup: "web-x", Topics: func(name string) bool { return name[:4] == "web-" }, Groups: func(name string) bool { return name[:4] == "web-" }},
			"[" + noGroups + " " + noTopics + "]", map[string]int{"Metadata": 1, "DescribeGroups": 1}},
		{"a broker that does not list its groups is one miss", func(sim *cluster) {
			hideGroups(sim)
			sim.dead[2] = true
		}, Options{}, "[broker 2: unreachable 1]", map[string]int{"Metadata": 1}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				sim := newCluster(t, 2)
				c.build(sim)
				c.options.Serial = true
				c.options.Disabled = append(c.options.Disabled, noLookUps...)
				sample := NewSweeper(sim, c.options).Sweep(t.Context())
				if got := missed(sample); got != c.missed {
					t.Errorf("missed %s, want %s", got, c.missed)
				}
				got := count(sim.take())
				for _, name := range []string{"log start offset", "high watermark", "last stable offset", "log end offset"} {
					delete(got, name)
				}
				want := map[string]int{"Metadata": 1, "ListGroups": 2}
				if !c.options.enabled(Groups) {
					delete(want, "ListGroups")
				}
				for name, n := range c.requested {
					want[name] += n
				}
				if !maps.Equal(got, want) {
					t.Errorf("requested %v, want %v", got, want)
				}
			})
		})
	}
}

// hideGroups also denies Describe on the cluster, which would allow listing all groups.
func hideGroups(sim *cluster) {
	sim.hide(onCluster, "*")
	sim.hide(onGroups, "*")
}
