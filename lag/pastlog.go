package lag

// PastLog is what an exporter has found in the part of the transaction log that precedes its start. None of
// it is counted in a metric.
type PastLog struct {
	State PastLogState
	// TimedOut has the last timeout of some applications. Each appears in exactly one view.
	TimedOut []EndedTransaction
	// PendingTopics have aborted transactions that are still being examined.
	PendingTopics []string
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
