package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// offsetFetch serves OffsetFetch (rules H7 to H9).
//
// v2: null topics selects all, and group errors are top-level; v1 repeats them
// in each partition. v7: require stable. v8: many groups per request. v9:
// consumer protocol member ID and epoch. v10: topic IDs instead of names; an
// unknown ID gets UNKNOWN_TOPIC_ID, and a request for all topics omits deleted
// ones.
//
// Each group gets its own result. A group that another broker coordinates gets
// NOT_COORDINATOR.
func (c *call) offsetFetch(req *kmsg.OffsetFetchRequest) {
	groups := req.Groups
	if req.Version < 8 {
		groups = []kmsg.OffsetFetchRequestGroup{singleGroup(req)}
	}
	responses := make([]kmsg.OffsetFetchResponseGroup, len(groups))
	outstanding := len(groups)
	if outstanding == 0 {
		c.send(kmsg.NewPtrOffsetFetchResponse())
	}
	for i := range groups {
		c.fetchGroup(&groups[i], req, func(received kmsg.OffsetFetchResponseGroup) {
			responses[i] = received
			outstanding--
			if outstanding == 0 {
				c.send(offsetFetchResponse(responses, req.Version))
			}
		})
	}
}

// singleGroup returns a request of one group in the form of v8.
func singleGroup(req *kmsg.OffsetFetchRequest) kmsg.OffsetFetchRequestGroup {
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = req.Group
	if req.Topics == nil {
		return g
	}
	g.Topics = make([]kmsg.OffsetFetchRequestGroupTopic, len(req.Topics))
	for i, t := range req.Topics {
		g.Topics[i].Topic, g.Topics[i].Partitions = t.Topic, t.Partitions
	}
	return g
}

// fetchGroup builds the result for one group. Requested topics that cannot be
// fetched come last.
func (c *call) fetchGroup(g *kmsg.OffsetFetchRequestGroup, req *kmsg.OffsetFetchRequest, done func(kmsg.OffsetFetchResponseGroup)) {
	if !c.may(acl.Describe, acl.Group, g.Group) {
		done(fetchedGroupError(g, codeOf(kafka.ErrGroupAuthorizationFailed), req.Version))
		return
	}
	fetch := group.FetchRequest{
		GroupID:       g.Group,
		MemberID:      g.MemberID,
		MemberEpoch:   g.MemberEpoch,
		RequireStable: req.RequireStable,
	}
	var refused []kmsg.OffsetFetchResponseGroupTopic
	if g.Topics != nil {
		fetch.Topics = make([]group.FetchTopic, 0, len(g.Topics))
	}
	for _, t := range g.Topics {
		topic, err := c.fetchableTopic(t, req.Version)
		if err != nil {
			refused = append(refused, fetchedTopicError(t, codeOf(err)))
			continue
		}
		fetch.Topics = append(fetch.Topics, topic)
	}
	c.broker.Groups.FetchOffsets(fetch, func(topics []group.FetchedTopic, err error) {
		if err != nil {
			done(fetchedGroupError(g, codeOf(err), req.Version))
			return
		}
		received := kmsg.NewOffsetFetchResponseGroup()
		received.Group = g.Group
		for _, t := range topics {
			if id, ok := c.visibleCommit(t, g.Topics == nil, req.Version); ok {
				received.Topics = append(received.Topics, fetchedTopic(t, id))
			}
		}
		received.Topics = append(received.Topics, refused...)
		done(received)
	})
}

func (c *call) fetchableTopic(t kmsg.OffsetFetchRequestGroupTopic, version int16) (group.FetchTopic, error) {
	topic := group.FetchTopic{Topic: t.Topic, TopicID: t.TopicID, Partitions: t.Partitions}
	if version >= 10 {
		known, ok := c.image().TopicByID(t.TopicID)
		if !ok {
			return topic, kafka.ErrUnknownTopicID
		}
		topic.Topic = known.Name
	}
	if !c.may(acl.Describe, acl.Topic, topic.Topic) {
		return topic, kafka.ErrTopicAuthorizationFailed
	}
	return topic, nil
}

// visibleCommit reports whether a topic's committed offsets are included, and
// returns the topic ID to use.
func (c *call) visibleCommit(t group.FetchedTopic, all bool, version int16) (kafka.TopicID, bool) {
	if !all {
		return t.TopicID, true
	}
	if !c.may(acl.Describe, acl.Topic, t.Topic) {
		return t.TopicID, false
	}
	if t.TopicID == (kafka.TopicID{}) {
		if known, ok := c.image().Topic(t.Topic); ok {
			return known.ID, true
		}
	}
	return t.TopicID, version < 10 || t.TopicID != kafka.TopicID{}
}

func fetchedTopic(t group.FetchedTopic, id kafka.TopicID) kmsg.OffsetFetchResponseGroupTopic {
	topic := kmsg.NewOffsetFetchResponseGroupTopic()
	topic.Topic, topic.TopicID = t.Topic, id
	for _, p := range t.Partitions {
		partition := kmsg.NewOffsetFetchResponseGroupTopicPartition()
		partition.Partition, partition.Offset, partition.LeaderEpoch = p.Partition, int64(p.Offset), int32(p.LeaderEpoch)
		partition.Metadata, partition.ErrorCode = &p.Metadata, codeOf(p.Err)
		topic.Partitions = append(topic.Partitions, partition)
	}
	return topic
}

func fetchedTopicError(t kmsg.OffsetFetchRequestGroupTopic, code int16) kmsg.OffsetFetchResponseGroupTopic {
	topic := kmsg.NewOffsetFetchResponseGroupTopic()
	topic.Topic, topic.TopicID = t.Topic, t.TopicID
	for _, number := range t.Partitions {
		partition := kmsg.NewOffsetFetchResponseGroupTopicPartition()
		partition.Partition, partition.Offset, partition.LeaderEpoch = number, -1, -1
		partition.Metadata, partition.ErrorCode = new(string), code
		topic.Partitions = append(topic.Partitions, partition)
	}
	return topic
}

// fetchedGroupError returns an error for a group as a whole.
func fetchedGroupError(g *kmsg.OffsetFetchRequestGroup, code int16, version int16) kmsg.OffsetFetchResponseGroup {
	received := kmsg.NewOffsetFetchResponseGroup()
	received.Group, received.ErrorCode = g.Group, code
	if version < 2 {
		for _, t := range g.Topics {
			received.Topics = append(received.Topics, fetchedTopicError(t, code))
		}
	}
	return received
}

func offsetFetchResponse(groups []kmsg.OffsetFetchResponseGroup, version int16) *kmsg.OffsetFetchResponse {
	resp := kmsg.NewPtrOffsetFetchResponse()
	if version >= 8 {
		resp.Groups = groups
		return resp
	}
	resp.ErrorCode = groups[0].ErrorCode
	for _, t := range groups[0].Topics {
		topic := kmsg.NewOffsetFetchResponseTopic()
		topic.Topic = t.Topic
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

func refuseOffsetFetch(req *kmsg.OffsetFetchRequest, code int16) kmsg.Response {
	groups := req.Groups
	if req.Version < 8 {
		groups = []kmsg.OffsetFetchRequestGroup{singleGroup(req)}
	}
	responses := make([]kmsg.OffsetFetchResponseGroup, len(groups))
	for i := range groups {
		responses[i] = fetchedGroupError(&groups[i], code, req.Version)
	}
	return offsetFetchResponse(responses, req.Version)
}
