package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// deleteRecords serves DeleteRecords (rules B8 and B9). Errors are per
// partition. It responds when every live replica has followed.
func (c *call) deleteRecords(req *kmsg.DeleteRecordsRequest) {
	topics := lastOfEach(req.Topics, func(t *kmsg.DeleteRecordsRequestTopic) (topicKey, *[]kmsg.DeleteRecordsRequestTopicPartition) {
		return topicKey{name: t.Topic}, &t.Partitions
	}, func(p *kmsg.DeleteRecordsRequestTopicPartition) int32 { return p.Partition })
	resp := refuseDeleteRecords(&kmsg.DeleteRecordsRequest{Topics: topics}, 0).(*kmsg.DeleteRecordsResponse)
	var partitions []replica.DeleteRecordsPartition
	var requested []place
	for i, t := range topics {
		for j, p := range t.Partitions {
			tp := kafka.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			if err := c.checkPartition(acl.Delete, tp); err != nil {
				resp.Topics[i].Partitions[j].ErrorCode = codeOf(err)
				continue
			}
			partitions = append(partitions, replica.DeleteRecordsPartition{Partition: tp, Offset: kafka.Offset(p.Offset)})
			requested = append(requested, place{i, j})
		}
	}
	if len(partitions) == 0 {
		c.send(resp)
		return
	}
	c.broker.Replicas.DeleteRecords(partitions, milliseconds(req.TimeoutMillis), func(deleted []replica.DeletedRecords) {
		for k, d := range deleted {
			received := &resp.Topics[requested[k].topic].Partitions[requested[k].partition]
			received.LowWatermark, received.ErrorCode = int64(d.LowWatermark), codeOf(d.Err)
		}
		c.send(resp)
	})
}

func refuseDeleteRecords(req *kmsg.DeleteRecordsRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrDeleteRecordsResponse()
	for _, t := range req.Topics {
		topic := kmsg.NewDeleteRecordsResponseTopic()
		topic.Topic = t.Topic
		for _, p := range t.Partitions {
			partition := kmsg.NewDeleteRecordsResponseTopicPartition()
			partition.Partition, partition.LowWatermark, partition.ErrorCode = p.Partition, -1, code
			topic.Partitions = append(topic.Partitions, partition)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
