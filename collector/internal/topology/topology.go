// Package topology indexes a Metadata response: brokers, topics, partitions and
// their leaders.
package topology

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"strings"
	"unique"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// describeBit is the Describe operation in a set of authorized operations (KIP-430).
const describeBit = 1 << 8

// Topology is the cluster as one Metadata response describes it.
type Topology struct {
	Cluster lag.Cluster
	// Topics holds the topics that the filter accepts, sorted by name.
	Topics []Topic
	// Partitions holds the partitions of Topics in order. Readers address them by
	// index and store what they read in them.
	Partitions []lag.Partition

	// The leaders of the internal topics, regardless of the filter. They are empty
	// if the topic does not exist or is hidden.
	TransactionState, ConsumerOffsets Coordinators

	// DescribesCluster reports that the principal has the Describe ACL on the cluster.
	DescribesCluster bool

	// Rejected counts the topics of the response that the filter rejected.
	Rejected int

	replicas    [][]int32            // by partition index
	replication []outage.Replication // see appendReplication
	byName      map[string]int
	rejected    Examples
	skipped     map[string]bool        // accepted, but not needed
	response    *kmsg.MetadataResponse // until Reindex
	filter      func(topic string) bool
}

// Topic is one topic. Its partitions are Topology.Partitions[First:End].
type Topic struct {
	Name       string
	ID         lag.TopicID
	Internal   bool
	ErrorCode  int16
	First, End int

	interned unique.Handle[string] // keeps Name shared with the next topology
}

// Coordinators holds the leader of each partition of an internal topic.
type Coordinators []lag.Term

// Excludes reports whether a broker is known not to lead the partition that stores
// a group or transactional ID.
func (c Coordinators) Excludes(broker int32, name string) bool {
	return len(c) > 0 && int32(c[lag.CoordinatorPartition(name, len(c))].Leader) != broker
}

// New indexes the topics of resp that filter accepts. It reorders resp.
func New(resp *kmsg.MetadataResponse, filter func(topic string) bool) *Topology {
	return NewPartial(resp, filter, nil)
}

// NewPartial is New without the topics that are not needed. A nil function needs all.
func NewPartial(resp *kmsg.MetadataResponse, filter, needed func(topic string) bool) *Topology {
	t := &Topology{Cluster: clusterOf(resp), DescribesCluster: resp.AuthorizedOperations&describeBit != 0, filter: filter, skipped: make(map[string]bool)}
	if needed != nil {
		t.response = resp
	}
	var accepted []*kmsg.MetadataResponseTopic
	partitions := 0
	for i := range resp.Topics {
		topic := &resp.Topics[i]
		name := kafka.String(topic.Topic)
		switch {
		case topic.ErrorCode != 0:
			topic.Partitions = nil
		case name == kafka.TransactionStateTopic:
			t.TransactionState = coordinatorsOf(topic.Partitions)
		case name == kafka.ConsumerOffsetsTopic:
			t.ConsumerOffsets = coordinatorsOf(topic.Partitions)
		}
		t.replication = appendReplication(t.replication, name, topic.Partitions)
		switch {
		case name == "":
		case !filter(name):
			t.Rejected++
			if !isInternal(name) {
				t.rejected.Add(name)
			}
		case needed != nil && !needed(name):
			t.skipped[name] = true
		default:
			accepted = append(accepted, topic)
			partitions += len(topic.Partitions)
		}
	}
	slices.SortFunc(accepted, func(a, b *kmsg.MetadataResponseTopic) int { return strings.Compare(*a.Topic, *b.Topic) })
	t.Topics, t.byName = make([]Topic, 0, len(accepted)), make(map[string]int, len(accepted))
	t.Partitions, t.replicas = make([]lag.Partition, 0, partitions), make([][]int32, 0, partitions)
	for _, topic := range accepted {
		t.add(topic)
	}
	return t
}

