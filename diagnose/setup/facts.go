package setup

import (
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/grant"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Facts are what a report rests on.
type Facts struct {
	Config config.Config
	// View is a recent sweep with these settings. If it has a Failure, nothing is known.
	View *lag.View
	Selection
	Answers
	// UnwritableProof is why the proof directory cannot be written, or nil.
	UnwritableProof error

	// Exporter is who the printed grants are for.
	Exporter      grant.Grantee
	Authorization advice.Authorization

	// evidence follows from the answers and the view. Report sets it.
	evidence grant.Evidence
}

// Selection has the names that the settings select, whether or not they exist. Kafka omits what a principal
// may not describe, so a sweep alone cannot show that nothing is hidden. A list is empty if a scope finds
// its names by itself.
type Selection struct{ TopicNames, GroupNames, IDNames []grant.Name }

// Answers are Kafka's responses to the requests that an incident would cause.
type Answers struct {
	// Topics, Groups and IDs are for Describe on the Selection.
	Topics, Groups, IDs Answer
	// Read and Configs are for Read and DescribeConfigs on the watched topics, and on the hidden ones.
	Read, Configs Answer
	// BrokerConfigs is for DescribeConfigs on the cluster.
	BrokerConfigs Answer
	// Producers is for DescribeProducers on each leader, and Coordinators for ListTransactions on each broker.
	Producers, Coordinators Answer
	// Listed is for a transactional ID that a broker has listed and then described.
	Listed Answer
	// AllIDs and ACLs are for what proves that no transactional ID is hidden.
	AllIDs, ACLs Answer
	// OffsetsTopic and LogTopic are for Describe on those internal topics.
	OffsetsTopic, LogTopic TopicAnswer
	// ReadOffsets and ReadLog are for Read on them.
	ReadOffsets, ReadLog Answer

	// Unused shows whether a whole type of resource is closed.
	Unused Unused

	// Patterns are those of all principals' ACLs, or nil if Kafka has not listed them.
	Patterns map[grant.Resource]grant.Names
	// HasDenyACLs means that the cluster has some, so a grant may not be enough.
	HasDenyACLs bool
	// NoAuthorizer means that the brokers check no ACLs.
	NoAuthorizer bool
}

// Unused are the answers on the names in grant.Unused. A name counts as denied if any operation is.
type Unused struct {
	Topics, Groups, IDs Answer
	// Unrestricted means that the principal may do anything with one of them, as on a cluster that is
	// open by default.
	Unrestricted bool
}

// An Answer sums the responses to one kind of request. The zero value is no evidence.
type Answer struct {
	Allowed int
	Denied  []grant.Name
	// Unsupported is an API that a broker lacks, and Failure any other error.
	Unsupported, Failure string
}

// A TopicAnswer is the answer on one topic, which is allowed only if the topic exists.
type TopicAnswer struct {
	Answer
	// Absent means that a broker has responded, and shows no such topic. Answer is then zero.
	Absent bool
}

// WatchedTopics returns the names of the view's topics, without Kafka's own.
func (f *Facts) WatchedTopics() (names []string) {
	for i := range f.View.Topics {
		t := &f.View.Topics[i]
		if !t.Internal && t.Name != outage.OffsetsTopic && t.Name != outage.TransactionTopic && len(t.Partitions) > 0 {
			names = append(names, t.Name)
		}
	}
	return names
}

// Watches reports whether the view has a partition of a topic.
func (f *Facts) Watches(topic string) bool {
	t := f.View.Topic(topic)
	return t != nil && len(t.Partitions) > 0
}
