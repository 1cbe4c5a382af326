package oracle

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"
)

// Kind names what an Act did.
type Kind string

// The kinds of acts. Each comment lists the fields of Act that the kind uses, besides Kind,
// Sent and Answered.
const (
	// Cluster is the first act of a record: Brokers and Timing.
	Cluster Kind = "cluster"
	// CreateTopic: Topic, Replicas, MinInSync.
	CreateTopic Kind = "create_topic"
	// CreatePartitions: Topic, Replicas of the partitions that were added.
	CreatePartitions Kind = "create_partitions"
	// DeleteTopic: Topic.
	DeleteTopic Kind = "delete_topic"
	// Append is one record batch: Topic, Partition, Offset (the base offset, or -1 if
	// unknown), Records, Acks, and optionally TransactionalID. Unregistered marks a batch
	// whose partition is not in the coordinator's transaction (KIP-890's late write).
	Append Kind = "append"
	// BeginTransaction: TransactionalID, Timeout. Zero keeps the ID's previous timeout, which
	// is initially unlimited. The ID's later transactions may begin with their first batch.
	BeginTransaction Kind = "begin_transaction"
	// AddPartition adds a partition to a transaction without writing records: TransactionalID,
	// Topic, Partition.
	AddPartition Kind = "add_partition"
	// EndTransaction is a commit or an abort, by the client or by whoever fenced
	// it: TransactionalID, Committed. Answered means that the outcome is
	// persisted; the markers come later (rule G12). Maybe marks a request that may
	// have aborted a transaction that no response has shown to be open (rule G5).
	EndTransaction Kind = "end_transaction"
	// CompleteTransaction is an observation of CompleteCommit or CompleteAbort:
	// TransactionalID. Every marker of the transaction that ended last is written
	// and replicated by then.
	CompleteTransaction Kind = "complete_transaction"
	// Marker is an observation of a transaction marker in the log: TransactionalID, Topic,
	// Partition, Offset. It makes the order of the log exact where several
	// transactions end at about the same time.
	Marker Kind = "marker"
	// WriteMarker is a marker that a client wrote directly, as a repair tool does:
	// TransactionalID, Topic, Partition, Committed.
	WriteMarker Kind = "write_marker"
	// LostMarker says that a transaction that ended leaves no marker in a
	// partition (rule G17, or a fault that drops it): TransactionalID, Topic,
	// Partition.
	LostMarker Kind = "lost_marker"
	// CommitOffset: Group, Topic, Partition, Offset. With TransactionalID, the offset takes
	// effect when that transaction commits (rule H5). Maybe marks a failed commit that may
	// still have been written by Answered (rule H4).
	CommitOffset Kind = "commit_offset"
	// DeleteOffset removes a group's commit: Group, Topic, Partition.
	DeleteOffset Kind = "delete_offset"
	// DeleteRecords: Topic, Partition, Offset (the returned low watermark, where every live
	// replica's log starts). Without a response, only the leader may have deleted records, so
	// the next leader's log may start lower.
	DeleteRecords Kind = "delete_records"
	// LogStart is an observed log start offset that no DeleteRecords explains: Topic,
	// Partition, Offset. The offset moved between Sent and Answered. If Answered is zero, the
	// offset may have moved only on a follower. A later leader's log may start lower.
	LogStart Kind = "log_start"
	// Retention enables the deletion of old records: Topic. Between recorded values, a log
	// start offset may then be at any batch boundary.
	Retention Kind = "retention"
	// LoseRecords is a leader change that lost records: Topic, Partition. After Sent, the
	// partition's offsets may decrease, and only their order is checked.
	LoseRecords Kind = "lose_records"
	// ElectLeader is an election that an administrator asked for: Topic, Partition.
	// A sweep in which the leader changes may leave the partition out.
	ElectLeader Kind = "elect_leader"
	// MakeGroup creates a group without members or commits, as setting a share group's offsets
	// does: Group.
	MakeGroup Kind = "make_group"
	// DeleteGroup: Group.
	DeleteGroup Kind = "delete_group"
	// JoinGroup: Group, Member, Topics (those it may be assigned partitions of).
	// A member that joins again stays one member; "*" stands for any topic.
	JoinGroup Kind = "join_group"
	// LeaveGroup: Group, Member. Answered is zero if the member stopped sending heartbeats,
	// because the time of its removal is unknown.
	LeaveGroup Kind = "leave_group"
	// PauseBroker, ResumeBroker: Broker is paused (SIGSTOP) and resumes.
	PauseBroker  Kind = "pause_broker"
	ResumeBroker Kind = "resume_broker"
	// KillBroker, StopBroker, StartBroker: Broker crashes, does a controlled shutdown, or
	// restarts.
	KillBroker  Kind = "kill_broker"
	StopBroker  Kind = "stop_broker"
	StartBroker Kind = "start_broker"
	// Leader is an observation of a partition's leader at one time: Topic, Partition, Broker.
	Leader Kind = "leader"
	// Coordinator is an observation of a group's coordinator: Group, Broker.
	Coordinator Kind = "coordinator"
)

