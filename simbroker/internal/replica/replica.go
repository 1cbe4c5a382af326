// Package replica implements one broker's replica manager. It hosts partitions as
// leader or follower, each with its own log.
//
// It serves clients (Produce, Fetch, ListOffsets, OffsetForLeaderEpoch, DeleteRecords,
// DescribeProducers), coordinators (Append, WriteMarkers, Verify, Log) and followers
// (Fetch with a replica ID). It also runs the fetch loops of the partitions that it
// follows. A leader maintains the high watermark, proposes ISR changes to the
// controller, and completes acks=-1 writes and delayed fetches (KIP-98, KIP-101,
// KIP-497, KIP-966; sections C to F of simbroker/kafka-semantics.md).
//
// A Broker is a state machine on the cluster's event loop. It has no goroutines or
// locks and uses only the clock that it is given. Each request calls done once, either
// before the method returns or from a later event. Requests that are pending when the
// broker is killed never complete. Apply supplies the metadata; this package elects no
// leaders.
//
// The layers are, from the bottom: a replica's log (log.go); follower state, high
// watermark and ISR (leadership.go); a partition's role and pending requests
// (partition.go); the broker's partitions (partitions.go); fetches, sessions and fetch
// loops (fetch.go, session.go, fetcher.go); the Broker; and the other requests. No
// layer uses a higher one.
//
// Log directories, quotas, authorization and tiered storage are not implemented here.
package replica

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/producer"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Config holds the broker properties that this package uses. Broker.Configure
// can change all of them at run time.
type Config struct {
	ReplicaLagTimeMax            time.Duration // replica.lag.time.max.ms
	ReplicaFetchWaitMax          time.Duration // replica.fetch.wait.max.ms
	ReplicaFetchBackoff          time.Duration // replica.fetch.backoff.ms
	ReplicaFetchMaxBytes         int           // replica.fetch.max.bytes
	ReplicaFetchResponseMaxBytes int           // replica.fetch.response.max.bytes
	ReplicaSocketTimeout         time.Duration // replica.socket.timeout.ms
	HighWatermarkCheckpoint      time.Duration // replica.high.watermark.checkpoint.interval.ms
	LogStartCheckpoint           time.Duration // log.flush.start.offset.checkpoint.interval.ms
	FetchMaxBytes                int           // fetch.max.bytes
	LogRetentionCheckInterval    time.Duration // log.retention.check.interval.ms
	LogCleanerBackoff            time.Duration // log.cleaner.backoff.ms; 0 without a cleaner
	ProducerIDExpiration         time.Duration // producer.id.expiration.ms
	ProducerIDExpirationCheck    time.Duration // producer.id.expiration.check.interval.ms

	// TransactionPartitionVerification is
	// transaction.partition.verification.enable (rule G10).
	TransactionPartitionVerification bool
	// AddPartitionsToTxnRetryBackoff and its Max are
	// add.partitions.to.txn.retry.backoff(.max).ms. They set the interval and
	// total duration of the broker's retries on CONCURRENT_TRANSACTIONS for
	// Produce v12+.
	AddPartitionsToTxnRetryBackoff    time.Duration
	AddPartitionsToTxnRetryBackoffMax time.Duration
	// RackAware sends consumers to a replica in their own rack (KIP-392):
	// replica.selector.class is RackAwareReplicaSelector.
	RackAware bool
}

// DefaultConfig returns Kafka 4.3's defaults.
func DefaultConfig() Config {
	return Config{
		ReplicaLagTimeMax:                 30 * time.Second,
		ReplicaFetchWaitMax:               500 * time.Millisecond,
		ReplicaFetchBackoff:               time.Second,
		ReplicaFetchMaxBytes:              1 << 20,
		ReplicaFetchResponseMaxBytes:      10 << 20,
		ReplicaSocketTimeout:              30 * time.Second,
		LogStartCheckpoint:                time.Minute,
		HighWatermarkCheckpoint:           5 * time.Second,
		FetchMaxBytes:                     55 << 20,
		LogRetentionCheckInterval:         5 * time.Minute,
		LogCleanerBackoff:                 15 * time.Second,
		ProducerIDExpiration:              24 * time.Hour,
		ProducerIDExpirationCheck:         10 * time.Minute,
		TransactionPartitionVerification:  true,
		AddPartitionsToTxnRetryBackoff:    20 * time.Millisecond,
		AddPartitionsToTxnRetryBackoffMax: 100 * time.Millisecond,
	}
}

