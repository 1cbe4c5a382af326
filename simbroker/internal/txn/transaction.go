package txn

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// lastUsableEpoch is the last epoch that a client may have: the one above it
// is kept for fencing (rules G6, G15).
const lastUsableEpoch kafka.ProducerEpoch = math.MaxInt16 - 1

var noProducer = kafka.Producer{ID: kafka.NoProducerID, Epoch: kafka.NoProducerEpoch}

// noTime is the start time, in milliseconds, of a transaction that has not
// started.
const noTime int64 = -1

// entry holds the fields of a __transaction_state record, and lastEpoch, which
// Kafka keeps only in memory. Times are Unix milliseconds.
type entry struct {
	producer      kafka.Producer
	previousID    kafka.ProducerID // before the last transition; the current ID unless it rotated
	nextID        kafka.ProducerID // the ID that replaces an exhausted one at completion
	lastEpoch     kafka.ProducerEpoch
	timeout       time.Duration
	state         State
	partitions    []kafka.TopicPartition // sorted
	start         int64
	lastUpdate    int64
	clientVersion ClientVersion
}

// transaction is the state of one transactional ID: the replicated entry and
// the pending state. No other transition may start while one is pending (rule
// G4).
type transaction struct {
	id string
	entry
	pending State
	// failedFence remembers, for protocol 1, that a fence bumped the epoch in
	// memory but failed to persist it: the next fence does not bump again.
	failedFence bool
}

// newTransaction returns the entry that an unknown transactional ID gets in
// memory before its first record: epoch -1, bumped to 0 by that record (rule
// G5).
func newTransaction(id string, producerID kafka.ProducerID, timeout time.Duration, now int64) *transaction {
	return &transaction{
		id: id,
		entry: entry{
			producer:   kafka.Producer{ID: producerID, Epoch: kafka.NoProducerEpoch},
			previousID: kafka.NoProducerID,
			nextID:     kafka.NoProducerID,
			lastEpoch:  kafka.NoProducerEpoch,
			timeout:    timeout,
			state:      Empty,
			start:      noTime,
			lastUpdate: now,
		},
		pending: notPending,
	}
}

// moving reports whether a transition is pending.
func (t *transaction) moving() bool { return t.pending != notPending }

// exhausted reports whether the epoch can no longer be bumped for a client.
func (t *transaction) exhausted() bool { return t.producer.Epoch >= lastUsableEpoch }

// begin makes a transition pending and returns the entry to persist. Every
// transition starts here, and every successful one ends in complete.
func (t *transaction) begin(next entry) entry {
	if t.moving() || !next.state.mayFollow(t.state) {
		panic(fmt.Sprintf("txn: %s: step to %s from %s with %d pending", t.id, next.state, t.state, t.pending))
	}
	next.previousID = t.producer.ID
	t.pending = next.state
	return next
}

// complete applies the pending transition after its record is replicated.
func (t *transaction) complete(next entry) {
	if t.pending != next.state {
		panic(fmt.Sprintf("txn: %s: completing the step to %s while %d is pending", t.id, next.state, t.pending))
	}
	t.entry = next
	t.pending = notPending
}

// giveUp cancels the pending transition because its record was not written.
func (t *transaction) giveUp() { t.pending = notPending }

// bump prepares the epoch that InitProducerId returns (rules G5, G6). expected
// is the client's current producer, or noProducer.
func (t *transaction) bump(expected kafka.Producer, timeout time.Duration, now int64) (entry, error) {
	next := t.idle(timeout, now)
	switch {
	case t.exhausted():
		return entry{}, kafka.ErrUnknownServerError
	case expected == noProducer:
		next.producer.Epoch++
		next.lastEpoch = kafka.NoProducerEpoch
	case t.producer.Epoch == kafka.NoProducerEpoch || expected.Epoch == t.producer.Epoch:
		next.producer.Epoch++
		next.lastEpoch = t.producer.Epoch
	case expected.Epoch == t.lastEpoch:
		// A retry after a lost response gets the same result.
	default:
		return entry{}, kafka.ErrProducerFenced
	}
	return t.begin(next), nil
}

// rotate prepares a new producer ID for an exhausted epoch. expected is set if
// the client supplied its ID, so that a retry can be recognized.
func (t *transaction) rotate(id kafka.ProducerID, expected bool, timeout time.Duration, now int64) entry {
	next := t.idle(timeout, now)
	next.producer = kafka.Producer{ID: id}
	next.lastEpoch = kafka.NoProducerEpoch
	if expected {
		next.lastEpoch = t.producer.Epoch
	}
	return t.begin(next)
}

