package lag

import (
	"slices"
	"time"
)

// AuditSample holds the cluster configuration that one audit read. A value that was not
// read is unknown and has a Gap.
type AuditSample struct {
	// At is when the audit finished.
	At time.Time

	// Failure is the error if nothing could be read.
	Failure string

	Brokers []AuditedBroker // by id
	Topics  []AuditedTopic  // by name

	// Features are the finalized feature levels by name (KIP-584). An absent feature has
	// level 0. FeaturesGap is set if they are unknown.
	Features    Optional[map[string]int16]
	FeaturesGap Gap

	Sight Sight
	// DeniedUnused has the names of no real resource on which Kafka has denied an operation. They show
	// whether a wildcard is safe to grant. A type is probed only if the principal lacks an ACL on it.
	DeniedUnused []Resource
}

// AuditedBroker holds the configuration of one broker.
type AuditedBroker struct {
	ID BrokerID

	// MaxTransactionTimeout is transaction.max.timeout.ms.
	MaxTransactionTimeout OptionalInt[time.Duration]
	// Verification is transaction.partition.verification.enable (KIP-890, Kafka 3.6 and
	// later). If it is set, the broker checks with the coordinator before it accepts a
	// transaction's first record in a partition from an older client.
	Verification Optional[bool]

	// Gap is why the properties are unknown. It is empty if the broker responded without
	// them.
	Gap Gap
}

// AuditedTopic is a topic as Metadata and its configuration describe it.
type AuditedTopic struct {
	Name       string
	Internal   bool
	Partitions []AuditedPartition // by number

	// MinInSync and Unclean are the effective min.insync.replicas and
	// unclean.leader.election.enable. ConfigGap is set if they are unknown.
	MinInSync OptionalInt[int]
	Unclean   Optional[bool]
	ConfigGap Gap

	// Compaction is read only for __transaction_state.
	Compaction Optional[Compaction]
}

// DeniesConfigs reports whether Kafka has denied DescribeConfigs on the topic.
func (t *AuditedTopic) DeniesConfigs() bool { return t.ConfigGap == GapNoDescribeConfigsOnTopic }

// DeniesRead reports whether Kafka has denied Read on the topic.
func (t *AuditedTopic) DeniesRead() bool {
	return slices.ContainsFunc(t.Partitions, func(p AuditedPartition) bool { return p.Gap == GapNoReadOnTopic })
}

// AuditedPartition is one partition of an AuditedTopic.
type AuditedPartition struct {
	Number   int32
	Leader   BrokerID // NoBroker: no leader
	Replicas int

	// Transactional reports whether a transaction wrote to the partition within
	// producer.id.expiration.ms (default: one day). It is requested only for Fragile
	// partitions. Gap is set if that request failed.
	Transactional Optional[bool]
	Gap           Gap
}

// Fragile reports whether one broker failure can lose a partition's whole ISR: the
// partition has one replica, or min.insync.replicas is 1.
func (t *AuditedTopic) Fragile(p *AuditedPartition) (fragile, known bool) {
	if p.Replicas == 1 {
		return true, true
	}
	minInSync, known := t.MinInSync.Get()
	return known && minInSync <= 1, known
}

// Gap is the reason why an audit could not read a value.
type Gap string

// The gaps. The empty string means no gap.
const (
	// GapNoDescribeConfigsOnCluster: broker configuration needs the DescribeConfigs ACL
	// on the cluster.
	GapNoDescribeConfigsOnCluster Gap = "no_describe_configs_on_cluster"
	// GapNoDescribeConfigsOnTopic: topic configuration needs the DescribeConfigs ACL on
	// the topic.
	GapNoDescribeConfigsOnTopic Gap = "no_describe_configs_on_topic"
	// GapNoReadOnTopic: DescribeProducers needs the Read ACL on the topic.
	GapNoReadOnTopic Gap = "no_read_on_topic"
	// GapNotListed: Metadata does not list the topic. Either it was never created, or the
	// principal lacks the Describe ACL.
	GapNotListed Gap = "not_listed"
	// GapNoLeader: the partition has no leader.
	GapNoLeader Gap = "no_leader"
	// GapAPIMissing: the broker does not support the API or the property.
	GapAPIMissing Gap = "api_missing"
	// GapUnreachable: the broker did not respond.
	GapUnreachable Gap = "unreachable"
	// GapBudget: the audit reached its request limit.
	GapBudget Gap = "budget"
	// GapError: the broker returned another error.
	GapError Gap = "error"
	// GapGroupsNotRead: a shard, a disabled collector or a missing ACL hides groups.
	GapGroupsNotRead Gap = "groups_not_read"
)

// Gaps lists every gap.
func Gaps() []Gap {
	return []Gap{
		GapNoDescribeConfigsOnCluster, GapNoDescribeConfigsOnTopic, GapNoReadOnTopic, GapNotListed,
		GapNoLeader, GapAPIMissing, GapUnreachable, GapBudget, GapError, GapGroupsNotRead,
	}
}

// Sight holds the results of the ACL probes. Kafka silently omits resources that the
// principal may not describe. Each probe requests an unused name, which returns "not
// found" only if the principal may describe every name.
type Sight struct {
	// AllTopics reports the Describe ACL on every topic.
	AllTopics Optional[bool]
	// AllGroups reports the Describe ACL on every group.
	AllGroups Optional[bool]
	// AllTransactionalIDs reports the Describe ACL on every transactional ID.
	AllTransactionalIDs Optional[bool]
}

// Compaction holds the settings that decide when a compacted topic loses a key's older records.
type Compaction struct {
	// MinLag is min.compaction.lag.ms, the age below which no record is removed.
	MinLag time.Duration
	// The active segment is never compacted. It rolls at SegmentBytes, or after SegmentTime: the
	// lesser of segment.ms and max.compaction.lag.ms.
	SegmentBytes int64
	SegmentTime  time.Duration
}