// PartitionState is a partition's metadata as the controller publishes it.
type PartitionState struct {
	Partition      kafka.TopicPartition
	TopicID        kafka.TopicID
	Leader         kafka.BrokerID // kafka.NoBroker while there is none
	LeaderEpoch    kafka.LeaderEpoch
	PartitionEpoch int32            // counts every change of leader, ISR or replicas
	Replicas       []kafka.BrokerID // in order of preference
	ISR            []kafka.BrokerID
	ELR            []kafka.BrokerID // eligible leader replicas (KIP-966); stored but not used here
	Config         *TopicConfig     // may be shared between partitions; must not be modified
}

// TopicConfig holds the topic properties that this package uses.
type TopicConfig struct {
	Log               commitlog.Config
	MinInsyncReplicas int // min.insync.replicas
}

// DefaultTopicConfig returns Kafka 4.3's defaults.
func DefaultTopicConfig() *TopicConfig {
	return &TopicConfig{Log: commitlog.DefaultConfig(), MinInsyncReplicas: 1}
}

// Peers sends requests to other brokers and the controller. An implementation
// calls done exactly once, after the method has returned, from an event of the
// requesting broker. A paused broker therefore receives the response when it
// resumes, and a killed broker never does.
type Peers interface {
	// Fetch hands a follower's fetch to the leader's Broker.Fetch. The error is
	// non-nil only when the leader could not be reached.
	Fetch(leader kafka.BrokerID, req FetchRequest, done func(FetchResult, error))
	// AlterPartition proposes a new ISR to the controller (KIP-497) and returns
	// the resulting partition state. On error the ISR is unchanged, and the
	// broker proposes again if the change is still needed.
	AlterPartition(change ISRChange, done func(PartitionState, error))
}

// ISRChange is a leader's request to change the ISR.
type ISRChange struct {
	Partition      kafka.TopicPartition
	Leader         kafka.BrokerID
	LeaderEpoch    kafka.LeaderEpoch
	PartitionEpoch int32
	ISR            []kafka.BrokerID
}

// Metadata provides the broker's cluster metadata beyond the partitions that it
// hosts.
type Metadata interface {
	// Exists reports whether the partition exists in the cluster. A broker that
	// does not host it returns NOT_LEADER_OR_FOLLOWER if it exists, and otherwise
	// UNKNOWN_TOPIC_OR_PARTITION.
	Exists(kafka.TopicPartition) bool
	// Unfenced reports whether a broker is registered and not fenced. Only such a
	// broker may join an ISR (KIP-841) or hold back the low watermark (rule B8).
	Unfenced(kafka.BrokerID) bool
	// Rack is broker.rack of a broker that is not fenced; empty if it has none.
	Rack(kafka.BrokerID) string
}

// Verifier verifies partitions with the transaction coordinator (rule G10).
type Verifier interface {
	// Verify finds the transactional ID's coordinator and returns one error per
	// partition, which is nil if the partition is in the producer's ongoing
	// transaction. If Add is set, it adds the partitions. The errors come from
	// the coordinator: TRANSACTION_ABORTABLE if the partition is not in the
	// transaction, PRODUCER_FENCED, INVALID_PRODUCER_ID_MAPPING,
	// CONCURRENT_TRANSACTIONS, COORDINATOR_LOAD_IN_PROGRESS,
	// COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR. This package translates them
	// for the client's version.
	Verify(req VerifyRequest, done func(errs []error))
}

// VerifyRequest names the partitions that a producer is about to write to.
type VerifyRequest struct {
	TransactionalID string
	Producer        kafka.Producer
	Partitions      []kafka.TopicPartition
	Add             bool // add the partitions (transaction protocol 2) instead of only verifying them
}

// Deps holds a Broker's dependencies. RoleChanged may be nil.
type Deps struct {
	Clock       clock.Clock // the broker's own host
	Peers       Peers
	Metadata    Metadata
	Verifier    Verifier
	RoleChanged func(RoleChange)
}

// Role is a broker's role for a partition.
type Role int8

// Roles. A follower may have no leader.
const (
	NotHosted Role = iota
	Follower
	Leader
)

// String names the role.
func (r Role) String() string { return [...]string{"not-hosted", "follower", "leader"}[r] }

// RoleChange reports a broker's new role for a partition. It is sent on every
// change of role or leader epoch, after the log is ready. The callback can
// therefore call Log and Append on a new leader.
type RoleChange struct {
	Partition   kafka.TopicPartition
	Role        Role
	LeaderEpoch kafka.LeaderEpoch
}

// TransactionSupport is the level of transaction support in the client's
// protocol version. It determines how an unverified write is handled (rule
// G10). Kafka calls it TransactionSupportedOperation.
type TransactionSupport int

