package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// deleteTopics serves DeleteTopics by forwarding it to the controller, whose
// topic IDs may be more current than the broker's.
//
// v3: TOPIC_DELETION_DISABLED replaces INVALID_REQUEST if delete.topic.enable
// is false. v5: error messages. v6: topics by name or by ID, but not both.
func (c *call) deleteTopics(req *kmsg.DeleteTopicsRequest) {
	if !c.cluster().Config().Bool("delete.topic.enable") {
		if req.Version < 3 {
			c.refuse(kafka.ErrInvalidRequest)
		} else {
			c.refuse(errTopicDeletionDisabled)
		}
		return
	}
	resp := kmsg.NewPtrDeleteTopicsResponse()
	var topics []controller.TopicResult
	for _, t := range c.distinctDeletions(deletableTopics(req)) {
		if t.err != nil {
			resp.Topics = append(resp.Topics, deletedTopic(t.shown(), t.requested.TopicID, t.err))
		} else {
			topics = append(topics, t.target())
		}
	}
	if len(topics) > 0 && c.timedOut(req.TimeoutMillis) {
		return
	}
	c.cluster().DeleteTopics(topics, func(results []controller.TopicResult) {
		for _, r := range results {
			name := &r.Name
			if r.Name == "" { // no topic has the ID
				name = nil
			}
			resp.Topics = append(resp.Topics, deletedTopic(name, r.ID, r.Err))
		}
		c.send(resp)
	})
}

// deletableTopics returns the topics of a request in the form of v6.
func deletableTopics(req *kmsg.DeleteTopicsRequest) []kmsg.DeleteTopicsRequestTopic {
	if req.Version >= 6 {
		return req.Topics
	}
	topics := make([]kmsg.DeleteTopicsRequestTopic, len(req.TopicNames))
	for i := range req.TopicNames {
		topics[i].Topic = &req.TopicNames[i]
	}
	return topics
}

// deletion is the request to delete one topic.
type deletion struct {
	requested kmsg.DeleteTopicsRequestTopic
	name      string
	err       error
}

// target returns the topic as the request identified it, by name or by ID.
func (d *deletion) target() controller.TopicResult {
	if d.requested.Topic == nil {
		return controller.TopicResult{ID: d.requested.TopicID}
	}
	return controller.TopicResult{Name: d.name}
}

// shown returns the topic name for an error response. For a request by ID, it
// is set only if the client is authorized to see it.
func (d *deletion) shown() *string {
	if d.requested.Topic == nil && d.name != "" {
		return &d.name
	}
	return d.requested.Topic
}

// distinctDeletions merges duplicate deletions of a topic into one and fails it
// as ambiguous.
func (c *call) distinctDeletions(topics []kmsg.DeleteTopicsRequestTopic) []*deletion {
	var distinct []*deletion
	first := make(map[topicKey]*deletion)
	for _, t := range topics {
		d := &deletion{requested: t}
		d.name, d.err = c.deletableTopic(t)
		key := topicKey{name: d.name}
		if d.err != nil {
			key = topicKey{stringOf(t.Topic), t.TopicID}
		}
		if before := first[key]; before != nil && domainError(d.err) != kafka.ErrInvalidRequest {
			before.err = duplicateDeletion(before.requested, t)
			continue
		}
		first[key] = d
		distinct = append(distinct, d)
	}
	return distinct
}

func duplicateDeletion(first, second kmsg.DeleteTopicsRequestTopic) error {
	switch {
	case first.Topic != nil && second.Topic != nil:
		return invalidRequest("Duplicate topic name.")
	case first.Topic == nil && second.Topic == nil:
		return invalidRequest("Duplicate topic id.")
	}
	return invalidRequest("The provided topic name maps to an ID that was already supplied.")
}

// deletableTopic returns the name of a topic that the client may delete.
func (c *call) deletableTopic(t kmsg.DeleteTopicsRequestTopic) (string, error) {
	byID := t.TopicID != [16]byte{}
	switch {
	case t.Topic == nil && !byID:
		return "", invalidRequest("Neither topic name nor id were specified.")
	case t.Topic != nil && byID:
		return "", invalidRequest("You may not specify both topic name and topic id.")
	}
	name := stringOf(t.Topic)
	if byID {
		known, ok := c.image().TopicByID(t.TopicID)
		if !ok {
			return "", &controller.Refusal{Err: kafka.ErrUnknownTopicID, Message: "This server does not host this topic ID."}
		}
		name = known.Name
	}
	if c.mayCluster(acl.Delete) || c.may(acl.Delete, acl.Topic, name) {
		return name, nil
	}
	return c.undeletableTopic(name, byID)
}

// undeletableTopic returns the error for a topic that the client may not
// delete. A client with DESCRIBE learns the topic's name, or that it does not
// exist.
func (c *call) undeletableTopic(name string, byID bool) (string, error) {
	_, exists := c.image().Topic(name)
	switch describable := c.may(acl.Describe, acl.Topic, name); {
	case describable && byID:
		return name, kafka.ErrTopicAuthorizationFailed
	case describable && !exists:
		return "", kafka.ErrUnknownTopicOrPartition
	}
	return "", kafka.ErrTopicAuthorizationFailed
}

func deletedTopic(name *string, id kafka.TopicID, err error) kmsg.DeleteTopicsResponseTopic {
	topic := kmsg.NewDeleteTopicsResponseTopic()
	topic.Topic, topic.TopicID, topic.ErrorCode, topic.ErrorMessage = name, id, codeOf(err), fullMessageOf(err)
	return topic
}

func refuseDeleteTopics(req *kmsg.DeleteTopicsRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrDeleteTopicsResponse()
	for _, t := range deletableTopics(req) {
		topic := deletedTopic(t.Topic, t.TopicID, nil)
		topic.ErrorCode = code
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
