// Package auditcheck finds the cluster settings that can weaken exactly-once guarantees
// (docs/reference/audit.md). It keeps no state.
package auditcheck

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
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

// Judge runs every check on the sample. [WithGroups] completes the check on groups.
func Judge(s *lag.AuditSample) *lag.Audit {
	a := &lag.Audit{At: s.At, Failure: s.Failure, Sight: s.Sight, DeniedUnused: s.DeniedUnused}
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
	state, offsets := topic(s, outage.TransactionTopic), topic(s, outage.OffsetsTopic)
	a.Checks = []lag.Check{
		replication(lag.TransactionStateReplication, state),
		minInSync(lag.TransactionStateMinInSync, state),
		replication(lag.ConsumerOffsetsReplication, offsets),
		minInSync(lag.ConsumerOffsetsMinInSync, offsets),
		coordinators(state, offsets),
		fragilePartitions(s),
		uncleanElection(s),
		maxTransactionTimeout(s),
		verification(s),
		feature(s, lag.TransactionVersion, "transaction.version", completeTransactions),
		feature(s, lag.GroupVersion, "group.version", consumerProtocol),
		proofRetention(state),
		notChecked(lag.UndeclaredReadUncommitted, lag.GapGroupsNotRead),
	}
	if state != nil {
		a.StateCompaction = state.Compaction
	}
	return a
}

// topic returns a topic by name, or nil if it is not listed.
func topic(s *lag.AuditSample, name string) *lag.AuditedTopic {
	for i := range s.Topics {
		if s.Topics[i].Name == name {
			return &s.Topics[i]
		}
	}
	return nil
}

// addUnchecked counts a resource that could not be read. It keeps the first gap.
func addUnchecked(c *lag.Check, gap lag.Gap) {
	c.Unchecked++
	c.Gap = cmp.Or(c.Gap, gap)
}

// notChecked returns a check whose only resource could not be read.
func notChecked(name lag.CheckName, gap lag.Gap) lag.Check {
	return lag.Check{Name: name, Result: lag.NotChecked, Unchecked: 1, Gap: gap}
}

// decide returns a check with its result. Weak takes precedence over NotChecked, and NotChecked over
// Good.
func decide(c lag.Check, weak bool) lag.Check {
	switch {
	case weak:
		c.Result = lag.Weak
	case c.Unchecked > 0:
		c.Result, c.Value = lag.NotChecked, ""
	default:
		c.Result = lag.Good
	}
	return c
}

// decideBySubjects decides a check that is weak if it has subjects. Its value is their number.
func decideBySubjects(c lag.Check) lag.Check {
	c.Value = strconv.Itoa(len(c.Subjects))
	return decide(c, len(c.Subjects) > 0)
}

// replication checks the lowest replica count among an internal topic's partitions.
func replication(name lag.CheckName, t *lag.AuditedTopic) lag.Check {
	if t == nil || len(t.Partitions) == 0 {
		return notChecked(name, lag.GapNotListed)
	}
	fewest := t.Partitions[0].Replicas
	for _, p := range t.Partitions {
		fewest = min(fewest, p.Replicas)
	}
	c := lag.Check{Name: name, Value: strconv.Itoa(fewest)}
	return decide(c, fewest < recommendedReplicas)
}

// minInSync checks min.insync.replicas of an internal topic.
func minInSync(name lag.CheckName, t *lag.AuditedTopic) lag.Check {
	if t == nil {
		return notChecked(name, lag.GapNotListed)
	}
	n, known := t.MinInSync.Get()
	if !known {
		return notChecked(name, t.ConfigGap)
	}
	c := lag.Check{Name: name, Value: strconv.Itoa(n)}
	return decide(c, n < recommendedMinISR)
}

// coordinators finds leaderless partitions of the internal topics. Their transactional
// IDs and groups have no coordinator.
func coordinators(topics ...*lag.AuditedTopic) lag.Check {
	c := lag.Check{Name: lag.Coordinators}
	for _, t := range topics {
		if t == nil {
			addUnchecked(&c, lag.GapNotListed)
			continue
		}
		for _, p := range t.Partitions {
			if p.Leader == lag.NoBroker {
				c.Subjects = append(c.Subjects, fmt.Sprintf("%s-%d", t.Name, p.Number))
			}
		}
	}
	return decideBySubjects(c)
}

// fragilePartitions finds the Fragile partitions of user topics that transactions write
// to.
func fragilePartitions(s *lag.AuditSample) lag.Check {
	c := lag.Check{Name: lag.FragilePartitions}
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
				addUnchecked(&c, t.ConfigGap)
			case !fragile:
			case !read:
				addUnchecked(&c, p.Gap)
			case transactional:
				n++
			}
		}
		if n > 0 {
			found += n
			c.Subjects = append(c.Subjects, fragility(t, n))
		}
	}
	c.Value = strconv.Itoa(found)
	return decide(c, found > 0)
}

// fragility describes why n partitions of the topic are fragile.
func fragility(t *lag.AuditedTopic, n int) string {
	subject := fmt.Sprintf("%s: %d %s", t.Name, n, text.Noun(n, "partition"))
	if !slices.ContainsFunc(t.Partitions, func(p lag.AuditedPartition) bool { return p.Replicas > 1 }) {
		return subject + " with a single replica"
	}
	if least, known := t.MinInSync.Get(); known {
		return fmt.Sprintf("%s with min.insync.replicas=%d", subject, least)
	}
	return subject
}

// uncleanElection finds topics that allow an out-of-sync replica to become leader.
func uncleanElection(s *lag.AuditSample) lag.Check {
	c := lag.Check{Name: lag.UncleanElection}
	for i := range s.Topics {
		t := &s.Topics[i]
		switch unclean, known := t.Unclean.Get(); {
		case !known:
			addUnchecked(&c, t.ConfigGap)
		case unclean:
			c.Subjects = append(c.Subjects, t.Name)
		}
	}
	return decideBySubjects(c)
}

// maxTransactionTimeout checks the longest timeout that any broker allows.
func maxTransactionTimeout(s *lag.AuditSample) lag.Check {
	c := lag.Check{Name: lag.MaxTransactionTimeout}
	var longest time.Duration
	for i := range s.Brokers {
		b := &s.Brokers[i]
		d, known := b.MaxTransactionTimeout.Get()
		if !known {
			addUnchecked(&c, gapOf(b))
		}
		longest = max(longest, d)
	}
	c.Value = strconv.FormatInt(longest.Milliseconds(), 10)
	return decide(c, longest > defaultMaxTimeout)
}

// verification finds brokers that accept transactional records without checking with
// the coordinator.
func verification(s *lag.AuditSample) lag.Check {
	c := lag.Check{Name: lag.Verification}
	for i := range s.Brokers {
		b := &s.Brokers[i]
		switch on, known := b.Verification.Get(); {
		case !known:
			addUnchecked(&c, gapOf(b))
		case !on:
			c.Subjects = append(c.Subjects, fmt.Sprintf("broker %d", b.ID))
		}
	}
	return decideBySubjects(c)
}

// feature checks a finalized feature level.
func feature(s *lag.AuditSample, name lag.CheckName, feature string, enough int16) lag.Check {
	levels, known := s.Features.Get()
	if !known {
		return notChecked(name, s.FeaturesGap)
	}
	c := lag.Check{Name: name, Value: strconv.Itoa(int(levels[feature]))}
	return decide(c, levels[feature] < enough)
}

// gapOf returns why a broker property is unknown.
func gapOf(b *lag.AuditedBroker) lag.Gap { return cmp.Or(b.Gap, lag.GapAPIMissing) }
