package advice

import (
	"regexp"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The advice for a two-phase sink, which alerts and reports share. It precedes any advice that could
// end an open transaction.
const (
	// RestoreFirst applies until the transaction's deadline.
	RestoreFirst = "If the producer is a two-phase sink such as Flink, restore it from its checkpoint before the deadline. An abort or a timeout loses its records."
	// restoreNow applies while the deadline is unknown.
	restoreNow = "If the producer is a two-phase sink such as Flink and is down, restore it from its checkpoint now. An abort or a timeout loses its records."
	// RestartNoOther follows restoreNow. A restart aborts the live transaction, and with it a hang of the same ID.
	RestartNoOther = "Do not restart any other producer, which can lose the records of a hang."
	// RestoreTooLate applies after the deadline.
	RestoreTooLate = "If the producer is a two-phase sink such as Flink, it had to be restored from its checkpoint before the deadline. " +
		"Restore it now and check its output: the abort loses checkpointed records unless you replay them from the source."
)

// streamsID matches the end of a transactional ID of Kafka Streams: a process ID and a thread, or a
// task. Flink's IDs end in two counters, even if their prefix has a UUID.
var streamsID = regexp.MustCompile(`-(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}-\d+|\d+_\d+)$`)

// IsStreamsID reports whether a transactional ID has the form of those of Kafka Streams.
func IsStreamsID(transactionalID string) bool { return streamsID.MatchString(transactionalID) }

// MayBeTwoPhase reports whether a transactional ID, which may be empty, can belong to a two-phase
// sink. Kafka Streams is ruled out, and so is an ID that has had input offsets in a transaction. Both process
// their input again after an abort. A two-phase sink keeps its offsets in its checkpoint.
func MayBeTwoPhase(view *lag.View, transactionalID string) bool {
	return view.OffsetUseOf(transactionalID) == lag.NoOffsetsSeen && !IsStreamsID(transactionalID)
}

// IfTwoPhase returns a step for a two-phase sink, or "" if the producer cannot be such a sink.
func IfTwoPhase(view *lag.View, transactionalID, step string) string {
	if MayBeTwoPhase(view, transactionalID) {
		return step
	}
	return ""
}

// IfUnidentified returns the step for a transaction that has neither a verdict nor a deadline, or "" if it
// needs none. Such a transaction may be live and about to time out, unless the evidence proves that it has
// ended. The evidence may be nil.
func IfUnidentified(view *lag.View, transactionalID string, e *lag.Evidence) string {
	if e != nil && e.Summary() != lag.OutcomeUnknown {
		return ""
	}
	return IfTwoPhase(view, transactionalID, restoreNow)
}
