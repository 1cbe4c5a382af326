package txn

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A sweep is a topic whose partition 2 has an open transaction, unless a field says otherwise.
type sweep struct {
	id            byte
	missing       []int32
	unread, ended bool
}

func (s sweep) topology(at time.Time) *topology.Topology {
	const partitions, stalled = 3, 2
	topic := kmsg.MetadataResponseTopic{Topic: new("orders"), TopicID: [16]byte{1, s.id}}
	for n := range int32(partitions) {
		if !slices.Contains(s.missing, n) {
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: n, Leader: 1})
		}
	}
	topo := topology.New(&kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{topic}}, func(string) bool { return true })
	end := lag.Reading{Offset: 10, Within: &lag.Window{Sent: at, Answered: at}}
	for i := range topo.Partitions {
		switch p := &topo.Partitions[i]; {
		case p.Number != stalled || s.ended:
			p.HighWatermark, p.LastStable = end, end
		case !s.unread:
			p.HighWatermark, p.LastStable = end, lag.Reading{Offset: 5, Within: end.Within}
		}
	}
	return topo
}

func TestAStallIsLookedUpUntilItEnds(t *testing.T) {
	const interval, after = 10 * time.Second, 15 * time.Second
	// The first sweep looks up every open transaction. A later one waits for two more sweeps.
	for name, c := range map[string]struct {
		second  sweep
		lookups []int
	}{
		"nothing happens":                 {sweep{}, []int{1, 1, 1, 1, 1}},
		"an earlier partition is missing": {sweep{missing: []int32{1}}, []int{1, 1, 1, 1, 1}},
		"it is not read":                  {sweep{unread: true}, []int{1, 0, 1, 1, 1}},
		"it ends, and another begins":     {sweep{ended: true}, []int{1, 0, 0, 0, 1}},
		"the topic has another ID":        {sweep{id: 1}, []int{1, 0, 0, 0, 1}},
	} {
		s := NewReader(Options{}).stalls
		var lookups []int
		for n, next := range []sweep{{}, c.second, {}, {}, {}} {
			topo := next.topology(time.Unix(1, 0).Add(time.Duration(n) * interval))
			lookups = append(lookups, len(s.update(topo, after, func(string, int32) bool { return false }, func(int32) bool { return false })[1]))
		}
		if !slices.Equal(lookups, c.lookups) {
			t.Errorf("%s: %v lookups, want %v", name, lookups, c.lookups)
		}
	}
}
