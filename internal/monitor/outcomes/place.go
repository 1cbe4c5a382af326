package outcomes

import (
	"encoding/base64"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
	"github.com/lso-exporter/lso-exporter/lag"
)

// place is a partition of one incarnation of a topic. The IDs are in Kafka's notation.
type place struct {
	cluster, topicID string
	logread.TopicPartition
}

func placeOf(p *proof.Proof) place {
	return place{p.ClusterID, p.TopicID, logread.TopicPartition{Topic: p.Topic, Number: p.Partition}}
}

// eachPartition calls a function for the partitions of a view.
func eachPartition(view *lag.View, visit func(place, *lag.PartitionView)) {
	cluster, _ := view.Cluster.Get()
	for _, topic := range view.Topics {
		at := place{cluster: cluster.ID, TopicPartition: logread.TopicPartition{Topic: topic.Name}}
		if topic.ID != (lag.TopicID{}) {
			at.topicID = base64.RawURLEncoding.EncodeToString(topic.ID[:])
		}
		for i := range topic.Partitions {
			at.Number = topic.Partitions[i].Number
			visit(at, &topic.Partitions[i])
		}
	}
}
