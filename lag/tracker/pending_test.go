package tracker

import (
	"fmt"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/lagtest"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// TestPendingCommits checks how long a group has had a pending commit. Activity
// in the group's __consumer_offsets partition distinguishes one pending commit
// from the next.
func TestPendingCommits(t *testing.T) {
	pending := func(partitions ...int32) lag.Optional[[]lag.TopicPartitions] {
		if len(partitions) == 0 {
			return lag.Known[[]lag.TopicPartitions](nil)
		}
		return lag.Known([]lag.TopicPartitions{{Topic: "t", Partitions: partitions}})
	}
	unknown := lag.Optional[[]lag.TopicPartitions]{}
	type pendingReading struct {
		seconds  float64
		lso, hwm lag.Offset // of __consumer_offsets-3
		pending  lag.Optional[[]lag.TopicPartitions]
		want     string
	}
	for _, c := range []struct {
		reason   string
		readings []pendingReading
	}{
		{"one that stays", []pendingReading{
			{0, 700, 702, pending(0), "[{t 0 0s}]"},
			{10, 700, 900, pending(0), "[{t 0 10s}]"},
			{20, 700, 900, pending(0), "[{t 0 20s}]"},
			{30, 900, 900, pending(), "[]"},
			{40, 900, 903, pending(0), "[{t 0 0s}]"},
		}},
		{"a partition without any commit", []pendingReading{
			{0, 700, 702, pending(0, 1), "[{t 0 0s} {t 1 0s}]"},
			{10, 700, 702, pending(1), "[{t 1 10s}]"},
		}},
		{"an exactly-once pipeline has a new pending commit in every sweep", []pendingReading{
			{0, 700, 702, pending(0), "[{t 0 0s}]"},
			{10, 710, 712, pending(0), "[{t 0 0s}]"},
			{20, 720, 722, pending(0), "[{t 0 0s}]"},
		}},
		{"other groups' transactions in the same partition end, this one does not", []pendingReading{
			{0, 700, 720, pending(0), "[{t 0 0s}]"},
			{10, 710, 760, pending(0), "[{t 0 10s}]"},
		}},
		{"an unresponsive coordinator gives no evidence", []pendingReading{
			{0, 700, 702, pending(0), "[{t 0 0s}]"},
			{10, 700, 702, unknown, "[]"},
			{20, 700, 702, pending(0), "[{t 0 20s}]"},
		}},
		{"__consumer_offsets is unread in the first sweep", []pendingReading{
			{0, lagtest.None, lagtest.None, pending(0), "[{t 0 0s}]"},
			{10, 700, 702, pending(0), "[{t 0 10s}]"},
			{20, 710, 712, pending(0), "[{t 0 0s}]"},
		}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			tracker := New(lag.Settings{Period: lagtest.Tick})
			for _, s := range c.readings {
				g := lagtest.Committed(5)
				g.OffsetsPartition, g.Pending = lag.Known(int32(3)), s.pending
				topics := []lag.Topic{lagtest.Named(outage.OffsetsTopic, 1, lagtest.Read(s.seconds, 3, 0, s.lso, s.hwm, s.hwm)), lagtest.Named("t", 2, lagtest.Read(s.seconds, 0, 0, 9, 9, 9))}
				if got := fmt.Sprint(tracker.Observe(lagtest.Sample(s.seconds, topics, g)).Groups[0].Pending); got != s.want {
					t.Errorf("after %v s: %s, want %s", s.seconds, got, s.want)
				}
			}
		})
	}
}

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
			v := New(lag.Settings{Period: lagtest.Tick}).Observe(lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9), lagtest.Read(0, 1, 0, 9, 9, 9)), g))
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

func TestShareGroupsUseTheBrokersFigures(t *testing.T) {
	g := lag.Group{Name: "g", Type: lag.ShareGroup, ProtocolType: "share", Shares: lag.Known([]lag.TopicShares{{Topic: "t", Partitions: []lag.SharePartition{
		{Partition: 0}, {Partition: 1, Start: lag.KnownInt(lag.Offset(5)), Lag: lag.KnownInt(lag.Count(6))},
	}}})}
	v := New(lag.Settings{Period: lagtest.Tick}).Observe(lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9), lagtest.Read(0, 1, 0, 9, 9, 9)), g)).Groups[0]
	if len(v.Shares) != 2 || v.Shares[0].Start.IsKnown() || v.Shares[1].Start != lag.KnownInt(lag.Offset(5)) || v.Shares[1].Lag != lag.KnownInt(lag.Count(6)) {
		t.Errorf("shares %+v", v.Shares)
	}
	if len(v.Topics) > 0 || v.Uncommitted.IsKnown() || v.Orphans.IsKnown() {
		t.Errorf("a share group has no commits: %+v", v)
	}
}
