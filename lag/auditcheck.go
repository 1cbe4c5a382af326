package lag

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Check is the result of one audit check.
type Check struct {
	Name   CheckName
	Result CheckResult

	// Value is the deciding value in the property's unit, or the number of Subjects. It
	// is empty if Result is NotChecked.
	Value string

	// Subjects are the weak topics, partitions, brokers or groups, sorted. Checks of a single
	// value have none.
	Subjects []string

	// Unchecked counts the resources that could not be read. Gap is the first reason.
	Unchecked int
	Gap       Gap
}

// CheckResult is the outcome of a check.
type CheckResult string

// The results of checks.
const (
	// Good: no weakness was found.
	Good CheckResult = "good"
	// Weak: the setting weakens exactly-once guarantees. Unchecked resources may be weak
	// too.
	Weak CheckResult = "weak"
	// NotChecked: no weakness was found, but some resources could not be read.
	NotChecked CheckResult = "not_checked"
)

// CheckName identifies a check. docs/reference/audit.md explains each.
type CheckName string

// The checks.
const (
	TransactionStateReplication CheckName = "transaction_state_replication_factor"
	TransactionStateMinInSync   CheckName = "transaction_state_min_insync_replicas"
	ConsumerOffsetsReplication  CheckName = "consumer_offsets_replication_factor"
	ConsumerOffsetsMinInSync    CheckName = "consumer_offsets_min_insync_replicas"
	Coordinators                CheckName = "coordinators_without_leader"
	FragilePartitions           CheckName = "fragile_transactional_partitions"
	UncleanElection             CheckName = "unclean_leader_election"
	MaxTransactionTimeout       CheckName = "transaction_max_timeout"
	Verification                CheckName = "transaction_partition_verification"
	TransactionVersion          CheckName = "transaction_version"
	GroupVersion                CheckName = "group_version"
	ProofRetention              CheckName = "transaction_proof_retention"
	UndeclaredReadUncommitted   CheckName = "undeclared_read_uncommitted_groups"
)

// The thresholds of the checks.
const (
	// recommendedReplicas is Kafka's default for both internal topics. It tolerates one
	// broker failure while another broker is offline.
	recommendedReplicas = 3
	// recommendedMinISR is Kafka's default for __transaction_state. Acknowledged records
	// then survive a broker failure.
	recommendedMinISR = 2
	// defaultMaxTimeout is Kafka's default of transaction.max.timeout.ms.
	defaultMaxTimeout = 15 * time.Minute
	// completeTransactions is the transaction.version that implements all of KIP-890.
	completeTransactions = 2
	// consumerProtocol is the group.version that enables KIP-848.
	consumerProtocol = 1
)

// Judge runs every check on the sample. [Audit.WithGroups] completes the check on groups.
func (s *AuditSample) Judge() *Audit {
	a := &Audit{At: s.At, Failure: s.Failure, Sight: s.Sight, DeniedUnused: s.DeniedUnused}
	if s.Failure != "" {
		return a
	}
	for _, t := range s.Topics {
		if t.DeniesConfigs() {
			a.DeniedConfigs = append(a.DeniedConfigs, t.Name)
		}
		if t.DeniesRead() {
			a.DeniedRead = append(a.DeniedRead, t.Name)
		}
	}
	state, offsets := s.topic(outage.TransactionTopic), s.topic(outage.OffsetsTopic)
	a.Checks = []Check{
		replication(TransactionStateReplication, state),
		minInSync(TransactionStateMinInSync, state),
		replication(ConsumerOffsetsReplication, offsets),
		minInSync(ConsumerOffsetsMinInSync, offsets),
		coordinators(state, offsets),
		s.fragilePartitions(),
		s.uncleanElection(),
		s.maxTransactionTimeout(),
		s.verification(),
		s.feature(TransactionVersion, "transaction.version", completeTransactions),
		s.feature(GroupVersion, "group.version", consumerProtocol),
		proofRetention(state),
		{Name: UndeclaredReadUncommitted, Result: NotChecked, Unchecked: 1, Gap: GapGroupsNotRead},
	}
	if state != nil {
		a.StateCompaction = state.Compaction
	}
	return a
}

// topic returns a topic by name, or nil if it is not listed.
func (s *AuditSample) topic(name string) *AuditedTopic {
	for i := range s.Topics {
		if s.Topics[i].Name == name {
			return &s.Topics[i]
		}
	}
	return nil
}

// addUnchecked counts n resources that could not be read. It keeps the first gap.
func (c *Check) addUnchecked(n int, gap Gap) {
	c.Unchecked += n
	if c.Gap == "" {
		c.Gap = gap
	}
}

// decide sets the result. Weak takes precedence over NotChecked, and NotChecked over
// Good.
func (c *Check) decide(weak bool) Check {
	switch {
	case weak:
		c.Result = Weak
	case c.Unchecked > 0:
		c.Result, c.Value = NotChecked, ""
	default:
		c.Result = Good
	}
	return *c
}

// replication checks the lowest replica count among an internal topic's partitions.
func replication(name CheckName, t *AuditedTopic) Check {
	c := Check{Name: name}
	if t == nil || len(t.Partitions) == 0 {
		c.addUnchecked(1, GapNotListed)
		return c.decide(false)
	}
	fewest := t.Partitions[0].Replicas
	for _, p := range t.Partitions {
		fewest = min(fewest, p.Replicas)
	}
	c.Value = strconv.Itoa(fewest)
	return c.decide(fewest < recommendedReplicas)
}

