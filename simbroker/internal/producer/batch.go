package producer

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// Origin identifies the source of an append, which determines the checks that
// apply.
type Origin int

const (
	// Client batches are subject to all checks.
	Client Origin = iota
	// Coordinator batches (transactional offsets and markers) are checked for
	// their epoch and guard, but have no sequence numbers to check.
	Coordinator
	// Replication batches were already accepted by a leader and are not checked.
	Replication
)

// Batch holds the metadata of a data batch that has a producer ID.
type Batch struct {
	Producer        kafka.Producer
	Transactional   bool
	FirstSequence   int32
	LastSequence    int32
	FirstOffset     kafka.Offset
	LastOffset      kafka.Offset
	LastTimestampMs int64 // the batch's greatest timestamp
}

// Marker is a transaction marker in the log.
type Marker struct {
	Producer         kafka.Producer
	Commit           bool
	CoordinatorEpoch kafka.CoordinatorEpoch
	Offset           kafka.Offset
	TimestampMs      int64
	// TransactionVersion comes from the request. Versions 2 and above require a
	// higher epoch than the transaction's data (rule C7).
	TransactionVersion int8
}
