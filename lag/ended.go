package lag

import "time"

// IntentPrefix starts the transactional IDs with which the repair and restore commands announce
// that committed records need a copy.
const IntentPrefix = "lso-exporter-restore-rewrite-"

// LongestCheck limits one comparison of a marker with its proof. That takes about 40 requests, and a slow
// broker that still counts as monitored takes 5 seconds for each.
const LongestCheck = 5 * time.Minute

// HangResult is what became of the records of a hanging transaction once it had a marker.
type HangResult string

// The results.
const (
	// HangUnchecked: the marker has not been compared with the proof yet.
	HangUnchecked HangResult = "unchecked"
	// HangMarked: the marker agrees with the proven outcome.
	HangMarked HangResult = "marker_written"
	// HangUnproven: the outcome or the marker is unknown, so the marker may be wrong.
	HangUnproven HangResult = "marker_unproven"
	// HangOffsetsAborted: committed offsets got an ABORT marker, so their group may repeat its input.
	HangOffsetsAborted HangResult = "offsets_aborted"
	// HangExposed: aborted records got a COMMIT marker.
	HangExposed HangResult = "aborted_records_exposed"
	// HangUndelivered: committed records got an ABORT marker, and have no committed copies. It
	// changes into one of the following results.
	HangUndelivered HangResult = "records_undelivered"
	// HangDelivered: they have committed copies.
	HangDelivered HangResult = "records_delivered"
	// HangNotNeeded: they need no copy. Their keys have newer values.
	HangNotNeeded HangResult = "copies_not_needed"
	// HangAccepted: the operator has accepted their loss.
	HangAccepted HangResult = "loss_accepted"
	// HangDeleted: Kafka has deleted them before they were delivered.
	HangDeleted HangResult = "records_deleted"
)

// Final reports whether the result can no longer change.
func (r HangResult) Final() bool { return r != "" && r != HangUnchecked && r != HangUndelivered }

// Settles reports whether the result says what became of undelivered records.
func (r HangResult) Settles() bool {
	return r == HangDelivered || r == HangNotNeeded || r == HangAccepted || r == HangDeleted
}

// EndedHang is a hanging transaction that has got a marker in one partition.
type EndedHang struct {
	Topic           string
	TopicID         string // in Kafka's notation; empty if the brokers report none
	Partition       int32
	ProducerID      int64
	Start           Offset
	TransactionalID string
	// Application is that of the transactional ID. Only a running exporter sets it.
	Application string

	// Result has been known since Since.
	Result HangResult
	Since  time.Time
	// Failure is the error of the last check, or empty. The other fields are then from the check before, or
	// from the brokers that have responded.
	Failure string

	// First and Last enclose the records that the result is about. Records is their number,
	// which is 0 if it is unknown.
	First, Last Offset
	Records     Count
	// Marker is COMMIT or ABORT, or empty if the marker is unknown.
	Marker string
	// StartRetained means that the log still reached back to Start when the marker was read. Otherwise
	// records can have been deleted while they hung, and the marker can be inferred.
	StartRetained bool
	// Doubt encloses the records that got an ABORT marker, and whose outcome is unknown. Records does
	// not count them.
	Doubt Optional[Doubt]

	// The remaining fields are set for HangUndelivered.

	// Announced means that a coordinator lists the records, so that repair needs no proof.
	Announced bool
	// MayBeReprocessed means that the transaction's offset commits are not proven committed. Only the
	// operator can know whether the application has produced the records again.
	MayBeReprocessed bool
	// Copying means that copies are in an open transaction.
	Copying bool
	// Remains says how long Kafka keeps the records. It is unknown without the DescribeConfigs ACL.
	Remains Optional[Remains]
}

// OnlyDoubtful reports that the result is about records of unknown outcome alone.
func (e EndedHang) OnlyDoubtful() bool { return e.Records == 0 && e.Doubt.IsKnown() }

// Remains is how long Kafka keeps some aborted records.
type Remains struct {
	// Until is the time from which retention.ms allows their deletion, or zero without that limit.
	Until time.Time
	// Compacted and SizeLimited mean that compaction or retention.bytes can delete them earlier.
	Compacted, SizeLimited bool
}

// ProofFaults are the problems with kept proof of outcomes. The zero value has none.
type ProofFaults struct {
	Unreadable []UnreadableProof
	// Unsaved counts the proofs that are only in memory, because a write to Directory has failed with Failure.
	Unsaved            int
	Directory, Failure string
}

// UnreadableProof is a file or another source whose proof may be needed, but cannot be used.
type UnreadableProof struct {
	Source string
	// Reason has the cause and the fix.
	Reason string
	// Hang has the partition, the producer and the start that a file's name shows. Otherwise it is zero.
	Hang EndedHang
}