// minInSync checks min.insync.replicas of an internal topic.
func minInSync(name CheckName, t *AuditedTopic) Check {
	c := Check{Name: name}
	if t == nil {
		c.addUnchecked(1, GapNotListed)
		return c.decide(false)
	}
	n, known := t.MinInSync.Get()
	if !known {
		c.addUnchecked(1, t.ConfigGap)
		return c.decide(false)
	}
	c.Value = strconv.Itoa(n)
	return c.decide(n < recommendedMinISR)
}

// coordinators finds leaderless partitions of the internal topics. Their transactional
// IDs and groups have no coordinator.
func coordinators(topics ...*AuditedTopic) Check {
	c := Check{Name: Coordinators}
	for _, t := range topics {
		if t == nil {
			c.addUnchecked(1, GapNotListed)
			continue
		}
		for _, p := range t.Partitions {
			if p.Leader == NoBroker {
				c.Subjects = append(c.Subjects, fmt.Sprintf("%s-%d", t.Name, p.Number))
			}
		}
	}
	c.Value = strconv.Itoa(len(c.Subjects))
	return c.decide(len(c.Subjects) > 0)
}

// fragilePartitions finds the Fragile partitions of user topics that transactions write
// to.
func (s *AuditSample) fragilePartitions() Check {
	c := Check{Name: FragilePartitions}
	found := 0
	for i := range s.Topics {
		t := &s.Topics[i]
		if t.Internal {
			continue // internal topics have their own checks
		}
		n := 0
		for j := range t.Partitions {
			p := &t.Partitions[j]
			fragile, known := t.Fragile(p)
			transactional, read := p.Transactional.Get()
			switch {
			case !known:
				c.addUnchecked(1, t.ConfigGap)
			case !fragile:
			case !read:
				c.addUnchecked(1, p.Gap)
			case transactional:
				n++
			}
		}
		if n > 0 {
			found += n
			c.Subjects = append(c.Subjects, t.fragility(n))
		}
	}
	c.Value = strconv.Itoa(found)
	return c.decide(found > 0)
}

// fragility describes why n partitions of the topic are fragile.
func (t *AuditedTopic) fragility(n int) string {
	subject := fmt.Sprintf("%s: %d %s", t.Name, n, text.Noun(n, "partition"))
	if !slices.ContainsFunc(t.Partitions, func(p AuditedPartition) bool { return p.Replicas > 1 }) {
		return subject + " with a single replica"
	}
	if least, known := t.MinInSync.Get(); known {
		return fmt.Sprintf("%s with min.insync.replicas=%d", subject, least)
	}
	return subject
}

// uncleanElection finds topics that allow an out-of-sync replica to become leader.
func (s *AuditSample) uncleanElection() Check {
	c := Check{Name: UncleanElection}
	for i := range s.Topics {
		t := &s.Topics[i]
		switch unclean, known := t.Unclean.Get(); {
		case !known:
			c.addUnchecked(1, t.ConfigGap)
		case unclean:
			c.Subjects = append(c.Subjects, t.Name)
		}
	}
	c.Value = strconv.Itoa(len(c.Subjects))
	return c.decide(len(c.Subjects) > 0)
}

// maxTransactionTimeout checks the longest timeout that any broker allows.
func (s *AuditSample) maxTransactionTimeout() Check {
	c := Check{Name: MaxTransactionTimeout}
	var longest time.Duration
	for i := range s.Brokers {
		b := &s.Brokers[i]
		d, known := b.MaxTransactionTimeout.Get()
		if !known {
			c.addUnchecked(1, b.gap())
		}
		longest = max(longest, d)
	}
	c.Value = strconv.FormatInt(longest.Milliseconds(), 10)
	return c.decide(longest > defaultMaxTimeout)
}

// verification finds brokers that accept transactional records without checking with
// the coordinator.
func (s *AuditSample) verification() Check {
	c := Check{Name: Verification}
	for i := range s.Brokers {
		b := &s.Brokers[i]
		switch on, known := b.Verification.Get(); {
		case !known:
			c.addUnchecked(1, b.gap())
		case !on:
			c.Subjects = append(c.Subjects, fmt.Sprintf("broker %d", b.ID))
		}
	}
	c.Value = strconv.Itoa(len(c.Subjects))
	return c.decide(len(c.Subjects) > 0)
}

// feature checks a finalized feature level.
func (s *AuditSample) feature(name CheckName, feature string, enough int16) Check {
	c := Check{Name: name}
	levels, known := s.Features.Get()
	if !known {
		c.addUnchecked(1, s.FeaturesGap)
		return c.decide(false)
	}
	c.Value = strconv.Itoa(int(levels[feature]))
	return c.decide(levels[feature] < enough)
}

// CheckNames lists every check, in the order of Audit.Checks.
func CheckNames() []CheckName {
	return []CheckName{
		TransactionStateReplication, TransactionStateMinInSync, ConsumerOffsetsReplication, ConsumerOffsetsMinInSync,
		Coordinators, FragilePartitions, UncleanElection, MaxTransactionTimeout, Verification, TransactionVersion, GroupVersion,
		ProofRetention, UndeclaredReadUncommitted,
	}
}
