package txn

import (
	"iter"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Record is one record of __transaction_state; a nil Value is a tombstone.
type Record struct {
	Key   []byte
	Value []byte
}

// Log is the part of this broker's logs that the coordinator needs.
// An implementation must never run a callback after the broker was killed.
type Log interface {
	// Append appends one batch with acks=-1 to a __transaction_state partition
	// that this broker leads. timeout limits the wait for replication; Kafka uses
	// the transaction's timeout. done is called once, before Append returns or
	// later. It receives nil when the high watermark has passed the batch, or
	// else the log's error, such as NOT_ENOUGH_REPLICAS, REQUEST_TIMED_OUT or
	// NOT_LEADER_OR_FOLLOWER. A batch that timed out may still be replicated.
	Append(partition int32, records []Record, timeout time.Duration, done func(error))
	// Records yields all records of a partition's local log, in order.
	Records(partition int32) iter.Seq[Record]
}

// Marker is a transaction marker for some partitions of one leader.
type Marker struct {
	Producer         kafka.Producer
	Commit           bool // COMMIT, otherwise ABORT
	CoordinatorEpoch kafka.CoordinatorEpoch
	// TransactionVersion is 2 if the epoch was bumped on entering the Prepare
	// state, and otherwise 0. The log checks version 2 markers strictly (rule
	// C7).
	TransactionVersion int16
	Partitions         []kafka.TopicPartition
}

// Markers sends transaction markers to partition leaders (WriteTxnMarkers).
type Markers interface {
	// Leader returns a partition's leader according to this broker's metadata. It
	// returns false if the partition does not exist or has no leader; its marker
	// is then skipped (rule G17).
	Leader(tp kafka.TopicPartition) (kafka.BrokerID, bool)
	// Write sends a marker to a broker. done is invoked once, in a later event or
	// before Write returns, with one result for each partition of the marker in
	// its order (nil for written), or with nil results and an error when the
	// broker cannot be reached.
	Write(leader kafka.BrokerID, m Marker, done func(results []error, err error))
}

// IDs allocates blocks of producer IDs from the controller (rule G0).
type IDs interface {
	// Block requests a block for this broker. It calls done once with the block's
	// first ID and length, or with an error.
	Block(done func(first kafka.ProducerID, length int64, err error))
}

// Features provides the cluster's finalized feature levels.
type Features interface {
	// TransactionVersion returns the finalized level of transaction.version, 0 to
	// 2.
	TransactionVersion() int16
}

// Environment holds a coordinator's dependencies.
type Environment struct {
	Log      Log
	Markers  Markers
	IDs      IDs
	Features Features
}