// idle returns the current entry as an Empty one.
func (t *transaction) idle(timeout time.Duration, now int64) entry {
	next := t.entry
	next.state = Empty
	next.timeout = timeout
	next.partitions = nil
	next.start = noTime
	next.lastUpdate = now
	return next
}

// add prepares partitions, and the beginning of a transaction if there is none;
// only the beginning sets its start (rule G8).
func (t *transaction) add(partitions []kafka.TopicPartition, v ClientVersion, now int64) entry {
	next := t.entry
	if t.state != Ongoing {
		next.start = now
	}
	next.state = Ongoing
	next.partitions = union(t.partitions, partitions)
	next.lastUpdate = now
	next.clientVersion = v
	return t.begin(next)
}

// end prepares PrepareCommit or PrepareAbort (rules G12 to G15). Protocol 2
// bumps the epoch here, so that the markers carry it, and records the producer
// ID that replaces an exhausted one.
func (t *transaction) end(commit bool, v ClientVersion, nextID kafka.ProducerID, now int64) entry {
	next := t.entry
	if t.state != Ongoing {
		next.start = now // an abort without an open transaction needs a start time
	}
	next.state = PrepareAbort
	if commit {
		next.state = PrepareCommit
	}
	if v == TV2 {
		next.lastEpoch = t.producer.Epoch
		if t.producer.Epoch < math.MaxInt16 {
			next.producer.Epoch++
		}
	}
	next.nextID = nextID
	next.lastUpdate = now
	next.clientVersion = v
	return t.begin(next)
}

// fenceInMemory bumps the epoch as protocol 1 does before it persists the
// abort of a fenced producer: the client's own epoch is then forgotten, so that
// its InitProducerId is no retry (rule G16).
func (t *transaction) fenceInMemory() {
	if !t.failedFence && t.producer.Epoch < math.MaxInt16 {
		t.producer.Epoch++
	}
	t.lastEpoch = kafka.NoProducerEpoch
}

// finish prepares CompleteCommit or CompleteAbort. It is pending from the
// moment that Prepare is persisted, and carries that moment as its last update.
func (t *transaction) finish(now int64) entry {
	t.failedFence = false
	next := t.entry
	next.state = CompleteAbort
	if t.state == PrepareCommit {
		next.state = CompleteCommit
	}
	if t.clientVersion == TV2 && t.nextID != kafka.NoProducerID {
		next.producer = kafka.Producer{ID: t.nextID}
	}
	next.nextID = kafka.NoProducerID
	next.partitions = nil
	next.lastUpdate = now
	return t.begin(next)
}

// expire makes the removal of the ID pending (rule G19).
func (t *transaction) expire() {
	next := t.entry
	next.state = Dead
	t.begin(next)
}

// marked removes a partition from those that await a marker. The list in the
// log stays complete (rule G18).
func (t *transaction) marked(tp kafka.TopicPartition) {
	if !t.state.preparing() {
		panic(fmt.Sprintf("txn: %s: marker for %s written while the state is %s", t.id, tp, t.state))
	}
	if i, ok := slices.BinarySearchFunc(t.partitions, tp, kafka.TopicPartition.Compare); ok {
		t.partitions = slices.Concat(t.partitions[:i], t.partitions[i+1:])
	}
}

// has reports whether a partition is in the transaction.
func (t *transaction) has(tp kafka.TopicPartition) bool {
	_, ok := slices.BinarySearchFunc(t.partitions, tp, kafka.TopicPartition.Compare)
	return ok
}

// hasAll reports whether all the partitions are in the transaction.
func (t *transaction) hasAll(tps []kafka.TopicPartition) bool {
	return !slices.ContainsFunc(tps, func(tp kafka.TopicPartition) bool { return !t.has(tp) })
}

// String returns the transaction on one line: X1 Ongoing (1,0) [orders-0].
func (t *transaction) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s", t.id, t.state)
	if t.moving() {
		fmt.Fprintf(&b, "→%s", t.pending)
	}
	fmt.Fprintf(&b, " %s %v", t.producer, t.partitions)
	return b.String()
}

// union returns the sorted union of two sets of partitions, in new memory.
func union(a, b []kafka.TopicPartition) []kafka.TopicPartition {
	all := slices.Concat(a, b)
	slices.SortFunc(all, kafka.TopicPartition.Compare)
	return slices.Compact(all)
}
