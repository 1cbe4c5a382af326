package producer

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// Origin says who appends, and so which checks apply.
type Origin int

const (
	// Client batches meet every check.
	Client Origin = iota
	// Coordinator batches (transactional offsets, markers) have no sequences
	// to check, but epochs and a guard.
	Coordinator
	// Replication replays what a leader has accepted: no check applies.
	Replication
)

// Batch is what the manager needs to know of a data batch that has a producer
// id.
type Batch struct {
	Producer        kafka.Producer
	Transactional   bool
	FirstSequence   int32
	LastSequence    int32
	FirstOffset     kafka.Offset
	LastOffset      kafka.Offset
	LastTimestampMs int64 // the batch's greatest timestamp
}

// Marker is the end of a transaction, as it stands in the log.
type Marker struct {
	Producer         kafka.Producer
	Commit           bool
	CoordinatorEpoch kafka.CoordinatorEpoch
	Offset           kafka.Offset
	TimestampMs      int64
	// TransactionVersion is that of the request: 2 and above demand a higher
	// epoch than the data's (rule C7).
	TransactionVersion int8
}
