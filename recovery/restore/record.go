package restore

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
)

// delivery is whether read_committed consumers have a copy of a record.
type delivery uint8

const (
	undelivered delivery = iota
	byAnotherRun
	byThisRun
)

// flaw is why a topic would reject a record, or delete it at once.
type flaw uint8

const (
	flawless flaw = iota
	expired
	tooOld
	tooNew
	tooLarge
	keyless
)

// outcome is a lag.Outcome in one byte. The order is that in which a copy of equal records
// is attributed to them.
type outcome uint8

const (
	committed outcome = iota
	undecided
	withdrawn
)

var outcomes = [...]lag.Outcome{committed: lag.OutcomeCommitted, undecided: lag.OutcomeUnknown, withdrawn: lag.OutcomeAborted}

func outcomeOf(o lag.Outcome) outcome {
	if i := slices.Index(outcomes[:], o); i >= 0 {
		return outcome(i)
	}
	return undecided
}

// record is a saved record without its content, which stays in the backup. The fields are ordered
// to fit into 48 bytes, because a run holds all records in memory.
type record struct {
	of     *saved
	offset int64
	// lineStart and lineLength locate it in the backup. A backup.Line would be larger.
	lineStart  int64
	lineLength uint32
	// key indexes the keys of a compacted destination.
	key      int32
	content  contentHash
	epoch    int16
	outcome  outcome
	selected bool
	flaw     flaw
	delivery delivery
}

func (r *record) line() backup.Line {
	return backup.Line{Start: r.lineStart, Length: int64(r.lineLength)}
}

// visible reports whether read_committed consumers could read the record or a copy.
func (r *record) visible() bool {
	return r.delivery != undelivered || (r.of.fate == markedCommit && r.offset >= r.of.readableFrom)
}

// mayBeReprocessed reports whether the record waits for the operator to say if the application has
// produced it again.
func (r *record) mayBeReprocessed() bool {
	return r.lostOffsets() && !r.of.notReprocessed.Contains(r.offset)
}

func (r *record) lostOffsets() bool {
	from, known := r.of.reprocessedFrom.Get()
	return known && r.epoch >= from
}

func (r *record) awaitsOffsets() bool {
	from, known := r.of.awaitsOffsetsFrom.Get()
	return known && r.epoch >= from
}
