package group

import (
	"iter"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/producer"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Record is one record of a batch; a nil Value is a tombstone.
type Record struct {
	Key   []byte
	Value []byte
}

// Batch holds the records of one append.
type Batch struct {
	// Producer is set for a transactional offset commit, whose batch is
	// transactional. Otherwise its ID is NoProducerID.
	Producer kafka.Producer
	// Guard is the verification result for a transactional batch (rule G11).
	Guard   producer.Guard
	Records []Record
	// Timeout bounds the wait for replication (offsets.commit.timeout.ms).
	Timeout time.Duration
}

// Marker ends a transaction on one partition of __consumer_offsets.
type Marker struct {
	Producer         kafka.Producer
	Commit           bool // COMMIT, otherwise ABORT
	CoordinatorEpoch kafka.CoordinatorEpoch
	// TransactionVersion is 2 for a marker that the log checks strictly (rule
	// C7), otherwise 0.
	TransactionVersion int16
	// Timeout bounds the wait for replication.
	Timeout time.Duration
}

// Entry is one record in the log: an offset record, a group record or a
// transaction marker.
type Entry struct {
	Offset   kafka.Offset
	Producer kafka.Producer // of a transactional record or marker, else NoProducerID
	Marker   bool
	Commit   bool // of a marker: COMMIT, otherwise ABORT
	Record        // unless the entry is a marker
}

// Log is the coordinator's access to this broker's logs. As in Kafka, an append
// does not check min.insync.replicas. It waits for the high watermark, which
// stalls while the ISR is too small. An implementation must never run a
// callback after the broker was killed.
type Log interface {
	// Append appends one batch to a __consumer_offsets partition that this broker
	// leads and returns its base offset. If it returns an error, nothing was
	// appended and done is not called. Otherwise done is called once, before
	// Append returns or from a later event. It receives nil when the high
	// watermark has passed the batch, or else REQUEST_TIMED_OUT or
	// NOT_LEADER_OR_FOLLOWER.
	Append(partition int32, b Batch, done func(error)) (kafka.Offset, error)
	// AppendMarker appends a transaction marker. done is called once, before
	// AppendMarker returns or from a later event. It receives the marker's
	// offset, or NoOffset if it was not appended, and any append or replication
	// error.
	AppendMarker(partition int32, m Marker, done func(kafka.Offset, error))
	// HighWatermark returns the partition's high watermark on this leader.
	HighWatermark(partition int32) kafka.Offset
	// Entries yields all entries of a partition's local log, in order.
	Entries(partition int32) iter.Seq[Entry]
}

// NoTime is the millisecond timestamp that means unset.
const NoTime int64 = -1
