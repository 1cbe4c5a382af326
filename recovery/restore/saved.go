package restore

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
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
	switch o {
	case lag.OutcomeCommitted:
		return committed
	case lag.OutcomeAborted:
		return withdrawn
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

// fingerprint is a truncated SHA-256.
type fingerprint [16]byte

func keyFingerprint(key []byte) fingerprint {
	sum := sha256.Sum256(key)
	return fingerprint(sum[:])
}

// contentHash is a SHA-256 truncated to 80 bits. If ten million saved records are compared with
// a billion others, the probability of a false match is below one in a hundred million.
type contentHash [10]byte

// hashContent covers what a copy has in common with its original.
func hashContent(r logread.Record, topic logread.TopicConfig) contentHash {
	h := sha256.New()
	var buffer [sha256.Size]byte
	number := func(n int64) { h.Write(binary.AppendVarint(buffer[:0], n)) }
	field := func(b []byte) {
		if b == nil {
			number(-1)
			return
		}
		number(int64(len(b)))
		h.Write(b)
	}
	if !topic.LogAppendTime {
		number(r.TimestampMs)
	}
	field(r.Key)
	field(r.Value)
	for _, header := range r.Headers {
		field([]byte(header.Key))
		field(header.Value)
	}
	return contentHash(h.Sum(buffer[:0]))
}

// partitionDigest identifies a log across re-creations of its topic.
func partitionDigest(clusterID, topicID string, tp logread.TopicPartition) ledger.Digest {
	return ledger.DigestOf(clusterID, topicID, tp.String())
}
