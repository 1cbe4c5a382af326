package node

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/share"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
)

// applyUpdate passes a metadata update to the components.
func (n *Node) applyUpdate(u *controller.Update, store *share.Store) {
	image := n.agent.Image()
	reconfigured := reconfigures(u)
	if reconfigured {
		n.configure()
	}
	if n.authorizer != nil && (u.Snapshot || len(u.NewACLs)+len(u.DeletedACLs) > 0) {
		n.authorizer.Load(image.ACLs())
	}
	n.drop(u, image, store)
	if u.Snapshot || len(u.Topics) > 0 {
		n.Groups.TopicsCreated()
	}
	if reconfigured {
		for _, t := range image.Topics() {
			n.applyTopic(t)
		}
	} else {
		n.apply(u, image)
	}
}

// reconfigures reports whether an update may change broker properties.
func reconfigures(u *controller.Update) bool {
	return u.Snapshot || slices.ContainsFunc(u.Configs, func(c controller.ConfigState) bool { return c.Resource.Type == property.Broker })
}

// configure passes the current dynamic properties to the components.
func (n *Node) configure() {
	config := n.agent.Config()
	n.Replicas.Configure(replicaConfig(config))
	n.Txn.Configure(txnConfig(config))
	n.Groups.Configure(groupConfig(config))
}

// drop removes the partitions of deleted topics.
func (n *Node) drop(u *controller.Update, image *controller.Image, store *share.Store) {
	var gone []group.DeletedTopic
	for _, t := range u.Deleted {
		gone = append(gone, group.DeletedTopic{Name: t.Name, ID: t.ID})
		store.DeleteTopic(t.ID)
		for number := range t.Partitions {
			n.Replicas.Delete(kafka.TopicPartition{Topic: t.Name, Partition: int32(number)})
		}
	}
	if u.Snapshot { // deleted while the broker was down
		for _, tp := range n.Replicas.Partitions() {
			if _, ok := image.Partition(tp); !ok {
				n.Replicas.Delete(tp)
			}
		}
	}
	if gone != nil {
		n.Groups.TopicsDeleted(gone)
	}
}

// apply passes changed partitions to the replica manager.
func (n *Node) apply(u *controller.Update, image *controller.Image) {
	for _, t := range u.Topics {
		if current, ok := image.Topic(t.Name); ok {
			n.applyTopic(current)
		}
	}
	for _, p := range u.Partitions {
		if t, ok := image.Topic(p.TopicPartition.Topic); ok {
			n.applyPartition(t, p.TopicPartition.Partition, topicConfig(n.agent.Config().Topic(t.Config)))
		}
	}
	for _, c := range u.Configs {
		if t, ok := image.Topic(c.Resource.Name); ok && c.Resource.Type == property.Topic {
			n.applyTopic(t)
		}
	}
}

func (n *Node) applyTopic(t *controller.Topic) {
	config := topicConfig(n.agent.Config().Topic(t.Config))
	for number := range t.Partitions {
		n.applyPartition(t, int32(number), config)
	}
}

func (n *Node) applyPartition(t *controller.Topic, number int32, config *replica.TopicConfig) {
	tp := kafka.TopicPartition{Topic: t.Name, Partition: number}
	if !slices.Contains(t.Partitions[number].Replicas, n.ID) {
		if _, hosted := n.Replicas.Status(tp); !hosted {
			return
		}
	}
	n.Replicas.Apply(partitionState(tp, t.ID, t.Partitions[number], config))
}

func partitionState(tp kafka.TopicPartition, id kafka.TopicID, p *controller.Partition, config *replica.TopicConfig) replica.PartitionState {
	return replica.PartitionState{
		Partition:      tp,
		TopicID:        id,
		Leader:         p.Leader,
		LeaderEpoch:    p.LeaderEpoch,
		PartitionEpoch: p.Epoch,
		Replicas:       p.Replicas,
		ISR:            p.ISR,
		ELR:            p.ELR,
		Config:         config,
	}
}
