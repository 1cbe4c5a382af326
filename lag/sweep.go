package lag

import "time"

// Sweep is the part of a sample that passes to its view. The view only adds inconsistent offsets to Missed.
type Sweep struct {
	// Started and Ended are the sweep's start and end times.
	Started, Ended time.Time

	// Cluster is known if the Metadata request succeeded. Otherwise there are no topics and
	// groups, and Failure holds the error.
	Cluster Optional[Cluster]

	// Hidden holds the topics that earlier samples had, and that the principal may no longer describe.
	// It is sorted. Each has an error in Missed, and stays for at most HiddenAtMost. A view has these topics
	// as unreadable, and the offsets of groups on them are unknown.
	Hidden []string

	// LogAccess says whether Kafka lets the txnlog collector read __transaction_state.
	LogAccess LogAccess
	// LogCoverage says whose records are among Sample.TransactionRecords.
	LogCoverage LogCoverage

	// Intents are the transactional IDs with IntentPrefix that have not committed, as of the last
	// listing of the census or the scope.
	Intents []string
	// ListedIDs are the transactional IDs in that listing. It is empty without one.
	ListedIDs IDSet

	// Audit is the latest finished audit, or nil. It has its own timestamp.
	Audit *Audit

	// Storage holds replica offsets and log directories, if they are collected.
	Storage Storage

	// Retention holds the topics on which a group is behind, by name.
	Retention map[string]Retention

	// Elections has the partitions whose leader epoch has risen since their offsets were last read. Only
	// conclusive sweeps read them.
	Elections []Election

	// Coverage is what the sweep was meant to read.
	Coverage Coverage

	// Scope lists what a scoped exporter watches, and why. It is unknown without a scope.
	Scope Optional[[]Watch]

	// Unmatched lists the filters and scopes that selected nothing.
	Unmatched []Unmatched

	// SeesAllTopics says whether the principal may describe a topic that has no ACL of its own. It is read only
	// for sweeps of some groups' topics.
	SeesAllTopics Optional[bool]

	// Missed lists the collection errors. A view adds one for inconsistent offsets.
	Missed []Miss

	// SlowBrokers are the brokers for which the sweep had too little time, in the order of their IDs.
	SlowBrokers []SlowBroker

	// Failure is set if the sweep read nothing. It has one line per address tried.
	Failure string

	// Offsetless is set if every offset request failed. It has one line per leader.
	Offsetless string
}

// Cluster is the cluster as Metadata describes it.
type Cluster struct {
	ID         string
	Controller BrokerID // NoBroker where unknown
	Brokers    []Broker // by id
}

// Broker is one broker of the cluster.
type Broker struct {
	ID   BrokerID
	Host string
	Port int32
	Rack string
}

// An Election says how much of a partition's log a new leader has kept.
type Election struct {
	Topic     string
	Partition int32
	// Kept is the offset at which the records of the earlier leader end. Those from there on were written later.
	Kept Offset
}

// SlowCycle is the number of sweeps in which every subject has had its turn on a slow broker.
const SlowCycle = 8

// SlowBroker is a broker that responds so much later than the others that a sweep has dropped some of its
// requests. Other requests come first in the next sweep.
type SlowBroker struct {
	ID BrokerID
	// Sent are the requests of which the sweep dropped none.
	Sent []API
	// Unfit are the requests that the sweep dropped although it was their turn.
	Unfit []API
}