const (
	// DefaultError: Produce ≤ v10, TxnOffsetCommit ≤ v3. An unverified
	// partition is INVALID_TXN_STATE.
	DefaultError TransactionSupport = iota
	// GenericErrorSupported: Produce v11, TxnOffsetCommit v4. An unverified
	// partition is TRANSACTION_ABORTABLE.
	GenericErrorSupported
	// AddPartition: Produce v12+, TxnOffsetCommit v5+. The partition is added.
	AddPartition
)

// ProduceRequest is a client's records for several partitions.
type ProduceRequest struct {
	TransactionalID string // empty for none
	Support         TransactionSupport
	Acks            int16
	Timeout         time.Duration // how long acks=-1 waits
	// InternalTopics allows writes to Kafka's own topics, as for the client ID
	// __admin_client.
	InternalTopics bool
	Partitions     []ProducePartition
}

// ProducePartition holds the records for one partition. The broker retains and
// modifies Records, so the caller must not reuse it.
type ProducePartition struct {
	Partition kafka.TopicPartition
	Records   []byte
}

// ProduceResult is the response to a ProduceRequest, with partitions in request
// order.
type ProduceResult struct {
	Partitions []ProducedPartition
}

// ProducedPartition is the result for one partition. After REQUEST_TIMED_OUT
// and NOT_ENOUGH_REPLICAS_AFTER_APPEND, the records are in the log at
// BaseOffset (rule F8). After other errors, nothing was appended and BaseOffset
// is -1. Err may be a *commitlog.RecordErrors.
type ProducedPartition struct {
	Partition       kafka.TopicPartition
	Err             error
	BaseOffset      kafka.Offset
	LogAppendTimeMs int64 // -1 unless the topic uses LogAppendTime
	LogStartOffset  kafka.Offset
	LeaderEpoch     kafka.LeaderEpoch // current leader's epoch with NOT_LEADER_OR_FOLLOWER (KIP-951); else -1
	Leader          kafka.BrokerID    // current leader in the same case; else NoBroker
}

// IsolationLevel is the consumer's isolation.level.
type IsolationLevel int8

// Isolation levels, by their wire values.
const (
	ReadUncommitted IsolationLevel = 0
	ReadCommitted   IsolationLevel = 1
)

// Replica IDs of clients that are not brokers.
const (
	ConsumerReplica kafka.BrokerID = -1 // an ordinary client
	DebugReplica    kafka.BrokerID = -2 // LATEST is the log end offset (rule E1)
	FutureReplica   kafka.BrokerID = -3 // reads up to the log end offset (rule D1)
)

// FetchRequest is a fetch by a consumer or, with a broker's ReplicaID, by a
// follower, whose offsets count as acknowledgements (rule F3).
type FetchRequest struct {
	ReplicaID kafka.BrokerID
	Isolation IsolationLevel
	// FromFollowers allows any replica to serve a consumer: Fetch v11+ (rule D1).
	FromFollowers bool
	// Rack is the consumer's rack, or empty if it sends none.
	Rack string
	// Cut fills the remaining space with the start of the next batch.
	Cut        bool
	MaxWait    time.Duration
	MinBytes   int
	MaxBytes   int
	Partitions []FetchPartition
	// Session is the follower's fetch session, in which case Partitions lists
	// only the changed partitions. It is nil for a sessionless fetch.
	Session *FetchSession
}

// FetchSession identifies a follower's fetch session with its leader (KIP-227).
type FetchSession struct {
	Number uint64
	Full   bool // opens the session; Partitions is the full list
	Forget []kafka.TopicPartition
}

// FetchPartition is the position in one partition.
type FetchPartition struct {
	Partition          kafka.TopicPartition
	TopicID            kafka.TopicID // zero if the caller does not know it
	Offset             kafka.Offset
	MaxBytes           int
	CurrentLeaderEpoch kafka.LeaderEpoch // -1 if unknown (rule E4)
	LastFetchedEpoch   kafka.LeaderEpoch // -1 if unknown; enables the divergence check (KIP-595)
	LogStartOffset     kafka.Offset      // a follower's own; -1 for consumers
}

// FetchResult is the response to a FetchRequest, with partitions in request
// order. In a session, it includes only partitions with changes, each with its
// fetch position.
type FetchResult struct {
	Partitions []FetchedPartition
	// Err is FETCH_SESSION_ID_NOT_FOUND if the leader has no such session.
	Err error
}

