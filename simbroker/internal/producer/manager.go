// Package producer tracks one replica's producer state, like Kafka's
// ProducerStateManager. The state includes epochs, sequences, the last five batches
// for deduplication, open transactions, and transactions whose marker is not yet
// replicated (KIP-98, KIP-360, KIP-890, KIP-1228; section C of
// simbroker/kafka-semantics.md).
//
// A rejected batch changes nothing. Replaying a log gives the same state as appending
// it. The package has no access to logs or batch contents; package commitlog drives
// it.
package producer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// CompletedTxn is a transaction that a marker has ended.
type CompletedTxn struct {
	ProducerID  kafka.ProducerID
	FirstOffset kafka.Offset
	LastOffset  kafka.Offset // of the marker
	Commit      bool
	// LastStableOffset is the first offset of the earliest open transaction of
	// another producer, or else the offset after the marker. It ignores the high
	// watermark (rule B4).
	LastStableOffset kafka.Offset
}

// State is one producer as DescribeProducers shows it (rule G23).
type State struct {
	Producer              kafka.Producer
	LastSequence          int32 // -1 if the epoch has no batch yet
	LastTimestampMs       int64 // of the last record (set by the client) or marker
	CoordinatorEpoch      kafka.CoordinatorEpoch
	CurrentTxnStartOffset kafka.Offset // -1 without an open transaction
}

// txn is a transaction with data in the partition. lastOffset is that of its
// marker, NoOffset while it is open.
type txn struct {
	producerID  kafka.ProducerID
	firstOffset kafka.Offset
	lastOffset  kafka.Offset
}

// Manager holds the producer state of one replica. Its maps are allocated on
// first use, because most partitions of a large cluster have no producer.
type Manager struct {
	entries map[kafka.ProducerID]*entry
	// ongoing and unreplicated are sorted by first offset.
	ongoing      []txn
	unreplicated []txn

	verifications verifications

	snapshots []snapshot // sorted by offset
	mapEnd    kafka.Offset
	lastSnap  kafka.Offset
}

// NewManager returns the state of an empty log that starts at the offset.
func NewManager(logStart kafka.Offset) *Manager {
	return &Manager{mapEnd: logStart, lastSnap: logStart}
}

// enter gives a producer its first entry.
func (m *Manager) enter(id kafka.ProducerID, e *entry) {
	if m.entries == nil {
		m.entries = make(map[kafka.ProducerID]*entry)
	}
	m.entries[id] = e
}

// Duplicate searches the producer's last five batches for one with the same
// epoch and the same first and last sequence numbers (rule C2). It returns the
// original's offsets and timestamp.
func (m *Manager) Duplicate(b Batch) (original Batch, found bool) {
	e, ok := m.entries[b.Producer.ID]
	if !ok || e.epoch != b.Producer.Epoch {
		return Batch{}, false
	}
	for _, c := range e.batches {
		if c.firstSequence() == b.FirstSequence && c.lastSequence == b.LastSequence {
			b.FirstOffset, b.LastOffset, b.LastTimestampMs = c.firstOffset(), c.lastOffset, c.timestampMs
			return b, true
		}
	}
	return Batch{}, false
}

// Fenced reports whether the partition has seen a later epoch of the producer.
func (m *Manager) Fenced(p kafka.Producer) bool {
	e := m.entries[p.ID]
	return e != nil && p.Epoch < e.epoch
}

// StartVerification returns the guard for the transaction that a batch with
// this first sequence number will open. It returns the zero Guard if the
// producer already has an open transaction in this epoch. epochBump means that
// the client uses transaction protocol 2. Calls during a pending verification
// share its guard.
func (m *Manager) StartVerification(p kafka.Producer, firstSequence int32, epochBump bool, nowMs int64) Guard {
	if m.HasOngoing(p) {
		return Guard{}
	}
	return m.verifications.start(p, firstSequence, epochBump, nowMs)
}

