package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Election types, numbered as in Kafka.
const (
	preferredElection = 0
	uncleanElection   = 1
)

// electLeaders serves ElectLeaders by forwarding it to the controller. Null
// topics selects all partitions; the response then lists only those with a new
// leader or no leader.
//
// v0: preferred leader elections. v1: unclean elections and a top-level error.
func (c *call) electLeaders(req *kmsg.ElectLeadersRequest) {
	kind := controller.PreferredElection
	switch {
	case !c.mayCluster(acl.Alter):
		c.refuse(kafka.ErrClusterAuthorizationFailed)
		return
	case req.Version == 0 || req.ElectionType == preferredElection:
	case req.ElectionType == uncleanElection:
		kind = controller.UncleanElection
	default:
		c.refuse(kafka.ErrInvalidRequest)
		return
	}
	var partitions []kafka.TopicPartition
	if req.Topics != nil {
		partitions = []kafka.TopicPartition{}
	}
	for _, t := range req.Topics {
		for _, number := range t.Partitions {
			partitions = append(partitions, kafka.TopicPartition{Topic: t.Topic, Partition: number})
		}
	}
	if (req.Topics == nil || len(req.Topics) > 0) && c.timedOut(req.TimeoutMillis) {
		return
	}
	c.cluster().ElectLeaders(kind, partitions, func(results []controller.PartitionResult) {
		resp := kmsg.NewPtrElectLeadersResponse()
		if req.Topics == nil { // Kafka lists all topics, with the elections that took place in each
			for _, t := range c.image().Topics() {
				electedTopic(resp, t.Name)
			}
		}
		for _, r := range results {
			topic := electedTopic(resp, r.TopicPartition.Topic)
			topic.Partitions = append(topic.Partitions, electedPartition(r.TopicPartition.Partition, r.Err))
		}
		c.send(resp)
	})
}

// electedTopic returns a topic's entry in a response.
func electedTopic(resp *kmsg.ElectLeadersResponse, name string) *kmsg.ElectLeadersResponseTopic {
	topic := findOrAdd(&resp.Topics, func(t *kmsg.ElectLeadersResponseTopic) bool { return t.Topic == name })
	topic.Topic = name
	return topic
}

func electedPartition(number int32, err error) kmsg.ElectLeadersResponseTopicPartition {
	p := kmsg.NewElectLeadersResponseTopicPartition()
	p.Partition, p.ErrorCode, p.ErrorMessage = number, codeOf(err), fullMessageOf(err)
	return p
}

func refuseElectLeaders(req *kmsg.ElectLeadersRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrElectLeadersResponse()
	resp.ErrorCode = code
	for _, t := range req.Topics {
		topic := kmsg.NewElectLeadersResponseTopic()
		topic.Topic = t.Topic
		for _, number := range t.Partitions {
			partition := electedPartition(number, nil)
			partition.ErrorCode = code
			topic.Partitions = append(topic.Partitions, partition)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
