package topology

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// appendReplication appends the degraded partitions of a topic, and all partitions of coordinators. The
// filter does not apply, because a monitored application can depend on any topic.
func appendReplication(list []outage.Replication, name string, partitions []kmsg.MetadataResponseTopicPartition) []outage.Replication {
	keepAll := hasCoordinators(name)
	for i := range partitions {
		if p := &partitions[i]; keepAll || degraded(p.Leader, len(p.ISR), len(p.Replicas)) {
			list = append(list, outage.Replication{
				Key: outage.Key{Topic: name, Partition: p.Partition}, Leader: p.Leader, Replicas: p.Replicas, InSync: p.ISR,
			})
		}
	}
	return list
}

func hasCoordinators(topic string) bool {
	return topic == kafka.ConsumerOffsetsTopic || topic == kafka.TransactionStateTopic
}

func degraded(leader int32, inSync, replicas int) bool { return leader < 0 || inSync < replicas }
