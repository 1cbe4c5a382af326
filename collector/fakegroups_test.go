package collector

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// fakeGroupMore holds the optional state of a fake group.
type fakeGroupMore struct {
	identities    []lag.Member     // instance ID and host of the first members of a classic group
	target        []string         // topics of a KIP-848 group that members are to get
	describeError int16            // of ConsumerGroupDescribe and its kin
	tasks         map[string]int32 // of a streams group: subtopology → its one task
	sources       []string         // what its subtopology "0" reads
	repartition   []string
	shares        map[string][]fakeShare // of a share group, by topic
	pending       map[string][]int32     // commits in open transactions
}

// fakeShare is a share group's position in the next partition of a topic.
type fakeShare struct{ start, lag int64 }

// fakeLog holds the optional state of a fake partition.
type fakeLog struct {
	hidden     bool // the topic is hidden from the exporter
	dated      []int64
	records    []byte
	aborted    []kmsg.FetchResponseTopicPartitionAbortedTransaction
	fetchError int16
}

// fakeMember is the id of a group's i-th member.
func fakeMember(i int) string { return fmt.Sprint("m", i) }

// refuses reports whether a restricted principal may not describe a name.
func (f *fake) refuses(some bool, name string) bool {
	return some && (f.mayDescribe == "" || !strings.HasPrefix(name, f.mayDescribe))
}

// hides reports whether a topic is hidden.
func (f *fake) hides(topic string) bool {
	if f.refuses(f.refusesTopics, topic) {
		return true
	}
	i := slices.IndexFunc(f.topics, func(t *fakeTopic) bool { return t.name == topic })
	return i >= 0 && len(f.topics[i].partitions) > 0 && f.topics[i].partitions[0].hidden
}

// metadataOf returns metadata for the named topics. Hidden topics get an
// authorization error.
func (f *fake) metadataOf(requested []kmsg.MetadataRequestTopic) kmsg.Response {
	all := f.metadata().(*kmsg.MetadataResponse)
	listed := all.Topics
	all.Topics = nil
	for _, t := range requested {
		i := slices.IndexFunc(listed, func(l kmsg.MetadataResponseTopic) bool { return *l.Topic == *t.Topic })
		topic := kmsg.NewMetadataResponseTopic()
		topic.Topic = t.Topic
		switch {
		case f.hides(*t.Topic):
			topic.ErrorCode = 29
		case i < 0:
			topic.ErrorCode = 3
		default:
			topic = listed[i]
		}
		all.Topics = append(all.Topics, topic)
	}
	return all
}

// fakeAssignment is the assignment of partition 0 of each topic.
func fakeAssignment(topics []string) []kmsg.AssignmentTopicPartition {
	var list []kmsg.AssignmentTopicPartition
	for _, topic := range topics {
		list = append(list, kmsg.AssignmentTopicPartition{Topic: topic, Partitions: []int32{0}})
	}
	return list
}

// find answers ListOffsets by timestamp for one partition of a topic (rule E8).
func (t *fakeTopic) find(broker int32, req kmsg.ListOffsetsRequestTopicPartition) (offset, timestamp int64, code int16) {
	if t == nil || int(req.Partition) >= len(t.partitions) {
		return -1, -1, 3
	}
	p := t.partitions[req.Partition]
	switch {
	case p.leader != broker:
		return -1, -1, 6
	case p.errors[timeIndex] != 0:
		return -1, -1, p.errors[timeIndex]
	}
	for o := p.start; o < p.hwm && o < int64(len(p.dated)); o++ {
		if p.dated[o] >= req.Timestamp {
			return o, p.dated[o], 0
		}
	}
	return -1, -1, 0
}

// refusal returns the error for a group that a broker cannot describe as the
// given type.
func (f *fake) refusal(broker int32, g *fakeGroup, groupType string) int16 {
	switch {
	case g == nil, g.groupType != groupType:
		return 69
	case g.coordinator != broker:
		return 16
	default:
		return g.describeError
	}
}

func (f *fake) describeShare(broker int32, r *kmsg.ShareGroupDescribeRequest) kmsg.Response {
	resp := kmsg.NewPtrShareGroupDescribeResponse()
	groups := f.byName()
	for _, name := range r.GroupIDs {
		d := kmsg.NewShareGroupDescribeResponseGroup()
		d.GroupID, d.GroupState = name, "Dead"
		g := groups[name]
		d.ErrorCode = f.refusal(broker, g, "share")
		if d.ErrorCode == 0 {
			d.GroupState = g.state
			for i := range g.members {
				m := kmsg.NewShareGroupDescribeResponseGroupMember()
				m.MemberID, m.ClientID, m.ClientHost = fakeMember(i), "client", "/127.0.0.1"
				for _, topic := range g.assigned {
					m.Assignment.TopicPartitions = append(m.Assignment.TopicPartitions,
						kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition{Topic: topic, Partitions: []int32{0}})
				}
				d.Members = append(d.Members, m)
			}
		}
		resp.Groups = append(resp.Groups, d)
	}
	return resp
}