// Act is an action or observation of a scenario's client. A run's acts form its record.
type Act struct {
	Kind Kind `json:"kind"`
	// Sent is when the request was sent, and so the earliest time of any effect.
	Sent time.Time `json:"sent"`
	// Answered is when the successful response arrived. Zero means that the act may have
	// happened at any time after Sent, or never. Rejected acts are not recorded.
	Answered time.Time `json:"answered,omitzero"`

	Topic     string `json:"topic,omitempty"`
	Partition int32  `json:"partition,omitempty"`
	Offset    int64  `json:"offset,omitempty"`
	Records   int64  `json:"records,omitempty"`
	Acks      int16  `json:"acks,omitempty"`

	// TransactionalID identifies the producer. Blockers can be checked only if the value is
	// "producer N", for producer ID N.
	TransactionalID string        `json:"transactional_id,omitempty"`
	Timeout         time.Duration `json:"timeout,omitempty"`
	Committed       bool          `json:"committed,omitempty"`
	Unregistered    bool          `json:"unregistered,omitempty"`

	Maybe  bool     `json:"maybe,omitempty"`
	Group  string   `json:"group,omitempty"`
	Member string   `json:"member,omitempty"`
	Topics []string `json:"topics,omitempty"`

	Broker    int32     `json:"broker,omitempty"`
	Brokers   []int32   `json:"brokers,omitempty"`
	Replicas  [][]int32 `json:"replicas,omitempty"`
	MinInSync int       `json:"min_in_sync,omitempty"`
	Timing    *Timing   `json:"timing,omitempty"`
}

// Timing bounds the delays of the cluster's own actions. A zero field takes the default in
// its comment.
type Timing struct {
	// SessionTimeout is broker.session.timeout.ms: 9 s.
	SessionTimeout time.Duration `json:"session_timeout,omitempty"`
	// HeartbeatInterval is broker.heartbeat.interval.ms: 2 s. A broker's session
	// may have begun that long before it was paused or killed.
	HeartbeatInterval time.Duration `json:"heartbeat_interval,omitempty"`
	// ReplicaLagTimeMax is replica.lag.time.max.ms: 30 s.
	ReplicaLagTimeMax time.Duration `json:"replica_lag_time_max,omitempty"`
	// ReplicationDelay bounds how long an undisturbed follower is behind: 1 s.
	ReplicationDelay time.Duration `json:"replication_delay,omitempty"`
	// FixedCoordinators means that __consumer_offsets has one replica, so coordinators cannot
	// fail over.
	FixedCoordinators bool `json:"fixed_coordinators,omitempty"`
	// Settle bounds how long it takes until a topic, a group, a deletion, a new
	// leader or a broker's return shows everywhere: 3 s.
	Settle time.Duration `json:"settle,omitempty"`
}

func (t *Timing) withDefaults() Timing {
	var out Timing
	if t != nil {
		out = *t
	}
	for _, f := range []struct {
		field *time.Duration
		value time.Duration
	}{
		{&out.SessionTimeout, 9 * time.Second},
		{&out.HeartbeatInterval, 2 * time.Second},
		{&out.ReplicaLagTimeMax, 30 * time.Second},
		{&out.ReplicationDelay, time.Second},
		{&out.Settle, 3 * time.Second},
	} {
		if *f.field == 0 {
			*f.field = f.value
		}
	}
	return out
}

// shrinkEarliest and shrinkLatest bound how long after a broker fell silent it
// leaves every ISR (rule F4).
func (t Timing) shrinkEarliest() time.Duration {
	return max(0, min(t.SessionTimeout-t.HeartbeatInterval, t.ReplicaLagTimeMax-t.ReplicationDelay))
}

func (t Timing) shrinkLatest() time.Duration {
	return min(t.SessionTimeout, t.ReplicaLagTimeMax*3/2) + t.Settle
}

// Recorder gathers acts from any number of goroutines.
type Recorder struct {
	mu   sync.Mutex
	acts []Act
}

// Add appends one act.
func (r *Recorder) Add(a Act) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.acts = append(r.acts, a)
}

// Acts is a copy of what was gathered so far.
func (r *Recorder) Acts() []Act {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]Act(nil), r.acts...)
}

// Encode writes acts as JSON, one per line.
func Encode(w io.Writer, acts []Act) error {
	enc := json.NewEncoder(w)
	for i := range acts {
		if err := enc.Encode(&acts[i]); err != nil {
			return fmt.Errorf("encode act %d: %w", i+1, err)
		}
	}
	return nil
}

// Decode reads what Encode wrote; its error names the line.
func Decode(r io.Reader) ([]Act, error) {
	var acts []Act
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 1<<24)
	for n := 1; lines.Scan(); n++ {
		if len(lines.Bytes()) == 0 {
			continue
		}
		var a Act
		if err := json.Unmarshal(lines.Bytes(), &a); err != nil {
			return nil, fmt.Errorf("decode acts: line %d: %w", n, err)
		}
		acts = append(acts, a)
	}
	return acts, lines.Err()
}
