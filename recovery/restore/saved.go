package restore

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// saved is a saved transaction with what the cluster shows of it.
type saved struct {
	*Item
	backup  *backup.Transaction
	records []*record

	// source identifies the log that the offsets refer to.
	source  ledger.Digest
	lineage lineage
	// partitions counts those of the original topic, unless the destination is unrelated.
	partitions int
	fate       fate
	traces     traces
	// readableFrom is the first offset that a COMMIT marker is known to have delivered.
	readableFrom int64

	// reprocessedFrom is the first producer epoch whose offset commits are aborted or may be, and
	// awaitsOffsetsFrom the first whose offset commits are still open.
	reprocessedFrom, awaitsOffsetsFrom lag.Optional[int16]
	// offsetCommits has the state of the offset commits that were open together with the records.
	offsetCommits []result.Entry
	// notReprocessed has the records that the operator wants delivered despite reprocessedFrom.
	notReprocessed ledger.Spans
}

// lineage is how the destination relates to the log that the records were saved from.
type lineage uint8

const (
	unrelatedLog lineage = iota // it is in another topic or cluster
	sameLog                     // it is that log, so the saved offsets refer to it
	successor                   // it has replaced that log, after a re-creation or a truncation
)

// fate is how a saved transaction ended in its partition. All its records share it,
// because they were open together.
type fate int

const (
	stillOpen    fate = iota // no marker was read, or this principal may not read the partition
	markedCommit             // the log or a receipt has its COMMIT marker
	markedAbort              // the log has its ABORT marker
	markerLost               // the marker may be deleted
	elsewhere                // it has ended or is out of reach, and is not in the destination
)

// traces is what the log has of a transaction before its marker. Neither kind implies the other.
type traces struct {
	original bool // a saved record, so the marker cannot be deleted yet
	later    bool // a record that the producer has written since the backup
}

func (s *saved) lastOffset() int64 {
	if len(s.records) == 0 {
		return s.StartOffset
	}
	return s.records[len(s.records)-1].offset
}

// awaitsMarkerOf reports whether a producer's next marker in the destination ends the transaction.
func (s *saved) awaitsMarkerOf(producer int64) bool {
	return s.lineage == sameLog && s.fate == stillOpen && s.ProducerID == producer
}

func (s *saved) has(o outcome) bool {
	return slices.ContainsFunc(s.records, func(r *record) bool { return r.outcome == o })
}
