package litmus

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
)

// oddTopic has one partition, at broker 1.
const oddTopic = "odd"

// oddRequest is a request that the scenario language cannot express, with the expected error codes
// in order.
type oddRequest struct {
	name  string
	req   kmsg.Request
	codes []int16
}

func oddRequests(id [16]byte) []oddRequest {
	create := func(timeout int32) kmsg.Request {
		return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeout, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: "odd-hasty", NumPartitions: 1, ReplicationFactor: 1}}}
	}
	produce := func(transactionalID *string) kmsg.Request {
		batch := commitlog.Build(commitlog.Producing{Producer: kafka.Producer{ID: 1 << 40}, Transactional: true}, []commitlog.Record{{}})
		return &kmsg.ProduceRequest{Version: 11, TransactionID: transactionalID, Acks: 1, Topics: []kmsg.ProduceRequestTopic{
			{Topic: oddTopic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Raw}}}}}
	}
	unset := func(kind kmsg.ConfigResourceType) kmsg.Request {
		return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kind, ResourceName: oddTopic,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "nonsense", Op: kmsg.IncrementalAlterConfigOpDelete}}}}}
	}
	return []oddRequest{
		{"no time to create a topic", create(0), []int16{7}},
		{"which was not created", create(30_000), []int16{0}},
		{"no time to delete a topic", &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{oddTopic}}, []int16{7}},
		{"no time to add partitions", &kmsg.CreatePartitionsRequest{TimeoutMillis: -1, Topics: []kmsg.CreatePartitionsRequestTopic{
			{Topic: oddTopic, Count: 2}}}, []int16{7}},
		{"no time to elect", &kmsg.ElectLeadersRequest{Version: 2, Topics: []kmsg.ElectLeadersRequestTopic{
			{Topic: oddTopic, Partitions: []int32{0}}}}, []int16{7, 7}},
		{"no time to reassign", &kmsg.AlterPartitionAssignmentsRequest{Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{
			{Topic: oddTopic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{2}}}}}}, []int16{7, 7}},

		{"a partition fetched twice", &kmsg.FetchRequest{Version: 4, ReplicaID: -1, SessionEpoch: -1, Topics: []kmsg.FetchRequestTopic{
			{Topic: oddTopic, Partitions: []kmsg.FetchRequestTopicPartition{{LastFetchedEpoch: -1}, {LastFetchedEpoch: -1, FetchOffset: 5}}}}}, []int16{0, 1}},
		{"records deleted twice", &kmsg.DeleteRecordsRequest{TimeoutMillis: 30_000, Topics: []kmsg.DeleteRecordsRequestTopic{
			{Topic: oddTopic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 5}, {}}}}}, []int16{0}},
		{"a marker twice", &kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{{
			Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: oddTopic, Partitions: []int32{7, 7}}}}}}, []int16{3}},
		{"an id under two names", &kmsg.MetadataRequest{Version: 13, Topics: []kmsg.MetadataRequestTopic{
			{TopicID: id, Topic: new("")}, {TopicID: id, Topic: new(oddTopic)}}}, []int16{0, 0, 0}},
		{"an unknown id deleted twice", &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: 30_000, Topics: []kmsg.DeleteTopicsRequestTopic{
			{TopicID: [16]byte{9}}, {TopicID: [16]byte{9}}}}, []int16{42}},

		{"no transactional id", produce(nil), []int16{53}},
		{"an empty transactional id", produce(new("")), []int16{42}},
		{"a consumer group without a name", &kmsg.ConsumerGroupDescribeRequest{Groups: []string{""}}, []int16{24}},
		{"a share group without a name", &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{""}}, []int16{24}},
		{"a streams group without a name", &kmsg.StreamsGroupDescribeRequest{Groups: []string{""}}, []int16{24}},
		{"offsets of tasks", &kmsg.StreamsGroupHeartbeatRequest{Group: "odd", MemberID: "m", MemberEpoch: 1, TaskOffsets: []kmsg.TaskOffset{}}, []int16{42}},
		{"ends of tasks", &kmsg.StreamsGroupHeartbeatRequest{Group: "odd", MemberID: "m", MemberEpoch: 1, TaskEndOffsets: []kmsg.TaskOffset{}}, []int16{42}},
		{"endpoints of no type", &kmsg.DescribeClusterRequest{Version: 1}, []int16{115}},
		{"endpoints of controllers", &kmsg.DescribeClusterRequest{Version: 1, EndpointType: 2}, []int16{114}},

		{"an unknown property of a group deleted", unset(kmsg.ConfigResourceTypeGroupConfig), []int16{0}},
		{"an unknown property of a topic deleted", unset(kmsg.ConfigResourceTypeTopic), []int16{0}},
		{"a wrong value for an unknown topic", &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "odd-missing",
			Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "min.insync.replicas", Value: new("0")}}}}}, []int16{40}},
	}
}

// Unusual requests get the same errors on the simulator as in TestOnKafka.
func TestOddRequests(t *testing.T) {
	cluster, err := simbroker.Start(simbroker.Config{Brokers: 3, Properties: Properties(), Clock: simbroker.Simulated(start)})
	if err != nil {
		t.Fatal(err)
	}
	sendOddly(t, simulated.New(cluster))
	if err := cluster.Close(); err != nil {
		t.Error(err)
	}
}

// sendOddly sends the unusual requests to broker 1.
func sendOddly(t *testing.T, c scenario.Cluster) {
	send := func(req kmsg.Request) kmsg.Response {
		resp, err := c.Request(t.Context(), 1, "odd", req)
		if err != nil {
			t.Fatal(err)
		}
		return resp
	}
	created := send(&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: oddTopic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1}}}}}}).(*kmsg.CreateTopicsResponse)
	for _, ready := range []kmsg.Request{
		&kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: 1, CoordinatorKey: "odd"},
		&kmsg.ListOffsetsRequest{Version: 1, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{
			{Topic: oddTopic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1}}}}},
	} {
		for end := c.Now().Add(time.Minute); errorCodes(reflect.ValueOf(send(ready)))[0] != 0; {
			if err := c.Wait(t.Context(), 50*time.Millisecond); err != nil || c.Now().After(end) {
				t.Fatalf("%T is not served: %v", ready, err)
			}
		}
	}
	for _, odd := range oddRequests(created.Topics[0].TopicID) {
		if got := errorCodes(reflect.ValueOf(send(odd.req))); !slices.Equal(got, odd.codes) {
			t.Errorf("%s: errors %v, want %v", odd.name, got, odd.codes)
		}
	}
}

// errorCodes returns all error codes of a response, including nested ones.
func errorCodes(v reflect.Value) (codes []int16) {
	v = reflect.Indirect(v)
	switch v.Kind() {
	case reflect.Slice:
		for i := range v.Len() {
			codes = append(codes, errorCodes(v.Index(i))...)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.Name == "ErrorCode" {
				codes = append(codes, int16(value.Int()))
			}
			codes = append(codes, errorCodes(value)...)
		}
	}
	return codes
}