// FetchedPartition is the fetch result for one partition. Its offsets are taken
// just before the read and are -1 after an error (rule D4). As an exception, a
// follower receives LogStartOffset and LogEndOffset with OFFSET_OUT_OF_RANGE;
// in Kafka it would call ListOffsets for them (rule F9).
type FetchedPartition struct {
	Partition        kafka.TopicPartition
	At               FetchPartition // the position, in a session
	Err              error
	HighWatermark    kafka.Offset
	LastStableOffset kafka.Offset
	LogStartOffset   kafka.Offset
	LogEndOffset     kafka.Offset // for followers only; not on the wire
	// Aborted is nil for read_uncommitted. Otherwise it lists the aborted
	// transactions and may be empty (rule D5).
	Aborted []commitlog.AbortedTxn
	// Diverging is set if the follower's log diverges from the leader's. It holds
	// the largest epoch that both may share and its end offset (KIP-595).
	Diverging *commitlog.EpochEnd
	Records   commitlog.Records
	// LeaderEpoch and Leader identify the current leader with
	// NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH (KIP-951). Otherwise they
	// are -1.
	LeaderEpoch kafka.LeaderEpoch
	Leader      kafka.BrokerID
	// Preferred is the preferred read replica, or NoBroker. If it is set, there
	// are no records.
	Preferred kafka.BrokerID
}

// Special timestamps of ListOffsets.
const (
	Latest                int64 = -1
	Earliest              int64 = -2
	MaxTimestamp          int64 = -3
	EarliestLocal         int64 = -4
	LatestTiered          int64 = -5
	EarliestPendingUpload int64 = -6
)

// ListOffsetsRequest requests an offset of one partition. Package wire decides
// which special timestamps each version supports (rule E7), and maps
// OFFSET_NOT_AVAILABLE to LEADER_NOT_AVAILABLE below v5 (rule E9).
type ListOffsetsRequest struct {
	ReplicaID          kafka.BrokerID
	Isolation          IsolationLevel
	Partition          kafka.TopicPartition
	CurrentLeaderEpoch kafka.LeaderEpoch // -1 skips the check (rule E4)
	Timestamp          int64             // ms, or one of the special ones
}

// ListedOffset is the result of ListOffsets. All fields are -1 if nothing was
// found.
type ListedOffset struct {
	Offset      kafka.Offset
	TimestampMs int64
	LeaderEpoch kafka.LeaderEpoch
}

// DeleteRecordsPartition requests deletion of the records before Offset. An
// Offset of -1 means the high watermark.
type DeleteRecordsPartition struct {
	Partition kafka.TopicPartition
	Offset    kafka.Offset
}

// DeletedRecords is the result for one partition: the lowest log start offset
// of its live replicas (rule B8), or -1 and an error.
type DeletedRecords struct {
	Partition    kafka.TopicPartition
	LowWatermark kafka.Offset
	Err          error
}

// MarkersRequest writes the markers of one transaction (WriteTxnMarkers, rules
// C7, C8 and G17).
type MarkersRequest struct {
	Producer         kafka.Producer
	CoordinatorEpoch kafka.CoordinatorEpoch
	Commit           bool
	// TransactionVersion is the marker's version. Version 2 requires a higher
	// epoch than the transaction's data (rule C7).
	TransactionVersion int8
	Timeout            time.Duration // for acknowledgement by all replicas; 0 waits indefinitely
	Partitions         []kafka.TopicPartition
}

// MarkerResult is the result for one partition's marker.
type MarkerResult struct {
	Partition kafka.TopicPartition
	Offset    kafka.Offset // of the marker; -1 if it was not appended
	Err       error
}

// AppendRequest is a coordinator's write to a partition that this broker
// leads.
type AppendRequest struct {
	Partition kafka.TopicPartition
	Records   []commitlog.Record
	// Producer and Transactional make the batch part of a transaction
	// (TxnOffsetCommit, rule H5). Guard must then be the result of Verify.
	Producer      kafka.Producer
	Transactional bool
	Guard         producer.Guard
	// Sequenced starts the batch at sequence 0. Kafka's group coordinator does
	// this with or without a producer.
	Sequenced bool
	// MinISR rejects the append with NOT_ENOUGH_REPLICAS while the ISR is smaller
	// than min.insync.replicas, as acks=-1 does.
	MinISR  bool
	Timeout time.Duration // for the acknowledgement; 0 waits indefinitely
}

// PartitionStatus is a hosted partition at one moment.
type PartitionStatus struct {
	State            PartitionState // as this broker knows it
	Role             Role
	LogStartOffset   kafka.Offset
	LastStableOffset kafka.Offset
	HighWatermark    kafka.Offset
	LogEndOffset     kafka.Offset
	SizeBytes        int64
}
