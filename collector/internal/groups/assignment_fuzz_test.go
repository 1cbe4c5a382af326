package groups

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Brokers pass assignments through unchecked. Whatever clients put there, each
// partition is listed once, in order, with an existing member.
func FuzzClassicAssignment(f *testing.F) {
	valid := (&kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: []int32{1, 0}}}}).AppendTo(nil)
	f.Add(valid, valid)
	f.Fuzz(func(t *testing.T, first, second []byte) {
		group := kmsg.DescribeGroupsResponseGroup{
			ProtocolType: "consumer", State: "Stable",
			Members: []kmsg.DescribeGroupsResponseGroupMember{{MemberAssignment: first}, {MemberAssignment: second}},
		}
		var g lag.Group
		assignClassic(&g, &group, topology.New(&kmsg.MetadataResponse{}, func(string) bool { return true }))
		topics, _ := g.Assignment.Get()
		for _, topic := range topics {
			for i, p := range topic.Partitions {
				if p.Member < 0 || p.Member > 1 || i > 0 && topic.Partitions[i-1].Partition >= p.Partition {
					t.Fatalf("%+v", topic)
				}
			}
		}
	})
}
