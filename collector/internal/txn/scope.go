package txn

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// ForgetAfter is how many consecutive complete listings must omit an ID before its
// partitions leave the scope. A new coordinator briefly lists nothing, without an error.
const ForgetAfter = 3

// A Scope tracks the partitions that some transactional IDs write to. A partition
// stays until its last writer expires, so that its series outlast each transaction.
// A nil Scope contains every ID.
type Scope struct {
	pattern         *regexp.Regexp
	patternRejected atomic.Bool // a broker's RE2 dialect does not accept it
	writers         map[lag.TopicPartition]*writer
	intents         []string  // unfinished, in the last listing
	listed          lag.IDSet // by the last listing
}

// writer is the ID that was last seen writing to a partition.
type writer struct {
	id      string
	missing int // consecutive complete listings without it
}

// listing is what one broker returned about the scope's IDs.
type listing struct {
	ok       bool
	ids      []string
	intents  []string
	rejected topology.Examples
	writes   map[lag.TopicPartition]*writer
}

// NewScope returns the scope of the IDs that pattern matches, or nil for a nil pattern.
func NewScope(pattern *regexp.Regexp) *Scope {
	if pattern == nil {
		return nil
	}
	return &Scope{pattern: pattern, writers: make(map[lag.TopicPartition]*writer)}
}

// Contains reports whether an ID is in the scope.
func (s *Scope) Contains(id string) bool { return s == nil || s.pattern.MatchString(id) }

// Writers has the ID that last wrote to each partition. Its coordinator tells that only during the transaction.
type Writers map[lag.TopicPartition]string

// Writers returns what a scope, which may be nil, passes on in a reload.
func (s *Scope) Writers() Writers {
	writers := make(Writers)
	if s != nil {
		for key, w := range s.writers {
			writers[key] = w.id
		}
	}
	return writers
}

// Inherit gives a new scope, which may be nil, the partitions of those writers that it contains.
func (s *Scope) Inherit(writers Writers) {
	for key, id := range writers {
		if s != nil && s.Contains(id) {
			s.writers[key] = &writer{id: id}
		}
	}
}

// DropTopics removes the partitions of the topics that are gone from a scope, which may be nil.
func (s *Scope) DropTopics(gone func(topic string) bool) {
	if s != nil {
		maps.DeleteFunc(s.writers, func(key lag.TopicPartition, _ *writer) bool { return gone(key.Topic) })
	}
}

// listRequest lists the scope's IDs and the intents. Brokers before Kafka 4.1 (KIP-1152) list all IDs.
func (s *Scope) listRequest() *kmsg.ListTransactionsRequest {
	req := kmsg.NewPtrListTransactionsRequest()
	if s != nil && !s.patternRejected.Load() {
		req.TransactionalIDPattern = new(s.pattern.String() + "|" + lag.IntentPrefix + ".*")
	}
	return req
}

// Read returns the scope's partitions, and reports a pattern that matches no ID.
// budgeted says whether its requests count against the round's budget.
func (s *Scope) Read(ctx context.Context, round *broker.Round, topo *topology.Topology, budgeted bool) ([]lag.Watch, []lag.Unmatched) {
	c := round.Caller(broker.Required, broker.Transactions).Budgeted(budgeted).Half()
	listed, responded := make(map[string]bool), make(map[int32]bool)
	var rejected topology.Examples
	s.intents = nil
	for i, l := range broker.Each(round, round.Brokers(), func(id int32) listing { return s.readBroker(ctx, c, topo, id, budgeted) }) {
		responded[round.Brokers()[i]] = l.ok
		maps.Copy(s.writers, l.writes)
		s.intents = append(s.intents, l.intents...)
		rejected.Add(l.rejected...)
		for _, id := range l.ids {
			listed[id] = true
		}
	}
	s.listed = lag.NewIDSet(maps.Keys(listed))
	complete := len(topo.TransactionState) > 0 && !slices.ContainsFunc(topo.TransactionState, func(t lag.Term) bool { return !responded[int32(t.Leader)] })
	maps.DeleteFunc(s.writers, func(_ lag.TopicPartition, w *writer) bool {
		if listed[w.id] {
			w.missing = 0
		} else if complete {
			w.missing++
		}
		return w.missing >= ForgetAfter
	})
	switch {
	case len(s.writers) > 0:
		return s.watches(), nil
	case len(listed) > 0:
		// This is not reported as unmatched, which would alert on every idle producer. To
		// its coordinator, the ID of a hanging transaction looks idle too.
		const why = "named transactional IDs exist, but no open transaction has been seen; name their topics in topics.include to find one that already hangs"
		return []lag.Watch{{Reason: lag.WatchTransactionalID, Why: why}}, nil
	case round.Errors.Failed(broker.Transactions):
		return nil, nil
	}
	return nil, []lag.Unmatched{{Selection: lag.SelectScope, Examples: rejected}}
}

// watches returns the scope's partitions by topic.
func (s *Scope) watches() (list []lag.Watch) {
	numbers := make(map[string][]int32)
	for key := range s.writers {
		numbers[key.Topic] = append(numbers[key.Topic], key.Partition)
	}
	for _, topic := range slices.Sorted(maps.Keys(numbers)) {
		slices.Sort(numbers[topic])
		list = append(list, lag.Watch{Reason: lag.WatchTransactionalID, Why: "a named transactional ID has written there", Topic: topic, Partitions: numbers[topic]})
	}
	return list
}

func (s *Scope) readBroker(ctx context.Context, c broker.Caller, topo *topology.Topology, id int32, budgeted bool) (l listing) {
	req := s.listRequest()
	resp, failure := broker.Get[*kmsg.ListTransactionsResponse](ctx, c, id, req)
	switch {
	case failure != "":
		return l
	case resp.ErrorCode == kerr.InvalidRegularExpression.Code && req.TransactionalIDPattern != nil:
		s.patternRejected.Store(true)
		return s.readBroker(ctx, c, topo, id, budgeted)
	case resp.ErrorCode != 0:
		c.ReportCode(lag.BrokerResource(id), lag.APIListTransactions, resp.ErrorCode)
		return l
	}
	var open []string
	for _, t := range resp.TransactionStates {
		if unfinishedIntent(t) {
			l.intents = append(l.intents, t.TransactionalID)
		}
		if !s.Contains(t.TransactionalID) {
			l.rejected.Add(t.TransactionalID)
			continue
		}
		l.ids = append(l.ids, t.TransactionalID)
		if state := lag.TransactionState(t.TransactionState); state == lag.Ongoing || state.Preparing() {
			open = append(open, t.TransactionalID)
		}
	}
	l.ok, l.writes = true, make(map[lag.TopicPartition]*writer)
	for i, req := range describeRequests(open) {
		broker.Send(ctx, c.Budgeted(budgeted && i == 0), id, req, func(resp *kmsg.DescribeTransactionsResponse, _ broker.Origin) {
			for _, t := range resp.TransactionStates {
				if t.ErrorCode != 0 && t.ErrorCode != kerr.TransactionalIDNotFound.Code {
					c.ReportCode(lag.BrokerResource(id), lag.APIDescribeTransactions, t.ErrorCode)
				}
				l.addWrites(topo, t)
			}
		})
	}
	return l
}

func (l listing) addWrites(topo *topology.Topology, t kmsg.DescribeTransactionsResponseTransactionState) {
	for _, topic := range t.Topics {
		if name, accepted := topo.Intern(topic.Topic); accepted {
			for _, n := range topic.Partitions {
				l.writes[lag.TopicPartition{Topic: name, Partition: n}] = &writer{id: t.TransactionalID}
			}
		}
	}
}
