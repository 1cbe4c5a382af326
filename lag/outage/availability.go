// Package outage decides whether Kafka can serve a group or a transaction, and keeps the times in
// which it could not. Those times do not count against an application, and are never learned.
//
// The package is pure: it has no clock, goroutine or I/O. docs/concepts/paging.md explains
// the rules to operators.
package outage

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The internal topics. The leaders of their partitions are the coordinators.
const (
	OffsetsTopic     = "__consumer_offsets"
	TransactionTopic = "__transaction_state"
)

// Availability says whether Kafka serves a partition.
type Availability string

// The availabilities.
const (
	// Available means that nothing shows a fault.
	Available Availability = "available"
	// NoLeader means that the partition serves no reads and no writes.
	NoLeader Availability = "no_leader"
	// TooFewReplicas means that the ISR is below its minimum. Reads work, but the high watermark stops,
	// and the leader refuses writes with acks=all. Offset commits and transactions are such writes.
	TooFewReplicas Availability = "too_few_replicas"
	// Unknown means that a fault is likely, but ACLs or outdated metadata hide the proof.
	Unknown Availability = "unknown"
)

// Proven reports whether Kafka certainly cannot serve the partition.
func (a Availability) Proven() bool { return a == NoLeader || a == TooFewReplicas }

// AnyPartition stands for a partition whose number is not known.
const AnyPartition = -1

// Key names a partition.
type Key struct {
	Topic     string
	Partition int32
}

// String returns the name that Kafka's logs use, or the topic for AnyPartition.
func (k Key) String() string {
	if k.Partition == AnyPartition {
		return k.Topic
	}
	return k.Topic + "-" + strconv.Itoa(int(k.Partition))
}

// Replication is the state of a partition's replicas, as Metadata describes it.
type Replication struct {
	Key
	// Leader is negative if there is no leader.
	Leader           int32
	Replicas, InSync []int32
	// MinInSync is the topic's min.insync.replicas, or 0 if that is unknown.
	MinInSync int
}

// Reading is what a sweep has read about availability. The zero value shows no fault.
type Reading struct {
	// Brokers are the brokers that Metadata lists. Silent is the part of them that did not respond.
	Brokers, Silent []int32
	// Degraded holds the partitions that lack a leader or a replica. It also holds the partitions with
	// a replica on a silent broker.
	Degraded []Replication
	// Coordinators is the number of partitions of each internal topic. A hidden topic has 0.
	Coordinators map[string]int
}

// Troubled reports whether a partition is unavailable, or may be about to lose its leader.
func (r *Reading) Troubled() bool {
	return len(r.Silent) > 0 || slices.ContainsFunc(r.Degraded, func(p Replication) bool { return r.availability(&p) != Available })
}

// tolerated is how many replicas the usual setup can lose: three replicas with a minimum ISR of two.
const tolerated = 1

// availability follows Partition.isUnderMinIsr in Kafka, which limits the minimum ISR to the number of
// replicas.
//
// Without the DescribeConfigs ACL, the minimum is hidden. A partition is then suspected if only one of
// three or more replicas is in sync.
func (r *Reading) availability(p *Replication) Availability {
	onlyLeaderLeft := len(p.InSync) == 1 && len(p.Replicas)-1 > tolerated
	switch {
	case p.Leader < 0:
		return NoLeader
	case len(p.InSync) < min(p.MinInSync, len(p.Replicas)):
		return TooFewReplicas
	case p.MinInSync == 0 && onlyLeaderLeft:
		return Unknown
	case slices.ContainsFunc(p.InSync, r.silent):
		return Unknown // without a controller the ISR cannot shrink, so writes wait for a dead replica
	}
	return Available
}

// missing reports whether the broker of a replica is down.
func (r *Reading) missing(broker int32) bool {
	return !slices.Contains(r.Brokers, broker) || r.silent(broker)
}

func (r *Reading) silent(broker int32) bool { return slices.Contains(r.Silent, broker) }

