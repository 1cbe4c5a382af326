package lag

import "time"

// Audit lists the cluster settings that can weaken exactly-once guarantees.
type Audit struct {
	// At is when the settings were read.
	At time.Time
	// Failure is the error if nothing could be read.
	Failure string
	// Checks holds every check, in the order of CheckNames.
	Checks []Check
	Sight  Sight
	// DeniedUnused is that of the AuditSample.
	DeniedUnused []Resource
	// DeniedConfigs and DeniedRead have the topics on which Kafka has denied DescribeConfigs and Read.
	DeniedConfigs, DeniedRead []string
	// StateCompaction is the compaction of __transaction_state.
	StateCompaction Optional[Compaction]
}

// Coordinating returns how many of __transaction_state and __consumer_offsets the audit
// could see.
func (a *Audit) Coordinating() int {
	n := 0
	for i := range a.Checks {
		switch c := &a.Checks[i]; c.Name {
		case TransactionStateReplication, ConsumerOffsetsReplication:
			if c.Gap != GapNotListed {
				n++
			}
		}
	}
	return n
}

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

// CheckNames lists every check, in the order of Audit.Checks.
func CheckNames() []CheckName {
	return []CheckName{
		TransactionStateReplication, TransactionStateMinInSync, ConsumerOffsetsReplication, ConsumerOffsetsMinInSync,
		Coordinators, FragilePartitions, UncleanElection, MaxTransactionTimeout, Verification, TransactionVersion, GroupVersion,
		ProofRetention, UndeclaredReadUncommitted,
	}
}
