// Package denial tells apart the requests that Kafka has denied for a missing ACL or API, for the
// packages that judge a view and those that report on it.
package denial

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Probe is the API of a denial that no sweep depends on. A one-off diagnosis has only tested an ACL
// that a running exporter needs: Read on a topic, or Describe on the cluster.
const Probe lag.API = "ACL probe"

// NoLog describes a transaction log that no ACL reveals.
const NoLog = "the txnlog collector finds no topic __transaction_state, which some hosted services hide regardless of ACLs"

// LogDenied describes a transaction log that needs an ACL.
const LogDenied = "the txnlog collector lacks the Read ACL on __transaction_state"

// stateTopic holds the transaction log.
var stateTopic = lag.TopicResource("__transaction_state")

// Any reports whether a sweep was denied a request.
func Any(view *lag.View) bool {
	return slices.ContainsFunc(view.Missed, func(m lag.Miss) bool { return m.Kind == lag.MissUnauthorized })
}

// TransactionAPIs has the Kafka version that added each API on which a verdict depends.
var TransactionAPIs = map[lag.API]string{
	lag.APIDescribeProducers:    "2.8",
	lag.APIListTransactions:     "3.0",
	lag.APIDescribeTransactions: "3.0",
}

// LacksTransactionAPIs reports whether a broker has lacked one of TransactionAPIs.
func LacksTransactionAPIs(view *lag.View) bool {
	return slices.ContainsFunc(view.Missed, func(m lag.Miss) bool {
		_, ofVerdicts := TransactionAPIs[m.API]
		return m.Kind == lag.MissAPIMissing && ofVerdicts
	})
}

// OfLog reports whether an error is a denial of the txnlog collector. Without Describe on the topic,
// Kafka denies Metadata or ListOffsets. Without Read, it denies the Fetch.
func OfLog(m lag.Miss) bool {
	ofCollector := m.API == lag.APIMetadata || m.API == lag.APITransactionLogEnds || m.API == lag.APITransactionLog
	return m.Kind == lag.MissUnauthorized && m.Resource == stateTopic && ofCollector
}

// besideGroups has the requests that tell nothing about which groups and committed offsets exist.
var besideGroups = []lag.API{
	lag.APIFetch, lag.APIDescribeProducers, lag.APIListTransactions, lag.APIDescribeTransactions,
	lag.APIDescribeACLs, lag.APIDescribeConfigs, lag.APIDescribeLogDirs, lag.APIReplicaOffsets,
}

// MayHideGroups reports whether an error is a denial that can make a group or its offsets look absent.
func MayHideGroups(m lag.Miss) bool {
	return m.Kind == lag.MissUnauthorized && !OfLog(m) && !slices.Contains(besideGroups, m.API)
}
