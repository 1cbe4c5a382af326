package share

import (
	"bytes"
	"cmp"
	"maps"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Key identifies a share partition: a group and a partition.
type Key struct {
	Group     string
	TopicID   kafka.TopicID
	Partition int32
}

func (k Key) compare(other Key) int {
	return cmp.Or(cmp.Compare(k.Group, other.Group), bytes.Compare(k.TopicID[:], other.TopicID[:]), cmp.Compare(k.Partition, other.Partition))
}

// RecordState is the state of an in-flight record, numbered as in Kafka.
type RecordState int8

// The states of records in flight.
const (
	Available    RecordState = 0
	Acquired     RecordState = 1
	Acknowledged RecordState = 2
	Archived     RecordState = 4 // rejected, a gap, aborted, or over the delivery limit
)

// terminal reports whether the record will never be delivered again.
func (s RecordState) terminal() bool { return s == Acknowledged || s == Archived }

// Record is the persisted state of an in-flight record. Acquisitions are not
// persisted.
type Record struct {
	State      RecordState
	Deliveries int
}

// State is the persisted state of a share partition.
type State struct {
	// Start is the first offset that is not complete, or NoOffset before the
	// first write.
	Start kafka.Offset
	// Complete is how many records from Start on are acknowledged or archived, -1
	// before anything was written.
	Complete int
	// Epoch is the group epoch at initialization.
	Epoch int32
	// LeaderEpoch is the epoch of the last leader that read the state.
	LeaderEpoch kafka.LeaderEpoch
	// Records holds the in-flight records whose state was persisted.
	Records map[kafka.Offset]Record
}

// nothing is the state of an uninitialized partition.
var nothing = State{Start: kafka.NoOffset, Complete: -1}

// Store holds a cluster's share partition states. It survives broker failures.
type Store struct {
	states map[Key]State
}

// NewStore returns an empty store.
func NewStore() *Store { return &Store{states: make(map[Key]State)} }

// Initialize initializes or resets a share partition in a group epoch. It
// starts at the given offset, or according to the group's Reset if that is
// NoOffset. It returns FENCED_STATE_EPOCH if the partition was initialized in a
// later epoch.
func (s *Store) Initialize(k Key, epoch int32, start kafka.Offset) error {
	if known, ok := s.states[k]; ok && known.Epoch > epoch {
		return kafka.ErrFencedStateEpoch
	}
	fresh := nothing
	fresh.Epoch, fresh.Records = epoch, make(map[kafka.Offset]Record)
	if start != kafka.NoOffset {
		fresh.Start, fresh.Complete = start, 0
	}
	s.states[k] = fresh
	return nil
}

// load returns the state for a leader and fences earlier leaders.
func (s *Store) load(k Key, leader kafka.LeaderEpoch) (State, error) {
	state, ok := s.states[k]
	switch {
	case !ok:
		return nothing, refuse(kafka.ErrUnknownServerError, "Read operation on uninitialized share partition not allowed.")
	case state.LeaderEpoch > leader:
		return nothing, kafka.ErrFencedLeaderEpoch
	}
	state.LeaderEpoch = leader
	s.states[k] = state
	state.Records = maps.Clone(state.Records)
	return state, nil
}

// save merges a leader's update into the state.
func (s *Store) save(k Key, said State) error {
	state, ok := s.states[k]
	switch {
	case !ok:
		return refuse(kafka.ErrUnknownServerError, "Write operation on uninitialized share partition not allowed.")
	case state.LeaderEpoch > said.LeaderEpoch:
		return kafka.ErrFencedLeaderEpoch
	case state.Epoch > said.Epoch:
		return kafka.ErrFencedStateEpoch
	}
	state.Start, state.Complete = said.Start, said.Complete
	maps.Copy(state.Records, said.Records)
	maps.DeleteFunc(state.Records, func(o kafka.Offset, _ Record) bool { return o < said.Start })
	s.states[k] = state
	return nil
}

// Summary returns a partition's state without its records. The start offset and
// count are -1 if it is not initialized.
func (s *Store) Summary(k Key) State {
	state, ok := s.states[k]
	if !ok {
		return nothing
	}
	state.Records = nil
	return state
}

// DeleteGroup deletes a group's state.
func (s *Store) DeleteGroup(group string) {
	maps.DeleteFunc(s.states, func(k Key, _ State) bool { return k.Group == group })
}

// DeleteGroupTopic deletes one group's state for a topic.
func (s *Store) DeleteGroupTopic(group string, id kafka.TopicID) {
	maps.DeleteFunc(s.states, func(k Key, _ State) bool { return k.Group == group && k.TopicID == id })
}

// DeleteTopic deletes all state for a topic.
func (s *Store) DeleteTopic(id kafka.TopicID) {
	maps.DeleteFunc(s.states, func(k Key, _ State) bool { return k.TopicID == id })
}
