package alertoracle

import (
	"maps"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

const (
	partitions         = 2
	transactionTimeout = 15 * time.Minute
)

// client sends the applications' requests to broker 1 of a simulated cluster.
type client struct {
	t   *testing.T
	sim *simbroker.Cluster
	id  string
}

// startCluster starts some brokers. further has broker properties that replace or add to the usual.
func startCluster(t *testing.T, brokers int, further map[string]string) client {
	const never = "2000000000"
	properties := map[string]string{
		"offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1",
		"transaction.state.log.num.partitions": "1", "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
		"group.consumer.session.timeout.ms": never, "group.consumer.max.session.timeout.ms": never,
		"group.max.session.timeout.ms": never, "group.initial.rebalance.delay.ms": "0",
		"transaction.max.timeout.ms": "3600000", "offsets.retention.minutes": "43200",
		"transaction.partition.verification.enable": "false", // lets a transaction hang
	}
	maps.Copy(properties, further)
	sim, err := simbroker.Start(simbroker.Config{Brokers: brokers, Clock: simbroker.Simulated(epoch), Seed: 1, Properties: properties})
	if err != nil {
		t.Fatal(err)
	}
	c := client{t: t, sim: sim}
	for kind := range int8(2) {
		send(c, &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: "any", CoordinatorType: kind},
			func(r *kmsg.FindCoordinatorResponse) int16 { return r.ErrorCode })
	}
	return c
}

// authorizer has the properties of a cluster with ACLs, in which the applications may do everything.
var authorizer = map[string]string{
	"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
}

// describeOnly gives the exporter a user with the usual ACLs of a lag exporter: Describe on the
// cluster, topics, groups and transactional IDs. The cluster must have the authorizer.
func (w *world) describeOnly() {
	w.user = "exporter"
	allow := func(resource kmsg.ACLResourceType, name string) {
		send(w.client, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: resource, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:" + w.user, Host: "*", Operation: kmsg.ACLOperationDescribe, PermissionType: kmsg.ACLPermissionTypeAllow,
		}}}, func(r *kmsg.CreateACLsResponse) int16 { return r.Results[0].ErrorCode })
	}
	allow(kmsg.ACLResourceTypeCluster, "kafka-cluster")
	allow(kmsg.ACLResourceTypeTopic, "*")
	allow(kmsg.ACLResourceTypeGroup, "*")
	allow(kmsg.ACLResourceTypeTransactionalId, "*")
}

// send repeats a request until its response has no error code.
func send[R kmsg.Response](c client, req kmsg.Request, code func(R) int16) R {
	return kit.Send(kit.Client{T: c.t, Cluster: c.sim, ID: c.id}, 1, req, req.GetVersion(), code)
}

// produce appends records to a partition, and returns the offset after them.
func (c client) produce(topic string, partition int, as commitlog.Producing, transactionalID *string, records []commitlog.Record) int64 {
	resp := send(c, &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 5000, TransactionID: transactionalID, Topics: []kmsg.ProduceRequestTopic{{
		Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: int32(partition), Records: commitlog.Build(as, records).Raw}},
	}}}, func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	return resp.Topics[0].Partitions[0].BaseOffset + int64(len(records))
}

func (c client) commit(group string, m member, topic string, partition int32, offset int64) {
	send(c, &kmsg.OffsetCommitRequest{Version: 9, Group: group, MemberID: m.id, Generation: m.epoch,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: partition, Offset: offset, LeaderEpoch: -1}}}}},
		func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}