// Append applies a data batch or rejects it, with checks in the order of rule
// C1. The caller must check for duplicates first. If verify is set, a batch
// that opens a transaction must supply its verification guard. Errors:
// INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, OUT_OF_ORDER_SEQUENCE_NUMBER.
func (m *Manager) Append(b Batch, origin Origin, guard Guard, verify bool) error {
	e := m.entries[b.Producer.ID]
	if origin != Replication {
		if err := m.check(e, b, origin, guard, verify); err != nil {
			return err
		}
	}
	if e == nil {
		e = newEntry(b.Producer)
		m.enter(b.Producer.ID, e)
	}
	e.add(b)
	if b.Transactional {
		delete(m.verifications.pending, b.Producer.ID)
		if e.txnStart == kafka.NoOffset {
			e.txnStart = b.FirstOffset
			m.ongoing = insert(m.ongoing, txn{b.Producer.ID, b.FirstOffset, kafka.NoOffset})
		}
	}
	m.mapEnd = b.LastOffset + 1
	return nil
}

func (m *Manager) check(e *entry, b Batch, origin Origin, guard Guard, verify bool) error {
	if m.Fenced(b.Producer) {
		return kafka.ErrInvalidProducerEpoch
	}
	if b.Transactional && verify && !m.HasOngoing(b.Producer) && !m.verifications.holds(b.Producer.ID, guard) {
		return kafka.ErrInvalidTxnState
	}
	if origin == Client {
		if err := m.checkSequence(e, b); err != nil {
			return err
		}
	}
	if e != nil && e.txnStart != kafka.NoOffset && !b.Transactional {
		return kafka.ErrInvalidTxnState
	}
	return nil
}

// checkSequence implements rules C3 and C4.
func (m *Manager) checkSequence(e *entry, b Batch) error {
	if v := m.verifications.pending[b.Producer.ID]; v != nil {
		if v.epochBump && b.FirstSequence != 0 && e == nil {
			return kafka.ErrOutOfOrderSequenceNumber
		}
		if b.FirstSequence > v.lowestSequence {
			return kafka.ErrOutOfOrderSequenceNumber
		}
	}
	switch {
	case e == nil:
		return nil
	case b.Producer.Epoch != e.epoch:
		if b.FirstSequence != 0 {
			return kafka.ErrOutOfOrderSequenceNumber
		}
	case !follows(e.lastSequence(), b.FirstSequence):
		return kafka.ErrOutOfOrderSequenceNumber
	}
	return nil
}

func follows(last, next int32) bool {
	return int64(next) == int64(last)+1 || next == 0 && last == math.MaxInt32
}

// End applies a transaction marker (rules C7 and C8). If the marker ends a
// transaction with data in this partition, End returns that transaction. It
// holds back the first unstable offset until the marker is replicated. Errors:
// INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED.
func (m *Manager) End(mk Marker, origin Origin) (completed CompletedTxn, ok bool, err error) {
	e := m.entries[mk.Producer.ID]
	if e != nil && origin != Replication {
		if err := e.checkMarker(mk); err != nil {
			return CompletedTxn{}, false, err
		}
	}
	if e == nil {
		e = newEntry(mk.Producer)
		m.enter(mk.Producer.ID, e)
	}
	if e.txnStart != kafka.NoOffset {
		completed, ok = m.complete(e, mk), true
	}
	e.end(mk)
	delete(m.verifications.pending, mk.Producer.ID)
	m.mapEnd = mk.Offset + 1
	return completed, ok, nil
}

func (m *Manager) complete(e *entry, mk Marker) CompletedTxn {
	i := slices.IndexFunc(m.ongoing, func(t txn) bool { return t.firstOffset == e.txnStart })
	if i < 0 {
		panic(fmt.Sprintf("producer %v has an open transaction from %d, which is not among the ongoing %v", mk.Producer, e.txnStart, m.ongoing))
	}
	c := CompletedTxn{
		ProducerID: mk.Producer.ID, FirstOffset: e.txnStart, LastOffset: mk.Offset, Commit: mk.Commit,
		LastStableOffset: mk.Offset + 1,
	}
	for _, t := range m.ongoing {
		if t.producerID != mk.Producer.ID {
			c.LastStableOffset = t.firstOffset
			break
		}
	}
	t := m.ongoing[i]
	t.lastOffset = mk.Offset
	m.ongoing = slices.Delete(m.ongoing, i, i+1)
	m.unreplicated = insert(m.unreplicated, t)
	return c
}

