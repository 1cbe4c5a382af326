package topology

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/internal/judge/outage"
)

// noteReplication keeps the degraded partitions of a topic, and all partitions of coordinators. The
// filter does not apply, because a monitored application can depend on any topic.
func (t *Topology) noteReplication(name string, partitions []kmsg.MetadataResponseTopicPartition) {
	keepAll := hasCoordinators(name)
	for i := range partitions {
		if p := &partitions[i]; keepAll || degraded(p.Leader, len(p.ISR), len(p.Replicas)) {
			t.replication = append(t.replication, outage.Replication{
				Key: outage.Key{Topic: name, Partition: p.Partition}, Leader: p.Leader, Replicas: p.Replicas, InSync: p.ISR,
			})
		}
	}
}

func hasCoordinators(topic string) bool {
	return topic == kafka.ConsumerOffsetsTopic || topic == kafka.TransactionStateTopic
}

func degraded(leader int32, inSync, replicas int) bool { return leader < 0 || inSync < replicas }

// Degraded returns the partitions that lack a leader or a replica, or have a replica on one of some
// brokers that Metadata wrongly lists as alive.
func (t *Topology) Degraded(dead []int32) (list []outage.Replication) {
	isDead := func(broker int32) bool { return slices.Contains(dead, broker) }
	for _, p := range t.replication {
		if degraded(p.Leader, len(p.InSync), len(p.Replicas)) || slices.ContainsFunc(p.Replicas, isDead) {
			list = append(list, p)
		}
	}
	if len(dead) == 0 {
		return list
	}
	for i, topic := range t.All() {
		p, replicas := &t.Partitions[i], t.replicas[i]
		noted := hasCoordinators(topic.Name) || degraded(int32(p.Leader), p.InSync, p.Replicas)
		if !noted && slices.ContainsFunc(replicas, isDead) {
			list = append(list, outage.Replication{
				Key: outage.Key{Topic: topic.Name, Partition: p.Number}, Leader: int32(p.Leader), Replicas: replicas, InSync: replicas,
			})
		}
	}
	return list
}