// Impairment is a partition that is not Available.
type Impairment struct {
	Replication
	Availability Availability
	// Since is the first sweep that saw the partition impaired, or that reached no broker before that.
	Since time.Time
	// Inherited means that the tracker's first reading already had the impairment. It is set only then,
	// and lasts until the partition is available. Since is then the tracker's start, not the fault's, and
	// the tracker has not seen who used the partition before.
	//
	// For example, a node takes broker 3 and the exporter with it. The new exporter finds orders-0 without
	// a leader. A group with members counts as waiting for it. A group without members is only Presumed.
	Inherited bool
}

// OfCoordinator reports whether the partition belongs to an internal topic.
func (i *Impairment) OfCoordinator() bool {
	return i.Topic == OffsetsTopic || i.Topic == TransactionTopic
}

// outranks reports whether an impairment represents its topic better: it is more certain, or else newer.
func (i *Impairment) outranks(other *Impairment) bool {
	if proven := i.Availability.Proven(); proven != other.Availability.Proven() {
		return proven
	}
	return i.Since.After(other.Since)
}

// cluster indexes the impairments of one reading.
type cluster struct {
	impaired         []*Impairment
	byKey            map[Key]*Impairment // AnyPartition has the impairment that represents a topic
	missing, lagging []int32             // brokers, sorted
	outdated         bool                // the metadata lists a broker that stays silent
}

// next returns the cluster of the next reading. onset has the Since and Inherited of new impairments.
func (c *cluster) next(r *Reading, onset Impairment) cluster {
	next := cluster{byKey: make(map[Key]*Impairment), outdated: len(r.Silent) > 0}
	add := func(p Replication, a Availability) {
		before := cmp.Or(c.byKey[p.Key], &onset)
		next.add(&Impairment{Replication: p, Availability: a, Since: before.Since, Inherited: before.Inherited})
	}
	for i := range r.Degraded {
		p := &r.Degraded[i]
		for _, broker := range p.Replicas {
			if r.missing(broker) && !slices.Contains(next.missing, broker) {
				next.missing = append(next.missing, broker)
			}
		}
		if availability := r.availability(p); availability != Available {
			add(*p, availability)
		}
	}
	slices.Sort(next.missing)
	slices.Sort(next.lagging)
	// If an ACL hides an internal topic, its leaders are unknown. Its coordinators are then suspected
	// while two or more brokers are missing, or one is silent.
	coordinatorsAtRisk := len(next.missing) > tolerated || next.outdated
	for _, topic := range []string{OffsetsTopic, TransactionTopic} {
		if hidden := r.Coordinators[topic] == 0; hidden && coordinatorsAtRisk {
			add(Replication{Key: Key{topic, AnyPartition}}, Unknown)
		}
	}
	// Each broker lists topics in an order of its own, and a text must not change with that.
	slices.SortFunc(next.impaired, func(a, b *Impairment) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return next
}

func (c *cluster) add(i *Impairment) {
	c.impaired = append(c.impaired, i)
	c.byKey[i.Key] = i
	for _, broker := range i.Replicas {
		if !slices.Contains(i.InSync, broker) && !slices.Contains(c.lagging, broker) {
			c.lagging = append(c.lagging, broker)
		}
	}
	topic := Key{i.Topic, AnyPartition}
	if first := c.byKey[topic]; first == nil || i.outranks(first) {
		c.byKey[topic] = i
	}
}

// Impairment returns the impairment of a partition, or nil. With AnyPartition, it returns an impairment
// of the topic.
func (c *cluster) Impairment(k Key) *Impairment { return c.byKey[k] }

// Impaired returns every partition that is not Available, sorted. Callers must not modify the result.
func (c *cluster) Impaired() []*Impairment { return c.impaired }

// MissingBrokers returns the brokers that have a replica and are down, sorted.
func (c *cluster) MissingBrokers() []int32 { return c.missing }

// LaggingBrokers returns the brokers with a replica outside the ISR of an impaired partition, sorted.
func (c *cluster) LaggingBrokers() []int32 { return c.lagging }

// Outdated reports whether some of MissingBrokers only fail to respond to the exporter.
func (c *cluster) Outdated() bool { return c.outdated }
