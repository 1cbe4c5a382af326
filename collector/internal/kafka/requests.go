package kafka

import (
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// APIVersions returns an ApiVersions request.
func APIVersions() *kmsg.ApiVersionsRequest {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "lso-exporter", "collector"
	return req
}

// Metadata returns a request for the named topics only. It never creates a topic.
func Metadata(topics ...string) *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = false
	req.Topics = make([]kmsg.MetadataRequestTopic, len(topics))
	for i, name := range topics {
		req.Topics[i].Topic = &name
	}
	return req
}

// OffsetQuery is the list of partitions in a ListOffsets request.
type OffsetQuery []kmsg.ListOffsetsRequestTopic

// With appends a partition. The leader epoch makes a former leader reject it.
func (q OffsetQuery) With(topic string, partition int32, epoch lag.LeaderEpoch, timestamp int64) OffsetQuery {
	if len(q) == 0 || q[len(q)-1].Topic != topic {
		q = append(q, kmsg.ListOffsetsRequestTopic{Topic: topic})
	}
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch, p.Timestamp = partition, int32(epoch), timestamp
	last := &q[len(q)-1]
	last.Partitions = append(last.Partitions, p)
	return q
}

// Request returns a ListOffsets request that shares q.
func (q OffsetQuery) Request(replica int32, isolation int8) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID, req.IsolationLevel, req.Topics = replica, isolation, q
	return req
}

// Offsets iterates over the partitions of a response, with their topic names.
func Offsets(resp *kmsg.ListOffsetsResponse) iter.Seq2[string, *kmsg.ListOffsetsResponseTopicPartition] {
	return func(yield func(string, *kmsg.ListOffsetsResponseTopicPartition) bool) {
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				if !yield(t.Topic, &t.Partitions[i]) {
					return
				}
			}
		}
	}
}

// AddProducerPartition appends a partition to a DescribeProducers request.
func AddProducerPartition(req *kmsg.DescribeProducersRequest, topic string, partition int32) {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != topic {
		req.Topics = append(req.Topics, kmsg.DescribeProducersRequestTopic{Topic: topic})
	}
	last := &req.Topics[len(req.Topics)-1]
	last.Partitions = append(last.Partitions, partition)
}

// OffsetFetch returns a request for the committed offsets of groups. It also names
// the first group in the fields of versions before 8, so that every broker can
// respond. The version of the response shows whether it covers the other groups.
func OffsetFetch(groups []kmsg.OffsetFetchRequestGroup, requireStable bool) *kmsg.OffsetFetchRequest {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Groups, req.Group, req.RequireStable = groups, groups[0].Group, requireStable
	for _, t := range groups[0].Topics {
		req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	return req
}

// DescribeConfigs returns a request for some properties of the named resources.
func DescribeConfigs(kind kmsg.ConfigResourceType, names []string, properties ...string) *kmsg.DescribeConfigsRequest {
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range names {
		req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name, ConfigNames: properties})
	}
	return req
}

// Config returns the value of a property, or "" if the broker did not return it.
func Config(resource kmsg.DescribeConfigsResponseResource, property string) string {
	for _, c := range resource.Configs {
		if c.Name == property {
			return String(c.Value)
		}
	}
	return ""
}
