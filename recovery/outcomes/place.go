package outcomes

import (
	"encoding/base64"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// place is a partition of one incarnation of a topic. The IDs are in Kafka's notation.
type place struct {
	cluster, topicID string
	logread.TopicPartition
}

func placeOf(p *proof.Proof) place {
	return place{p.ClusterID, p.TopicID, p.TopicPartition()}
}

func placeIn(cluster string, topic *lag.TopicView, number int32) place {
	at := place{cluster: cluster, TopicPartition: logread.TopicPartition{Topic: topic.Name, Number: number}}
	if topic.ID != (lag.TopicID{}) {
		at.topicID = base64.RawURLEncoding.EncodeToString(topic.ID[:])
	}
	return at
}

// eachPartition calls a function for the partitions of a view.
func eachPartition(view *lag.View, visit func(place, *lag.PartitionView)) {
	for i := range view.Topics {
		topic := &view.Topics[i]
		at := placeIn(view.Cluster.OrZero().ID, topic, 0)
		for j := range topic.Partitions {
			at.Number = topic.Partitions[j].Number
			visit(at, &topic.Partitions[j])
		}
	}
}

// partitionAt returns a partition of a view, or nil.
func partitionAt(view *lag.View, at place) *lag.PartitionView {
	return partitionIn(view.Topic(at.Topic), at.Number)
}

// partitionIn returns a partition of a topic, or nil. The topic may be nil.
func partitionIn(topic *lag.TopicView, number int32) *lag.PartitionView {
	if topic == nil {
		return nil
	}
	return topic.Partition(number)
}
