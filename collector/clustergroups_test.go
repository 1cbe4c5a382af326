package collector

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// offsetsPartitions is the partition count of __consumer_offsets. It equals the multiplier
// of Java's String.hashCode, so a short group name's last character selects its partition.
const offsetsPartitions = 31

// testGroup drives the members of a group.
type testGroup struct {
	cluster    *cluster
	name       string
	partition  int32 // of __consumer_offsets
	protocol   string
	generation int32
	members    []string // classic member IDs; the first is the leader
	joining    []*simbroker.Call
}

// emptyGroup selects a group's coordinator. The first commit or member creates the group.
func (c *cluster) emptyGroup(name string, coordinator int32) *testGroup {
	if c.groups == nil {
		c.emptyTopic(kafka.ConsumerOffsetsTopic, offsetsPartitions)
	}
	g := &testGroup{cluster: c, name: name, partition: simkafka.PartitionFor(name, offsetsPartitions), protocol: "consumer", generation: -1}
	if g.coordinator() != coordinator && slices.ContainsFunc(c.groups, func(other *testGroup) bool { return other.partition == g.partition }) {
		c.t.Fatalf("group %q shares its partition with a group on broker %d: rename it", name, g.coordinator())
	}
	c.groups = append(c.groups, g)
	return g.move(coordinator)
}

// group creates a Stable classic group whose one member has partition 0 of each topic.
func (c *cluster) group(name string, coordinator int32, topics ...string) *testGroup {
	return c.emptyGroup(name, coordinator).join().assign(topics...)
}

func (g *testGroup) coordinator() int32 {
	return g.cluster.topics[kafka.ConsumerOffsetsTopic].leaders[g.partition]
}

// move changes the coordinator of all groups in the group's partition.
func (g *testGroup) move(coordinator int32) *testGroup {
	g.cluster.topics[kafka.ConsumerOffsetsTopic].move(g.partition, coordinator)
	return g
}

// join adds a classic member. The rebalance lasts until assign is called.
func (g *testGroup) join() *testGroup {
	g.joining = append(g.joining, g.sendJoin(""))
	return g
}

func (g *testGroup) sendJoin(member string) *simbroker.Call {
	call, err := g.cluster.simulator.Send(simbroker.Client{ID: "client"}, simkafka.BrokerID(g.coordinator()), &kmsg.JoinGroupRequest{
		Version: 3, Group: g.name, MemberID: member, SessionTimeoutMillis: 60_000, RebalanceTimeoutMillis: 60_000,
		ProtocolType: g.protocol, Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: new(kmsg.ConsumerMemberMetadata).AppendTo(nil)}},
	})
	if err != nil {
		g.cluster.t.Fatal(err)
	}
	return call
}

// assign completes a rebalance that gives partition 0 of each topic to the first member.
func (g *testGroup) assign(topics ...string) *testGroup {
	var calls []*simbroker.Call
	for _, member := range g.members {
		calls = append(calls, g.sendJoin(member))
	}
	calls = append(calls, g.joining...)
	g.members, g.joining = nil, nil
	for _, call := range calls {
		g.cluster.simulator.RunUntil(call.Done, time.Second)
		resp, err := call.Answer()
		joined, ok := resp.(*kmsg.JoinGroupResponse)
		if !ok || joined.ErrorCode != 0 {
			g.cluster.t.Fatalf("join group %q: response %+v, error %v", g.name, resp, err)
		}
		g.members, g.generation = append(g.members, joined.MemberID), joined.Generation
	}
	var assignment kmsg.ConsumerMemberAssignment
	for _, topic := range topics {
		assignment.Topics = append(assignment.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: topic, Partitions: []int32{0}})
	}
	req := &kmsg.SyncGroupRequest{Version: 3, Group: g.name, Generation: g.generation, MemberID: g.members[0]}
	req.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: g.members[0], MemberAssignment: assignment.AppendTo(nil)}}
	send(g.cluster, g.coordinator(), req, func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode })
	return g
}

// leave removes all classic members.
func (g *testGroup) leave() *testGroup {
	for _, member := range g.members {
		req := &kmsg.LeaveGroupRequest{Version: 2, Group: g.name, MemberID: member}
		send(g.cluster, g.coordinator(), req, func(r *kmsg.LeaveGroupResponse) int16 { return r.ErrorCode })
	}
	g.members, g.generation = nil, -1
	return g
}

func (g *testGroup) delete() {
	g.leave()
	req := &kmsg.DeleteGroupsRequest{Groups: []string{g.name}}
	send(g.cluster, g.coordinator(), req, func(r *kmsg.DeleteGroupsResponse) int16 { return r.Groups[0].ErrorCode })
}

// joinConsumer adds a KIP-848 member.
func (g *testGroup) joinConsumer(member string, topics ...string) {
	req := &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: g.name, MemberID: member, RebalanceTimeoutMillis: 60_000,
		SubscribedTopicNames: append([]string{}, topics...), Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	send(g.cluster, g.coordinator(), req, func(r *kmsg.ConsumerGroupHeartbeatResponse) int16 { return r.ErrorCode })
}

// joinShare adds the member m0 to a share group.
func (g *testGroup) joinShare(topic string) {
	req := &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: g.name, MemberID: "m0", SubscribedTopicNames: []string{topic}}
	for range 2 { // the first heartbeat only initializes the share partitions
		req.MemberEpoch = send(g.cluster, g.coordinator(), req, func(r *kmsg.ShareGroupHeartbeatResponse) int16 { return r.ErrorCode }).MemberEpoch
	}
}

// joinStreams adds the member m0 to a streams group with one subtopology.
func (g *testGroup) joinStreams(sources ...string) {
	none := []kmsg.TaskIDs{}
	req := &kmsg.StreamsGroupHeartbeatRequest{
		Group: g.name, MemberID: "m0", ProcessID: new("process"), RebalanceTimeoutMillis: 60_000,
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: sources}},
		},
	}
	send(g.cluster, g.coordinator(), req, func(r *kmsg.StreamsGroupHeartbeatResponse) int16 { return r.ErrorCode })
}

// commit commits an offset for an empty or classic group.
func (g *testGroup) commit(topic string, partition int32, offset int64) *testGroup {
	return g.commitEach(topic, []int32{partition}, offset)
}

func (g *testGroup) commitEach(topic string, partitions []int32, offset int64) *testGroup {
	offsets := kmsg.OffsetCommitRequestTopic{Topic: topic}
	for _, p := range partitions {
		offsets.Partitions = append(offsets.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p, Offset: offset, LeaderEpoch: -1})
	}
	req := &kmsg.OffsetCommitRequest{Version: 8, Group: g.name, Generation: g.generation, Topics: []kmsg.OffsetCommitRequestTopic{offsets}}
	if len(g.members) > 0 {
		req.MemberID = g.members[0]
	}
	send(g.cluster, g.coordinator(), req, func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	return g
}

// commitPending commits an offset in an open transaction of strayProducer.
func (g *testGroup) commitPending(topic string, partition int32) *testGroup {
	req := &kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: "unverified", ProducerID: strayProducer, Group: g.name, Generation: -1}
	req.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: partition}}}}
	send(g.cluster, g.coordinator(), req, func(r *kmsg.TxnOffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	return g
}
