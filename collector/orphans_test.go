package collector

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

// keepPartitionZero turns committed offsets on a topic's other partitions into orphans.
func keepPartitionZero(topic *kmsg.MetadataResponseTopic) {
	topic.Partitions = slices.DeleteFunc(topic.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Partition > 0 })
}

func TestOrphansAreRequestedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 73).editMetadata(keepPartitionZero)
		sim.topic("gone", 1)
		edit(sim, func(r *kmsg.MetadataResponse) { omitTopic(r, "gone") })
		sim.group("g", 1).commit("orders", 0, 3).commit("orders", 72, 500).commit("gone", 0, 1)
		s := NewSweeper(sim, Options{Serial: true})
		for i, want := range []int{2, 1, 1} {
			sample := s.Sweep(t.Context())
			if got := count(sim.take())["Metadata"]; got != want {
				t.Errorf("sweep %d: %d Metadata requests, want %d", i, got, want)
			}
			view := tracker.New(lag.Settings{Period: s.options.Period}).Observe(sample)
			if got := view.Groups[0].Orphans; got != lag.KnownInt(lag.Count(2)) {
				t.Errorf("sweep %d: orphans %v, want 2", i, got)
			}
		}
	})
}

func TestOffsetOnATopicCreatedMidSweepIsNotAnOrphan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 1)
		g := sim.group("g", 1).commit("orders", 0, 3)
		s := NewSweeper(sim, Options{Serial: true})
		s.Sweep(t.Context())
		sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
			if req.Key() == kmsg.ListGroups.Int16() && sim.topics["created"] == nil {
				sim.topic("created", 1)
				grow := &kmsg.CreatePartitionsRequest{TimeoutMillis: 1000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 2}}}
				admin(sim, grow, func(r *kmsg.CreatePartitionsResponse) int16 { return r.Topics[0].ErrorCode })
				g.commit("created", 0, 1).commit("orders", 1, 1)
			}
			return nil, nil
		}
		for i, want := range []string{
			"classic/consumer Stable at 1, 1 members, assigned [], commits orders-0@3",
			"classic/consumer Stable at 1, 1 members, assigned [], commits created-0@1 orders-0@3 orders-1@1",
		} {
			sample := s.Sweep(t.Context())
			if got := showGroup(groupNamed(sample, "g")); got != want {
				t.Errorf("sweep %d: got %s, want %s", i, got, want)
			}
			view := tracker.New(lag.Settings{Period: s.options.Period}).Observe(sample)
			if got := view.Groups[0].Orphans; got != lag.KnownInt(lag.Count(0)) {
				t.Errorf("sweep %d: orphans %v, want 0", i, got)
			}
		}
	})
}
