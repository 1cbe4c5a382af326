package controller

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
)

// Errors that only brokers receive.
var (
	// ErrStaleBrokerEpoch means that the broker's registration was replaced.
	ErrStaleBrokerEpoch = errors.New("STALE_BROKER_EPOCH")
	// ErrIneligibleReplica means that a proposed ISR member is fenced, shutting
	// down or not a replica (KIP-841, KIP-903).
	ErrIneligibleReplica = errors.New("INELIGIBLE_REPLICA")
	// ErrInvalidUpdateVersion means that a change is based on an outdated
	// partition epoch (KIP-497).
	ErrInvalidUpdateVersion = errors.New("INVALID_UPDATE_VERSION")
)

// Refusal is an error with the message that accompanies its code.
type Refusal struct {
	Err     kafka.Error
	Message string
}

// Error implements error.
func (r *Refusal) Error() string { return r.Message }

// Unwrap makes errors.Is and errors.As see the kafka.Error.
func (r *Refusal) Unwrap() error { return r.Err }

func refuse(err kafka.Error, format string, args ...any) error {
	return &Refusal{Err: err, Message: fmt.Sprintf(format, args...)}
}

// NewTopic describes a topic to create (CreateTopics).
type NewTopic struct {
	Name string
	// Partitions and ReplicationFactor are -1 to use the broker's defaults
	// (num.partitions, default.replication.factor), or if Assignments is set.
	Partitions        int32
	ReplicationFactor int16
	// Assignments are the replicas of each partition, the preferred leader
	// first.
	Assignments map[int32][]kafka.BrokerID
	// Configs are the topic's overrides. Their Op is SetConfig.
	Configs []ConfigChange
}

// CreatedTopic is the result for a NewTopic.
type CreatedTopic struct {
	Name              string
	ID                kafka.TopicID
	Partitions        int32
	ReplicationFactor int16
	Config            []property.Entry
	Err               error
}

// TopicResult is the result of a topic-level request.
type TopicResult struct {
	Name string
	ID   kafka.TopicID
	Err  error
}

// MorePartitions requests that a topic grow to Count partitions
// (CreatePartitions).
type MorePartitions struct {
	Topic string
	Count int32
	// Assignments are the replicas of each new partition; nil lets the
	// controller choose.
	Assignments [][]kafka.BrokerID
}

// Election is a kind of leader election (ElectLeaders).
type Election int8

// Election types: those that clients can request, and the controller's own,
// which elects a leader only if the partition has no eligible one.
const (
	PreferredElection Election = iota + 1
	UncleanElection
	onlineElection Election = 0
)

// PartitionResult is the result for one partition.
type PartitionResult struct {
	TopicPartition kafka.TopicPartition
	Err            error
}

// Reassignment requests a new replica set (AlterPartitionReassignments,
// KIP-455). Nil Replicas cancels a reassignment in progress.
type Reassignment struct {
	TopicPartition kafka.TopicPartition
	Replicas       []kafka.BrokerID
}

// ISRChange is a leader's request to change the ISR (AlterPartition, KIP-497).
type ISRChange struct {
	TopicPartition kafka.TopicPartition
	LeaderEpoch    kafka.LeaderEpoch
	PartitionEpoch int32
	ISR            []kafka.BrokerID
}

// ConfigResource identifies a configurable resource. A broker resource with an
// empty Name is the cluster-wide default.
type ConfigResource struct {
	Type property.Resource
	Name string
}

// BrokerResource returns the configuration resource of one broker.
func BrokerResource(id kafka.BrokerID) ConfigResource {
	return ConfigResource{property.Broker, strconv.Itoa(int(id))}
}

func (r ConfigResource) broker() (kafka.BrokerID, bool) {
	id, err := strconv.ParseInt(r.Name, 10, 32)
	return kafka.BrokerID(id), err == nil
}

// String uses the format of Kafka's ConfigResource.
func (r ConfigResource) String() string {
	kind := map[property.Resource]string{property.Broker: "BROKER", property.Topic: "TOPIC", property.Group: "GROUP"}[r.Type]
	return fmt.Sprintf("ConfigResource(type=%s, name='%s')", kind, r.Name)
}

// ConfigResult is the result for a ConfigAlteration.
type ConfigResult struct {
	Resource ConfigResource
	Err      error
}

// ConfigOp is an operation on a property (KIP-339).
type ConfigOp int8

// The operations of IncrementalAlterConfigs.
const (
	SetConfig ConfigOp = iota
	DeleteConfig
	AppendConfig
	SubtractConfig
)

// ConfigAlteration alters the properties of one resource.
type ConfigAlteration struct {
	Resource ConfigResource
	Changes  []ConfigChange
	// Replace unsets every property that is not in Changes, as AlterConfigs does.
	Replace bool
}

// ConfigChange is one property of a ConfigAlteration. Null marks a value that
// was not given.
type ConfigChange struct {
	Name  string
	Op    ConfigOp
	Value string
	Null  bool
}

// CredentialChange sets or deletes a user's credential for a mechanism.
type CredentialChange struct {
	User       string
	Mechanism  sasl.Mechanism
	Credential *sasl.Credential // nil removes it
}

// CredentialResult is the result of the CredentialChanges for one user.
type CredentialResult struct {
	User string
	Err  error
}
