package lag

import (
	"strconv"

	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Miss is a collection error: data that a sweep should have read and did not. A
// broker that fails counts once, whatever the number of its partitions.
//
// Subject and Detail are text for people. Programs use the other fields.
type Miss struct {
	Kind    MissKind
	Subject string // Resource as text: "broker 2", "topic orders", "group billing"
	Count   int
	Detail  string // may be empty

	Resource Resource
	API      API    // the request that failed; empty if the whole broker did
	Code     int16  // Kafka's error code; 0 without a code
	Topic    string // for a group, the topic that the error concerns, if any
	// Rejected means that authentication or the TLS handshake failed in a way that no dead broker causes.
	Rejected bool
}

// The Subject of a Miss when the principal may describe no topic, or no group.
const (
	AllTopics = "topics"
	AllGroups = "groups"
)

// Resource is the object of a collection error.
type Resource struct {
	Type ResourceType
	Name string // of a broker (its ID), topic, group or single transactional ID; otherwise empty
}

// ResourceType is the type of a Resource.
type ResourceType string

// The resource types.
const (
	ResourceBroker           ResourceType = "broker"
	ResourceSeed             ResourceType = "bootstrap broker"
	ResourceTopic            ResourceType = "topic"
	ResourceGroup            ResourceType = "group"
	ResourceCluster          ResourceType = "cluster"
	ResourcePartitions       ResourceType = "partitions"
	ResourceAllTopics        ResourceType = AllTopics
	ResourceAllGroups        ResourceType = AllGroups
	ResourceTransactionalIDs ResourceType = "transactional ids"
)

// BrokerResource returns the resource for a broker ID. Seeds have negative IDs.
func BrokerResource(id int32) Resource {
	if id < 0 {
		return Resource{Type: ResourceSeed}
	}
	return Resource{ResourceBroker, strconv.Itoa(int(id))}
}

// TopicResource returns the resource for a topic.
func TopicResource(name string) Resource { return Resource{ResourceTopic, name} }

// GroupResource returns the resource for a group.
func GroupResource(name string) Resource { return Resource{ResourceGroup, name} }

// String returns the type followed by the name.
func (r Resource) String() string {
	if r.Name == "" {
		return string(r.Type)
	}
	return string(r.Type) + " " + r.Name
}

// API identifies a request of the collector. It is the name of a Kafka API, unless
// the collector uses that API for several purposes.
type API string

// The collector's requests.
const (
	APIVersions                  API = "ApiVersions"
	APIMetadata                  API = "Metadata"
	APIListOffsets               API = "ListOffsets"
	APIOffsetForLeaderEpoch      API = "OffsetForLeaderEpoch"
	APIListGroups                API = "ListGroups"
	APIDescribeGroups            API = "DescribeGroups"
	APIConsumerGroupDescribe     API = "ConsumerGroupDescribe"
	APIShareGroupDescribe        API = "ShareGroupDescribe"
	APIStreamsGroupDescribe      API = "StreamsGroupDescribe"
	APIDescribeShareGroupOffsets API = "DescribeShareGroupOffsets"
	APIFindCoordinator           API = "FindCoordinator"
	APIOffsetFetch               API = "OffsetFetch"
	APIFetch                     API = "Fetch"
	APIDescribeProducers         API = "DescribeProducers"
	APIListTransactions          API = "ListTransactions"
	APIDescribeTransactions      API = "DescribeTransactions"
	APIDescribeACLs              API = "DescribeACLs"
	APIDescribeConfigs           API = "DescribeConfigs"
	APIDescribeLogDirs           API = "DescribeLogDirs"

	APILogStart           API = "log start offset"
	APIHighWatermark      API = "high watermark"
	APILastStable         API = "last stable offset"
	APILastStableAgain    API = "last stable offset again"
	APILogEnd             API = "log end offset"
	APIPendingOffsets     API = "OffsetFetch (require stable)"
	APITimestamps         API = "ListOffsets (timestamp)"
	APIReplicaOffsets     API = "ListOffsets (replicas)"
	APITransactionLogEnds API = "ListOffsets (transaction log)"
	APITransactionLog     API = "Fetch (transaction log)"
)

// MissKind is the cause of a collection error. The documentation lists a fix for each.
type MissKind string

// The kinds of collection errors.
const (
	// MissUnreachable: the broker refused or closed the connection.
	MissUnreachable MissKind = "unreachable"
	// MissTLS: the TLS handshake failed.
	MissTLS MissKind = "tls"
	// MissAuthentication: the broker rejected the credentials, or there were none.
	MissAuthentication MissKind = "authentication"
	// MissTimeout: the broker did not respond in time.
	MissTimeout MissKind = "timeout"
	// MissSuspended: the broker or API failed earlier and is in backoff.
	MissSuspended MissKind = "suspended"
	// MissThrottled: the broker's client quota left no room for the request.
	MissThrottled MissKind = "throttled"
	// MissWrongCluster: the address leads to a broker of another cluster.
	MissWrongCluster MissKind = "wrong_cluster"
	// MissWrongBroker: the address leads to another broker of the same cluster.
	MissWrongBroker MissKind = "wrong_broker"
	// MissNoLeader: the partition has no leader.
	MissNoLeader MissKind = "no_leader"
	// MissLeaderChanged: the leader changed and the sweep could not reach the new leader.
	MissLeaderChanged MissKind = "leader_changed"
	// MissOffsetNotAvailable: a new leader has no high watermark yet (KIP-207).
	MissOffsetNotAvailable MissKind = "offset_not_available"
	// MissTopicGone: the topic was deleted during the sweep.
	MissTopicGone MissKind = "topic_gone"
	// MissInconsistent: the log was truncated, deleted or re-created between two reads.
	MissInconsistent MissKind = "inconsistent"
	// MissNoCoordinator: the coordinator is loading, has moved or does not exist.
	MissNoCoordinator MissKind = "no_coordinator"
	// MissUnauthorized: the principal lacks an ACL.
	MissUnauthorized MissKind = "unauthorized"
	// MissAPIMissing: the broker supports no usable version of the API.
	MissAPIMissing MissKind = "api_missing"
	// MissDeadline: the sweep ran out of time or requests.
	MissDeadline MissKind = "deadline"
	// MissOther: any other error; see Code and Detail.
	MissOther MissKind = "other"
)

// String returns the error for a person: "broker 2: timeout (no response within 1s)".
func (m *Miss) String() string {
	text := m.Subject + ": " + string(m.Kind)
	if m.Detail != "" {
		text += " (" + m.Detail + ")"
	}
	return text
}

// Silent reports whether the broker did not respond.
func (m *Miss) Silent() bool { return m.Kind.silent() && m.Kind != MissDeadline }

// Kafka's error codes for a missing ACL.
const (
	topicAuthorizationFailed = 29
	groupAuthorizationFailed = 30
)

// TopicDenied reports whether Kafka has refused the request for lack of an ACL on a topic.
func (m *Miss) TopicDenied() bool { return m.Code == topicAuthorizationFailed }

// GroupDenied reports whether Kafka has refused the request for lack of an ACL on a group.
func (m *Miss) GroupDenied() bool { return m.Code == groupAuthorizationFailed }

// LogBehind reports whether the error is a backlog in the transaction log, or a quota on reading it.
func (m *Miss) LogBehind() bool {
	limited := m.Kind == MissDeadline || m.Kind == MissThrottled
	return limited && m.API == APITransactionLog && m.Resource.Type == ResourceTopic
}

// hiddenLog reports whether the principal may not describe __transaction_state.
func (m *Miss) hiddenLog() bool {
	return m.Kind == MissUnauthorized && m.API == APIMetadata && m.Resource == TopicResource(outage.TransactionTopic)
}

// silent reports whether the kind means that a request got no response.
func (k MissKind) silent() bool {
	switch k {
	case MissUnreachable, MissTimeout, MissSuspended, MissTLS, MissAuthentication, MissWrongCluster, MissWrongBroker, MissDeadline:
		return true
	}
	return false
}
