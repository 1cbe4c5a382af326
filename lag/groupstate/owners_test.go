package groupstate_test

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// TestOwners checks partition owners, and committed offsets on partitions that are no
// longer assigned.
func TestOwners(t *testing.T) {
	at := func(member int, partitions ...int32) lag.Optional[[]lag.TopicAssignment] {
		a := lag.TopicAssignment{Topic: "t"}
		for _, n := range partitions {
			a.Partitions = append(a.Partitions, lag.AssignedPartition{Partition: n, Member: member})
		}
		return lag.Known([]lag.TopicAssignment{a})
	}
	members := []lag.Member{{ID: "a", Host: "/10.0.0.1"}, {ID: "b"}}
	for _, c := range []struct {
		reason     string
		kind       lag.GroupType
		protocol   string
		members    []lag.Member
		assignment lag.Optional[[]lag.TopicAssignment]
		want       string // of partitions 0 and 1
	}{
		{"assigned", lag.Classic, "consumer", members, at(1, 0, 1), "b b"},
		{"a partition that is no longer assigned", lag.Classic, "consumer", members, at(0, 1), "unassigned a"},
		{"a topic that is no longer assigned", lag.ConsumerGroup, "consumer", members, lagtest.AssignedTo(0, "new"), "unassigned unassigned"},
		{"a group without members reports no partition as unassigned", lag.Classic, "consumer", nil, lag.Known[[]lag.TopicAssignment](nil), "- -"},
		{"a partition that is being reassigned", lag.ConsumerGroup, "consumer", members, at(-1, 0, 1), "- -"},
		{"a classic group in a rebalance", lag.Classic, "consumer", members, lag.Optional[[]lag.TopicAssignment]{}, "- -"},
		{"Connect assigns connectors, not partitions", lag.Classic, "connect", members, lag.Known[[]lag.TopicAssignment](nil), "- -"},
		{"a group that only commits", lag.Classic, "", nil, lag.Known[[]lag.TopicAssignment](nil), "- -"},
		{"streams", lag.StreamsGroup, "streams", members, at(0, 0), "a unassigned"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			g := lagtest.Committed(5, 5)
			g.Type, g.ProtocolType, g.MemberList, g.Members, g.Assignment = c.kind, c.protocol, c.members, lag.KnownInt(len(c.members)), c.assignment
			v := tracker.New(lag.Settings{Period: lagtest.Tick}).Observe(lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9), lagtest.Read(0, 1, 0, 9, 9, 9)), g))
			got := ""
			for i, row := range v.Groups[0].Topics[0].Partitions {
				if i > 0 {
					got += " "
				}
				switch {
				case row.Unassigned:
					got += "unassigned"
				case row.Owner != nil:
					got += row.Owner.ID
				default:
					got += "-"
				}
			}
			if got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}
