package outcomes

import "time"

// Pauses before a hang is read again. They double, because the proof may be compacted soon,
// but a lasting failure must not load the brokers.
const (
	firstPause   = 15 * time.Second
	longestPause = 10 * time.Minute
)

// nextPause returns the pause that follows one, or the first pause after 0.
func nextPause(last time.Duration) time.Duration { return min(max(2*last, firstPause), longestPause) }

// behindPause is the time between two reads of the transactions that stay open behind a hang.
const behindPause = 30 * time.Second

// upkeepPause is the time between two looks at the proof directory, and between two attempts to save a proof.
const upkeepPause = 15 * time.Second

// forgetAfter is how long a hang or an open claim is remembered while no view has its partition.
const forgetAfter = 24 * time.Hour

const (
	// auditPause is the least time between two audits of undelivered records.
	auditPause = 15 * time.Second
	// auditShare limits the audits of one claim to that part of the time, however long they take.
	auditShare = 10
	// resultLasts is how long the views have a final result. It is the duration of an event.
	resultLasts = 10 * time.Minute
)

// A batch shares its scans of __transaction_state. Its limits bound the memory, and the time
// until the first results appear.
const (
	batchSize    = 100
	batchTimeout = 2 * time.Minute
)