func (f *fake) describeStreams(broker int32, r *kmsg.StreamsGroupDescribeRequest) kmsg.Response {
	resp := kmsg.NewPtrStreamsGroupDescribeResponse()
	groups := f.byName()
	for _, name := range r.Groups {
		d := kmsg.NewStreamsGroupDescribeResponseGroup()
		d.Group, d.State = name, "Dead"
		g := groups[name]
		d.ErrorCode = f.refusal(broker, g, "streams")
		if d.ErrorCode == 0 {
			d.State = g.state
			sub := kmsg.NewStreamsGroupDescribeResponseGroupTopologySubtopology()
			sub.SubtopologyID, sub.SourceTopics = "0", g.sources
			for _, topic := range g.repartition {
				sub.RepartitionSourceTopics = append(sub.RepartitionSourceTopics, kmsg.TopicInfo{Topic: topic})
			}
			topology := kmsg.NewStreamsGroupDescribeResponseGroupTopology()
			topology.Subtopologies = append(topology.Subtopologies, sub)
			d.Topology = &topology
			for i := range g.members {
				m := kmsg.NewStreamsGroupDescribeResponseGroupMember()
				m.MemberID, m.ClientID, m.ClientHost = fakeMember(i), "client", "/127.0.0.1"
				for id, task := range g.tasks {
					m.Assignment.ActiveTasks = append(m.Assignment.ActiveTasks, kmsg.TaskIDs{SubtopologyID: id, Partitions: []int32{task}})
				}
				d.Members = append(d.Members, m)
			}
		}
		resp.Groups = append(resp.Groups, d)
	}
	return resp
}

func (f *fake) shareOffsets(broker int32, r *kmsg.DescribeShareGroupOffsetsRequest) kmsg.Response {
	resp := kmsg.NewPtrDescribeShareGroupOffsetsResponse()
	groups := f.byName()
	for _, requested := range r.Groups {
		response := kmsg.NewDescribeShareGroupOffsetsResponseGroup()
		response.GroupID = requested.GroupID
		if g := groups[requested.GroupID]; g != nil {
			response.ErrorCode = f.refusal(broker, g, "share")
			if response.ErrorCode == 0 {
				for name, shares := range g.shares {
					topic := kmsg.NewDescribeShareGroupOffsetsResponseGroupTopic()
					topic.Topic = name
					for i, s := range slices.Backward(shares) {
						p := kmsg.NewDescribeShareGroupOffsetsResponseGroupTopicPartition()
						p.Partition, p.StartOffset, p.Lag = int32(i), s.start, s.lag
						topic.Partitions = append(topic.Partitions, p)
					}
					response.Topics = append(response.Topics, topic)
				}
			}
		}
		resp.Groups = append(resp.Groups, response)
	}
	return resp
}

// stable answers an OffsetFetch that names partitions and requires stable
// offsets (rule H7).
func (g *fakeGroup) stable(requested []kmsg.OffsetFetchRequestGroupTopic) []kmsg.OffsetFetchResponseGroupTopic {
	var topics []kmsg.OffsetFetchResponseGroupTopic
	for _, t := range requested {
		topic := kmsg.NewOffsetFetchResponseGroupTopic()
		topic.Topic = t.Topic
		for _, n := range slices.Backward(t.Partitions) {
			p := kmsg.NewOffsetFetchResponseGroupTopicPartition()
			p.Partition, p.Offset = n, -1
			if offset, ok := g.commits[t.Topic][n]; ok {
				p.Offset = offset
			}
			if slices.Contains(g.pending[t.Topic], n) {
				p.Offset, p.ErrorCode = -1, 88
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		topics = append(topics, topic)
	}
	return topics
}

// named reports whether an OffsetFetch names a partition.
func named(requested []kmsg.OffsetFetchRequestGroupTopic, topic string, partition int32) bool {
	return slices.ContainsFunc(requested, func(t kmsg.OffsetFetchRequestGroupTopic) bool {
		return t.Topic == topic && slices.Contains(t.Partitions, partition)
	})
}

// fetch returns whole batches up to the LSO. The fake log has no batches beyond
// it.
func (f *fake) fetch(broker int32, r *kmsg.FetchRequest) kmsg.Response {
	resp := kmsg.NewPtrFetchResponse()
	for _, t := range r.Topics {
		topic := kmsg.NewFetchResponseTopic()
		topic.Topic = t.Topic
		i := slices.IndexFunc(f.topics, func(other *fakeTopic) bool { return other.name == t.Topic })
		for _, requested := range t.Partitions {
			p := f.topics[i].partitions[requested.Partition]
			response := kmsg.NewFetchResponseTopicPartition()
			response.Partition = requested.Partition
			response.LastStableOffset, response.HighWatermark, response.LogStartOffset = p.lso, p.hwm, p.start
			switch {
			case p.leader != broker:
				response.ErrorCode = 6
			case requested.FetchOffset >= p.lso:
				panic(fmt.Sprintf("the exporter fetches %s-%d at %d, last stable offset %d", t.Topic, requested.Partition, requested.FetchOffset, p.lso))
			case p.fetchError != 0:
				response.ErrorCode = p.fetchError
			case int32(len(p.records)) <= requested.PartitionMaxBytes || len(resp.Topics)+len(topic.Partitions) == 0:
				response.RecordBatches, response.AbortedTransactions = p.records, p.aborted
			}
			topic.Partitions = append(topic.Partitions, response)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
