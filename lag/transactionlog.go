package lag

import (
	"slices"
	"time"
)

// TransactionRecord is one record of __transaction_state: a state change of a
// transactional ID.
type TransactionRecord struct {
	ID          string
	Application string
	// State is empty for the tombstone of an expired ID.
	State TransactionState

	// Appended is the record's timestamp and Start the transaction's start. LastUpdate is
	// when the last decision was persisted: in a Complete* record it is the time of
	// Prepare*, not of the markers. All use the coordinator's clock and are zero if
	// absent.
	Appended, Start, LastUpdate time.Time
	Timeout                     time.Duration

	// Partitions is the number of partitions in the record. A Complete* record has no partitions, so the
	// count of an ended transaction comes from its Prepare* record.
	Partitions int
	// AbortedOn has the topics of a PrepareAbort record, and is nil otherwise.
	AbortedOn []string
	// CommitsOffsets marks a PrepareCommit record that includes a partition of __consumer_offsets.
	CommitsOffsets bool
	// Outputs are those of a Prepare* record, and nil otherwise.
	Outputs []Output
}

// TransactionResult is how a transaction ended.
type TransactionResult string

// The results. The log does not distinguish a fenced producer from a producer that aborted.
const (
	Committed TransactionResult = "committed"
	Aborted   TransactionResult = "aborted"
	TimedOut  TransactionResult = "timed_out"
)

// TransactionResults lists every result.
func TransactionResults() []TransactionResult {
	return []TransactionResult{Committed, Aborted, TimedOut}
}

// EndedTransaction is a transaction whose completion was found in the log.
type EndedTransaction struct {
	ID          string
	Application string
	Result      TransactionResult
	// Timeout is the producer's transaction.timeout.ms, or 0 if it is unknown.
	Timeout time.Duration

	// Logged is when the transaction log recorded the end, by the coordinator's clock. It is zero if a Fetch found it.
	Logged time.Time

	// Duration is the time from start to completion. Completion is the time from the
	// decision to completion. Each is unknown if clock skew between two coordinators
	// makes it negative.
	Duration, Completion OptionalInt[time.Duration]
	// Partitions is the number of partitions written. It is unknown if the Prepare*
	// record was not read.
	Partitions OptionalInt[int]
	// AbortedOn has topics in which the transaction was aborted. It is nil after a commit, or if none is known.
	AbortedOn []string
	// CommittedOn has topics in which it was committed. Only those of a shared application are sure to be kept.
	CommittedOn []string
}

// LogAccess says whether Kafka lets the txnlog collector read __transaction_state.
type LogAccess int

// The kinds of access.
const (
	// LogNotRefused: Kafka has not refused the topic. A request may have failed, or the collector may be off.
	LogNotRefused LogAccess = iota
	// LogAbsent: Kafka says that the topic does not exist. That is normal until a cluster has its first
	// transactional ID. A hosted service may never show the topic.
	LogAbsent
	// LogDenied: the principal lacks the Describe or the Read ACL on the topic.
	LogDenied
)

// TransactionLog summarizes the __transaction_state records of one sweep.
type TransactionLog struct {
	Ended []EndedTransaction
	// Initialized holds the application of each InitProducerId.
	Initialized []string
	// TakenOver is like Initialized, for the IDs that another producer was using.
	TakenOver []string
	// TakenOverIDs has the application of each of those IDs.
	TakenOverIDs map[string]string
	// Applications are the applications of all records, sorted.
	Applications []string
	// Outputs are those of the decided transactions.
	Outputs Outputs
}

// Result returns the result of a Complete* record.
func (r *TransactionRecord) Result() TransactionResult {
	switch hasDeadline := !r.Start.IsZero() && r.Timeout > 0; {
	case r.State == CompleteCommit:
		return Committed
	case hasDeadline && r.LastUpdate.Sub(r.Start) >= r.Timeout:
		return TimedOut
	}
	return Aborted
}

// LogCoverage says whose transactions a sweep has read from the transaction log. The zero value lacks nothing.
type LogCoverage struct {
	// Unread has an element for each partition of __transaction_state, which is true if the sweep has not
	// reached the end of that partition. If the partitions are unknown, one element stands for all.
	Unread []bool
	// Applications is known if a filter on topics limits the log to those that write to the selected topics.
	// It is sorted.
	Applications Optional[[]string]
}

// Lacks reports whether a transactional ID may have records that no sweep has read yet.
func (c LogCoverage) Lacks(transactionalID string) bool {
	return len(c.Unread) > 0 && c.Unread[CoordinatorPartition(transactionalID, len(c.Unread))]
}

// Omits reports whether a filter on topics leaves out an application.
func (c LogCoverage) Omits(application string) bool {
	applications, limited := c.Applications.Get()
	_, writes := slices.BinarySearch(applications, application)
	return limited && !writes
}

// PastLog is what an exporter has found in the part of the transaction log that precedes its start. None of
// it is counted in a metric.
type PastLog struct {
	State PastLogState
	// TimedOut has the timeouts that were found since the previous view, oldest first.
	TimedOut []EndedTransaction
	// CommittedOffsets has the transactional IDs that have committed input offsets. Read it with View.OffsetUseOf.
	CommittedOffsets map[string]bool
	// LastCommits has the time of each application's last commit, by the coordinator's clock.
	LastCommits map[string]time.Time
	// Outputs are those of the transactions that were read since the previous view.
	Outputs Outputs
	// PendingTopics have aborted transactions that are still being examined.
	PendingTopics []string
	// Cut means that the exporter has given up on a part of that log.
	Cut bool
	// Shortfall says what the exporter could not read or examine, or is empty.
	Shortfall string
}

// PastLogState is how far an exporter has got with a PastLog.
type PastLogState int

// The states.
const (
	// PastLogUnread: the exporter does not read the transaction log, or has not been able to yet.
	PastLogUnread PastLogState = iota
	// PastLogReading: a partition of the transaction log is being read, or will be tried again.
	PastLogReading
	// PastLogRead: the timeouts are known. The aborts are not examined, because transactions.outcomes is off.
	PastLogRead
	// PastLogExamined: the aborts are examined too, except for those of PendingTopics.
	PastLogExamined
)
