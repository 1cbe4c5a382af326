package restore

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// fate is how a saved transaction ended in its partition. All its records share it,
// because they were open together.
type fate int

const (
	stillOpen fate = iota
	markedCommit
	markedAbort
	// markerLost: the marker may be deleted.
	markerLost
	// elsewhere: the transaction has ended or is out of reach, and not in the destination.
	elsewhere
)

// saved is a saved transaction with what the cluster shows of it.
type saved struct {
	*Item
	backup  *backup.Transaction
	records []*record

	// source identifies the log that the offsets refer to.
	source ledger.Digest
	// local reports that the destination is that log.
	local                    bool
	recreated, repartitioned bool
	fate                     fate
	// retained reports that the log has an original. Its marker cannot be deleted before it.
	retained bool
	// continued reports that the producer has written further records before the marker.
	continued bool
	// readableFrom is the first offset that a COMMIT marker is known to have delivered.
	readableFrom int64
	// reprocessedFrom is the first producer epoch whose offset commits are aborted or may be, and
	// awaitsOffsetsFrom the first whose offset commits are still open.
	reprocessedFrom, awaitsOffsetsFrom lag.Optional[int16]
	// offsetCommits has the state of the offset commits that were open together with the records.
	offsetCommits []result.Entry
	// notReprocessed has the records that the operator wants delivered despite reprocessedFrom.
	notReprocessed ledger.Spans
	// announced reports that this run has recorded its intent.
	announced bool
}

func (s *saved) lastOffset() int64 {
	if len(s.records) == 0 {
		return s.StartOffset
	}
	return s.records[len(s.records)-1].offset
}

// awaitsMarkerOf reports whether a producer's next marker in the destination ends the transaction.
func (s *saved) awaitsMarkerOf(producer int64) bool {
	return s.local && s.fate == stillOpen && s.ProducerID == producer
}

func (s *saved) has(o outcome) bool {
	return slices.ContainsFunc(s.records, func(r *record) bool { return r.outcome == o })
}