func insert(ts []txn, t txn) []txn {
	i, _ := slices.BinarySearchFunc(ts, t, func(a, b txn) int { return cmp.Compare(a.firstOffset, b.firstOffset) })
	return slices.Insert(ts, i, t)
}

// HasOngoing reports whether the producer has an open transaction in exactly
// this epoch.
func (m *Manager) HasOngoing(p kafka.Producer) bool {
	e := m.entries[p.ID]
	return e != nil && e.epoch == p.Epoch && e.txnStart != kafka.NoOffset
}

// FirstUnstableOffset returns the first offset of the earliest transaction that
// is open or whose marker is not replicated (rule C9).
func (m *Manager) FirstUnstableOffset() (kafka.Offset, bool) {
	switch {
	case len(m.ongoing) == 0 && len(m.unreplicated) == 0:
		return 0, false
	case len(m.ongoing) == 0:
		return m.unreplicated[0].firstOffset, true
	case len(m.unreplicated) == 0:
		return m.ongoing[0].firstOffset, true
	}
	return min(m.ongoing[0].firstOffset, m.unreplicated[0].firstOffset), true
}

// Replicated removes completed transactions whose marker is below the offset,
// which is the high watermark or the log start offset (rule C9).
func (m *Manager) Replicated(below kafka.Offset) {
	if len(m.unreplicated) == 0 {
		return
	}
	m.unreplicated = slices.DeleteFunc(m.unreplicated, func(t txn) bool { return t.lastOffset < below })
}

// Expire removes verifications, and producers without an open transaction,
// whose timestamps are at least the expiration time old (rule C11).
func (m *Manager) Expire(nowMs, expirationMs int64) {
	for id, e := range m.entries {
		if e.expired(nowMs, expirationMs) {
			delete(m.entries, id)
		}
	}
	for id, v := range m.verifications.pending {
		if nowMs-v.timestampMs >= expirationMs {
			delete(m.verifications.pending, id)
		}
	}
}

// States lists the producers by ID.
func (m *Manager) States() []State {
	states := make([]State, 0, len(m.entries))
	for id, e := range m.entries {
		states = append(states, State{
			Producer:              kafka.Producer{ID: id, Epoch: e.epoch},
			LastSequence:          e.lastSequence(),
			LastTimestampMs:       e.lastTimestampMs,
			CoordinatorEpoch:      e.coordinatorEpoch,
			CurrentTxnStartOffset: e.txnStart,
		})
	}
	slices.SortFunc(states, func(a, b State) int { return cmp.Compare(a.Producer.ID, b.Producer.ID) })
	return states
}

// String formats every producer by ID, then the transactions, on one line.
func (m *Manager) String() string {
	var s []string
	for _, st := range m.States() {
		s = append(s, fmt.Sprintf("%v seq %d ce %d start %d", st.Producer, st.LastSequence, st.CoordinatorEpoch, st.CurrentTxnStartOffset))
	}
	return fmt.Sprintf("[%s] ongoing %s unreplicated %s", strings.Join(s, "; "), describe(m.ongoing), describe(m.unreplicated))
}

func describe(ts []txn) string {
	var s []string
	for _, t := range ts {
		s = append(s, fmt.Sprintf("%d:%d-%d", t.producerID, t.firstOffset, t.lastOffset))
	}
	return "[" + strings.Join(s, " ") + "]"
}

// Last holds a producer's epoch and the offset of its last data batch with
// known sequence numbers. The offset is NoOffset if a marker followed that
// batch.
type Last struct {
	DataOffset kafka.Offset
	Epoch      kafka.ProducerEpoch
}

// Last returns the position that compaction must retain for a known producer.
func (m *Manager) Last(id kafka.ProducerID) (Last, bool) {
	e := m.entries[id]
	if e == nil {
		return Last{}, false
	}
	return Last{e.lastDataOffset(), e.epoch}, true
}