// add appends a topic. Duplicate topics and partitions are ignored.
func (t *Topology) add(from *kmsg.MetadataResponseTopic) {
	if t.Topic(*from.Topic) != nil {
		return
	}
	// Trackers compare their names with those of each sweep, which is fastest if they are the same string.
	name := unique.Make(*from.Topic)
	topic := Topic{Name: name.Value(), interned: name, ID: from.TopicID, Internal: from.IsInternal, ErrorCode: from.ErrorCode, First: len(t.Partitions)}
	slices.SortFunc(from.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return cmp.Compare(a.Partition, b.Partition) })
	for i := range from.Partitions {
		if p := &from.Partitions[i]; i == 0 || p.Partition != from.Partitions[i-1].Partition {
			t.Partitions, t.replicas = append(t.Partitions, partitionOf(p)), append(t.replicas, p.Replicas)
		}
	}
	topic.End = len(t.Partitions)
	t.byName[topic.Name] = len(t.Topics)
	t.Topics = append(t.Topics, topic)
}

func clusterOf(resp *kmsg.MetadataResponse) lag.Cluster {
	c := lag.Cluster{ID: kafka.String(resp.ClusterID), Controller: lag.BrokerID(resp.ControllerID)}
	for _, b := range resp.Brokers {
		c.Brokers = append(c.Brokers, lag.Broker{ID: lag.BrokerID(b.NodeID), Host: b.Host, Port: b.Port, Rack: kafka.String(b.Rack)})
	}
	slices.SortFunc(c.Brokers, func(a, b lag.Broker) int { return cmp.Compare(a.ID, b.ID) })
	return c
}

func coordinatorsOf(partitions []kmsg.MetadataResponseTopicPartition) Coordinators {
	leaders := slices.Repeat(Coordinators{{Leader: lag.NoBroker}}, len(partitions))
	for i := range partitions {
		if p := partitionOf(&partitions[i]); p.Number >= 0 && int(p.Number) < len(leaders) {
			leaders[p.Number] = TermOf(&p)
		}
	}
	return leaders
}

func partitionOf(p *kmsg.MetadataResponseTopicPartition) lag.Partition {
	leader := max(lag.BrokerID(p.Leader), lag.NoBroker)
	preferred := lag.NoBroker
	if len(p.Replicas) > 0 {
		preferred = lag.BrokerID(p.Replicas[0])
	}
	return lag.Partition{
		Number: p.Partition, Leader: leader, LeaderEpoch: lag.LeaderEpoch(p.LeaderEpoch),
		Replicas: len(p.Replicas), InSync: len(p.ISR), Preferred: preferred,
	}
}

// TermOf returns the leader and leader epoch of a partition.
func TermOf(p *lag.Partition) lag.Term { return lag.Term{Leader: p.Leader, Epoch: p.LeaderEpoch} }

// Topic returns a topic by name, or nil.
func (t *Topology) Topic(name string) *Topic {
	if i, ok := t.byName[name]; ok {
		return &t.Topics[i]
	}
	return nil
}

// Monitors reports whether a topic exists and the filter accepts it, needed or not.
func (t *Topology) Monitors(name string) bool { return t.Topic(name) != nil || t.skipped[name] }

// Empty reports whether no topic is monitored.
func (t *Topology) Empty() bool { return len(t.Topics)+len(t.skipped) == 0 }

// CopyLogStarts copies the log start offsets that were read into another topology.
func (t *Topology) CopyLogStarts(from *Topology) {
	for i, topic := range from.All() {
		if j, ok := t.Index(topic.Name, from.Partitions[i].Number); ok && from.Partitions[i].LogStart.OK() {
			t.Partitions[j].LogStart, t.Partitions[j].StartRecalled = from.Partitions[i].LogStart, from.Partitions[i].StartRecalled
		}
	}
}

// Reindex applies needed again if it has changed, and releases the response that NewPartial
// kept for that purpose. It may be called once.
func (t *Topology) Reindex(needed func(topic string) bool, changed bool) *Topology {
	next := t
	if changed {
		next = NewPartial(t.response, t.filter, needed)
	}
	t.response, next.response = nil, nil
	return next
}

// Index returns the index of a partition in Partitions.
func (t *Topology) Index(name string, number int32) (int, bool) {
	topic := t.Topic(name)
	if topic == nil {
		return 0, false
	}
	return t.IndexIn(topic, number)
}

