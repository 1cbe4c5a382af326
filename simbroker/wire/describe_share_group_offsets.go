package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/share"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// describeShareGroupOffsets serves DescribeShareGroupOffsets from the persisted
// share state. An unknown group, or one of another type, gets no topics and no
// error. A request without topics selects all of the group's topics that the
// client may describe.
//
// v1: lag.
func (c *call) describeShareGroupOffsets(req *kmsg.DescribeShareGroupOffsetsRequest) {
	resp := kmsg.NewPtrDescribeShareGroupOffsetsResponse()
	resp.Groups = make([]kmsg.DescribeShareGroupOffsetsResponseGroup, len(req.Groups))
	left := len(req.Groups)
	if left == 0 {
		c.send(resp)
	}
	for i := range req.Groups {
		c.describeShareOffsets(&req.Groups[i], func(g kmsg.DescribeShareGroupOffsetsResponseGroup) {
			resp.Groups[i] = g
			left--
			if left == 0 {
				c.send(resp)
			}
		})
	}
}

// describeShareOffsets describes one group.
func (c *call) describeShareOffsets(requested *kmsg.DescribeShareGroupOffsetsRequestGroup, done func(kmsg.DescribeShareGroupOffsetsResponseGroup)) {
	g := kmsg.NewDescribeShareGroupOffsetsResponseGroup()
	g.GroupID = requested.GroupID
	shared, err := c.describableShared(requested)
	if err != nil {
		g.ErrorCode, g.ErrorMessage = codeOf(err), messageOf(err)
		done(g)
		return
	}
	for _, t := range shared {
		topic := kmsg.NewDescribeShareGroupOffsetsResponseGroupTopic()
		topic.Topic, topic.TopicID = t.Topic, t.TopicID
		for _, n := range t.Partitions {
			p := kmsg.NewDescribeShareGroupOffsetsResponseGroupTopicPartition()
			p.Partition, p.StartOffset, p.Lag = n, -1, -1
			topic.Partitions = append(topic.Partitions, p)
		}
		g.Topics = append(g.Topics, topic)
	}
	c.fillShareOffsets(g, done)
}

// describableShared returns the requested partitions of a group or, if none are
// named, all that the client may describe.
func (c *call) describableShared(requested *kmsg.DescribeShareGroupOffsetsRequestGroup) ([]group.AssignedTopic, error) {
	switch {
	case !c.finalized("share.version", ""):
		return nil, kafka.ErrUnsupportedVersion
	case !c.may(acl.Describe, acl.Group, requested.GroupID):
		return nil, kafka.ErrGroupAuthorizationFailed
	case requested.Topics != nil: // which needs no coordinator
		return c.namedShared(requested.Topics), nil
	}
	shared, err := c.broker.Groups.SharedPartitions(requested.GroupID)
	return slices.DeleteFunc(shared, func(t group.AssignedTopic) bool { return !c.may(acl.Describe, acl.Topic, t.Topic) }), err
}

// namedShared returns the partitions that the request names. Unknown topics
// have no ID.
func (c *call) namedShared(topics []kmsg.DescribeShareGroupOffsetsRequestGroupTopic) []group.AssignedTopic {
	var named []group.AssignedTopic
	for _, t := range topics {
		topic := group.AssignedTopic{Topic: t.Topic, Partitions: t.Partitions}
		if known, ok := c.image().Topic(t.Topic); ok && c.may(acl.Describe, acl.Topic, t.Topic) {
			topic.TopicID = known.ID
		}
		named = append(named, topic)
	}
	return named
}

// fillShareOffsets looks up the group's offsets in each partition.
func (c *call) fillShareOffsets(g kmsg.DescribeShareGroupOffsetsResponseGroup, done func(kmsg.DescribeShareGroupOffsetsResponseGroup)) {
	left := 1
	finish := func() {
		left--
		if left == 0 {
			done(g)
		}
	}
	for i := range g.Topics {
		t := &g.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			switch {
			case !c.may(acl.Describe, acl.Topic, t.Topic):
				p.ErrorCode, p.ErrorMessage = codeOf(kafka.ErrTopicAuthorizationFailed), fullMessageOf(kafka.ErrTopicAuthorizationFailed)
				continue
			case t.TopicID == kafka.TopicID{}:
				continue
			}
			left++
			key := share.Key{Group: g.GroupID, TopicID: t.TopicID, Partition: p.Partition}
			c.broker.Shares.Offsets(key, kafka.TopicPartition{Topic: t.Topic, Partition: p.Partition}, func(o share.Offsets) {
				p.StartOffset, p.LeaderEpoch, p.Lag = int64(o.Start), int32(o.LeaderEpoch), o.Lag
				p.ErrorCode, p.ErrorMessage = codeOf(o.Err), fullMessageOf(o.Err)
				finish()
			})
		}
	}
	finish()
}

func refuseDescribeShareGroupOffsets(req *kmsg.DescribeShareGroupOffsetsRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrDescribeShareGroupOffsetsResponse()
	for i := range req.Groups {
		g := kmsg.NewDescribeShareGroupOffsetsResponseGroup()
		g.GroupID, g.ErrorCode = req.Groups[i].GroupID, code
		resp.Groups = append(resp.Groups, g)
	}
	return resp
}
