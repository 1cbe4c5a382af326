package advice

import "regexp"

// The advice for a two-phase sink, which alerts and reports share. It precedes any advice that could
// end an open transaction.
const (
	// RestoreFirst applies until the transaction's deadline.
	RestoreFirst = "If the producer is a two-phase sink such as Flink, restore it from its checkpoint before the deadline. An abort or a timeout loses its records."
	// RestoreTooLate applies after the deadline.
	RestoreTooLate = "If the producer is a two-phase sink such as Flink, it had to be restored from its checkpoint before the deadline. " +
		"Restore it now and check its output: the abort loses checkpointed records unless you replay them from the source."
)

// streamsID matches the end of a transactional ID of Kafka Streams: a process ID and a thread, or a
// task. Flink's IDs end in two counters, even if their prefix has a UUID.
var streamsID = regexp.MustCompile(`-(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}-\d+|\d+_\d+)$`)

// MayBeTwoPhase reports whether a transactional ID, which may be empty, can belong to a two-phase
// sink. Only Kafka Streams is ruled out. Streams processes its input again after an abort.
func MayBeTwoPhase(transactionalID string) bool { return !streamsID.MatchString(transactionalID) }

// IfTwoPhase returns a step for a two-phase sink, or "" if the producer cannot be such a sink.
func IfTwoPhase(transactionalID, step string) string {
	if MayBeTwoPhase(transactionalID) {
		return step
	}
	return ""
}