// IndexIn is Index for a topic of this topology.
func (t *Topology) IndexIn(topic *Topic, number int32) (int, bool) {
	// The outer partitions show whether any is missing. Unlike the wanted one, they stay in the cache.
	count := topic.End - topic.First
	if number >= 0 && int(number) < count && t.Partitions[topic.First].Number == 0 && int(t.Partitions[topic.End-1].Number) == count-1 {
		return topic.First + int(number), true
	}
	// The search must not copy partitions: other goroutines write to theirs.
	i, ok := sort.Find(count, func(i int) int { return cmp.Compare(number, t.Partitions[topic.First+i].Number) })
	return topic.First + i, ok
}

// LedBy is Index for the partitions that a broker leads. Readers use it to ignore
// what a broker returns about any other partition.
func (t *Topology) LedBy(broker int32, topic string, number int32) (int, bool) {
	i, ok := t.Index(topic, number)
	return i, ok && int32(t.Partitions[i].Leader) == broker
}

// TopicAt returns the topic of the partition at an index.
func (t *Topology) TopicAt(index int) *Topic {
	return &t.Topics[sort.Search(len(t.Topics), func(i int) bool { return t.Topics[i].End > index })]
}

// KeyAt returns the key of the partition at an index.
func (t *Topology) KeyAt(index int) lag.TopicPartition {
	return lag.TopicPartition{Topic: t.TopicAt(index).Name, Partition: t.Partitions[index].Number}
}

// ReplicasAt returns the brokers that host the partition at an index.
func (t *Topology) ReplicasAt(index int) []int32 { return t.replicas[index] }

// All iterates over the partition indexes, with their topics.
func (t *Topology) All() iter.Seq2[int, *Topic] {
	return func(yield func(int, *Topic) bool) {
		for k := range t.Topics {
			for i := t.Topics[k].First; i < t.Topics[k].End; i++ {
				if !yield(i, &t.Topics[k]) {
					return
				}
			}
		}
	}
}

// Intern returns a shared copy of a topic name and whether the filter accepts it.
func (t *Topology) Intern(name string) (shared string, accepted bool) {
	if topic := t.Topic(name); topic != nil {
		return topic.Name, true
	}
	return name, t.filter(name)
}

// Unmatched reports a filter that rejects every application topic, unless it selects
// only internal topics on purpose. example has the prefix of all names that it can match.
func (t *Topology) Unmatched(example string) []lag.Unmatched {
	if len(t.rejected) == 0 || len(t.skipped) > 0 || slices.ContainsFunc(t.Topics, func(topic Topic) bool { return !isInternal(topic.Name) }) ||
		len(t.Topics) > 0 && isInternal(example) {
		return nil
	}
	return []lag.Unmatched{{Selection: lag.SelectTopics, Examples: t.rejected}}
}

func isInternal(topic string) bool { return strings.HasPrefix(topic, "__") }

// IsRedpanda reports whether the cluster ID has the prefix that Redpanda adds.
func (t *Topology) IsRedpanda() bool { return strings.HasPrefix(t.Cluster.ID, "redpanda.") }

// Degraded returns the partitions that lack a leader or a replica, or have a replica on one of some
// brokers that Metadata wrongly lists as alive.
func (t *Topology) Degraded(dead []int32) (list []outage.Replication) {
	isDead := func(broker int32) bool { return slices.Contains(dead, broker) }
	for _, p := range t.replication {
		if degraded(p.Leader, len(p.InSync), len(p.Replicas)) || slices.ContainsFunc(p.Replicas, isDead) {
			list = append(list, p)
		}
	}
	if len(dead) == 0 {
		return list
	}
	for i, topic := range t.All() {
		p, replicas := &t.Partitions[i], t.replicas[i]
		noted := hasCoordinators(topic.Name) || degraded(int32(p.Leader), p.InSync, p.Replicas)
		if !noted && slices.ContainsFunc(replicas, isDead) {
			list = append(list, outage.Replication{
				Key: outage.Key{Topic: topic.Name, Partition: p.Number}, Leader: int32(p.Leader), Replicas: replicas, InSync: replicas,
			})
		}
	}
	return list
}
