package wire

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
)

// Cluster is one broker's access to the metadata and the controller.
// controller.Agent implements it. Synchronous methods read the broker's own
// metadata and must have no side effects. Methods with a done function call the
// controller, which returns results in request order. done is called once, from
// an event on the same loop, unless the broker dies.
type Cluster interface {
	Image() *controller.Image
	Config() *property.Config
	DescribeConfigs(r controller.ConfigResource, names []string) ([]property.Entry, error)
	Coordinator(topic, key string) (*controller.Broker, error)
	AutoCreate(topic string)
	CreateTopics(topics []controller.NewTopic, validateOnly bool, done func([]controller.CreatedTopic))
	DeleteTopics(topics []controller.TopicResult, done func([]controller.TopicResult))
	CreatePartitions(topics []controller.MorePartitions, validateOnly bool, done func([]controller.TopicResult))
	ElectLeaders(kind controller.Election, partitions []kafka.TopicPartition, done func([]controller.PartitionResult))
	Reassign(r []controller.Reassignment, done func([]controller.PartitionResult))
	CreateACLs(bindings []acl.Binding, done func([]error))
	DeleteACLs(filters []acl.Filter, done func([][]acl.Binding))
	AlterCredentials(changes []controller.CredentialChange, done func([]controller.CredentialResult))
	AlterQuotas(alterations []controller.QuotaAlteration, validateOnly bool, done func([]error))
	Quotas(done func([]controller.Quota))
	UpdateFeatures(updates []controller.FeatureUpdate, validateOnly bool, done func(error))
	Unregister(id kafka.BrokerID, done func(error))
	AlterConfigs(alterations []controller.ConfigAlteration, validateOnly bool, done func([]controller.ConfigResult))
}

var _ Cluster = (*controller.Agent)(nil)
